package publish

import (
	"context"
	"testing"

	"example.com/belfry/fsm/model"
)

// TestPublish_refresh: a node that cannot get the changes that it has missed accepts nothing.
func TestPublish_refresh(t *testing.T) {
	var missed error
	atDesk(t, func(d *desk) { d.opts.Refresh = func(context.Context) error { return missed } }, func(d *desk) {
		d.must(sms("DELIVERY", "", `{}`))
		missed = unavailable("no leader is known")
		_, err := d.publish(sms("DELIVERY", "", `{}`))
		d.wantError(err, model.CodeUnavailable)
	})
}
