package report

import (
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/outbox"
)

// INV dispatch-log-bounded: nothing of a payload.
func TestLog_Ended_quotesNoPayload(t *testing.T) {
	t.Parallel()
	for why, want := range map[string]string{
		"the transform of the profile failed: no such key: Ana": "the transform of the profile failed",
		"the computed header X-Name failed: no such key: Ana":   "the computed header X-Name failed",
		"TLS: the server certificate is not valid":              "TLS: the server certificate is not valid",
	} {
		var out strings.Builder
		NewLog(hclog.New(&hclog.LoggerOptions{Output: &out})).Ended(DeliveriesDead, make([]outbox.Delivery, 1), why)
		if !strings.Contains(out.String(), want) || strings.Contains(out.String(), "Ana") {
			t.Errorf("%q is logged as %s", why, &out)
		}
	}
}
