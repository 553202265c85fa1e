package publish

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// bury gives a target of an account n dead letters.
func (d *desk) bury(account string, to outbox.Target, n int) {
	d.t.Helper()
	c := &outbox.Accept{At: time.Now()}
	for range n {
		e := sms("DELIVERY", "", `{}`)
		e.Account = account
		c.Events = append(c.Events, outbox.AcceptedEvent{Event: *e, Targets: []outbox.Target{newTarget(e, to)}, Overflow: []int{0}})
	}
	if _, _, err := d.group.Propose(d.t.Context(), outbox.Encode(c)); err != nil {
		d.t.Fatal(err)
	}
}

// INV publish-dead-letters-refuse.
func TestPublish_deadLettersRefuse(t *testing.T) {
	t.Parallel()
	const size = 2 + outbox.DeadOverhead
	for name, c := range map[string]struct {
		limit outbox.Load
		dead  map[string]int // by profile of the account that posts, or by "account/profile"
		want  string         // in the refusal; empty: accepted
	}{
		"below the count":               {outbox.Load{Count: 10}, map[string]int{"bad": 9}, ""},
		"at the count":                  {outbox.Load{Count: 10}, map[string]int{"bad": 8, "shop": 2}, `profile "bad" has 8 dead letters, out of 10`},
		"below the bytes":               {outbox.Load{Bytes: 10*size + 1}, map[string]int{"bad": 10}, ""},
		"at the bytes":                  {outbox.Load{Bytes: 10 * size}, map[string]int{"bad": 10}, `profile "bad"`},
		"own URLs":                      {outbox.Load{Count: 10}, map[string]int{"https://down.example": 10}, "webhook.url at https://down.example has 10"},
		"below its share":               {outbox.Load{Count: 10}, map[string]int{"bad": 4, "hog/bad": 50}, ""},
		"at its share":                  {outbox.Load{Count: 10}, map[string]int{"bad": 5, "hog/bad": 50}, `profile "bad"`},
		"of a disabled profile":         {outbox.Load{Count: 10}, map[string]int{"off": 45, "bad": 4}, ""},
		"of a deleted profile":          {outbox.Load{Count: 10}, map[string]int{"deleted": 45}, ""},
		"beside a disabled profile":     {outbox.Load{Count: 10}, map[string]int{"off": 30, "bad": 5}, `profile "bad" has 5`},
		"more than a profile can leave": {outbox.Load{Count: 10}, map[string]int{"off": 45, "deleted": 5}, `profile "off" has 45`},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, func(d *desk) {
				d.opts.Admission = Admission{DeadLetters: c.limit, MaxAccountBacklog: 20}
				d.opts.Profile = func(_, id string) (model.Profile, error) {
					if id == "deleted" {
						return model.Profile{}, model.Errorf(model.CodeNotFound, "there is no such profile")
					}
					return model.Profile{Disabled: id == "off"}, nil
				}
				d.subscribe("s", "shop")
			}, func(d *desk) {
				all, first := 0, sms("DELIVERY", "first", `{}`)
				d.must(first)
				for name, n := range c.dead {
					all += n
					if strings.HasPrefix(name, "https:") {
						d.bury("acme", outbox.Target{URL: name + "/report"}, n)
					} else if account, id, ok := strings.Cut(name, "/"); ok {
						d.bury(account, outbox.Target{ProfileID: id}, n)
					} else {
						d.bury("acme", outbox.Target{ProfileID: name}, n)
					}
				}
				if c.want == "" {
					d.wantReceipts("ACCEPTED/1", sms("DELIVERY", "1", `{}`))
					d.wantOutbox(2, all)
					return
				}
				_, err := d.publish(sms("DELIVERY", "1", `{}`))
				d.wantError(err, model.CodeLimit)
				if !strings.Contains(fmt.Sprint(err), c.want) {
					d.t.Errorf("the refusal is %q, want %q in it", err, c.want)
				}
				d.wantReceipts("DUPLICATE/1", first)
				d.wantOutbox(1, all)
				d.wantReceipts("ACCEPTED/0", sms("SEEN", "unmatched", `{}`))
				notice := sms("delivery.dead", "notice", `{}`)
				notice.Channel, notice.Webhook = event.ChannelOperator, &event.Webhook{URL: "https://example.org/"}
				d.wantReceipts("ACCEPTED/1", notice)
			})
		})
	}
}

// INV publish-kept-leaves-room.
func TestPublish_keptStopsAtHalfTheShare(t *testing.T) {
	var stopped []string
	atDesk(t, func(d *desk) {
		d.opts.Admission.DeadLetters.Count = 10
		d.opts.StopKeeping = func(_ context.Context, account, id string) error {
			stopped = append(stopped, account+"/"+id)
			return nil
		}
		d.subscribe("s", "shop")
		d.switchTo("shop", gone)
	}, func(d *desk) {
		d.bury("other", outbox.Target{ProfileID: "p"}, 2) // which leaves a share of 8
		d.must(sms("DELIVERY", "1", `{}`), sms("DELIVERY", "2", `{}`), sms("DELIVERY", "3", `{}`))
		if len(stopped) > 0 {
			d.t.Errorf("stopped below half of the share: %v", stopped)
		}
		d.must(sms("DELIVERY", "4", `{}`))
		if fmt.Sprint(stopped) != "[acme/shop]" {
			d.t.Errorf("stopped at half of the share: %v", stopped)
		}
		d.wantOutbox(0, 6)
	})
}
