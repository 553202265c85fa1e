package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// filter gives an account n subscriptions with a filter.
func (d *desk) filter(account, source string, n int) {
	for i := range n {
		id := fmt.Sprint(account, i)
		d.config.byID[id] = model.Subscription{Account: account, Channel: "SMS", ID: id, ProfileID: "p", Filter: source}
	}
	d.index.Restored(d.config)
}

func smsOf(account, id, payload string) *event.Event {
	e := sms("DELIVERY", id, payload)
	e.Account = account
	return e
}

func (d *desk) wantRefusal(err error, code model.Code, parts ...string) {
	d.t.Helper()
	if e, _ := errors.AsType[*model.Error](err); e == nil || e.Code != code || slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(e.Error(), p) }) {
		d.t.Errorf("error %v (%s), want %s with %q", err, model.CodeOf(err), code, parts)
	}
}

func (d *desk) wantPendingOf(account string, want int) {
	d.t.Helper()
	if got := d.store.Backlog(account); got != want {
		d.t.Errorf("%s has %d pending deliveries, want %d", account, got, want)
	}
}

// INV publish-filters-cost-their-account.
func TestPublish_costOfFilters(t *testing.T) {
	atDesk(t, nil, func(d *desk) {
		const dear = `payload.s.replace("a", payload.s) == ""` // fails at its limit
		d.filter("big", dear, expr.MaxEventCost/expr.MaxFilterCost)
		d.filter("large", dear, expr.MaxEventCost/expr.MaxFilterCost)
		d.filter("small", `payload.s == "a"`, 1)
		many := func(account string, n int) []*event.Event {
			return slices.Repeat([]*event.Event{smsOf(account, "", `{"s":"`+strings.Repeat("a", 1000)+`"}`)}, n)
		}
		small := func(id string) []*event.Event { return []*event.Event{smsOf("small", id, `{"s":"a"}`)} }
		const fits = MaxFilterCost / expr.MaxEventCost

		_, err := d.publish(many("big", fits+1)...)
		d.wantError(err, model.CodeTooLarge)
		d.wantRefusal(err, model.CodeTooLarge, `account "big"`)
		for range 2 {
			_, err = d.publish(slices.Concat(small("s1"), many("big", fits+1))...)
			d.wantRefusal(err, model.CodeUnknownOutcome, `account "big"`, "/1/accountId", "other accounts were")
			d.wantPendingOf("small", 1)
		}
		_, err = d.publish(slices.Concat(many("large", fits+1), small(""), many("big", fits+1))...)
		d.wantRefusal(err, model.CodeUnknownOutcome, `account "large"`, "and 1 more")
		if e, _ := errors.AsType[*model.Error](err); e == nil || len(e.Fields) != 2 || !strings.Contains(e.Fields[1].Message, `account "big"`) {
			t.Errorf("two accounts: %+v", e)
		}
		d.wantPendingOf("small", 2)
		d.wantOutbox(2, 0)

		d.must(slices.Concat(many("large", fits), many("big", fits))...)
		d.wantOutbox(2, 2*fits)
	})
}

// held keeps a turn for a while.
type held time.Duration

func (h held) Check() error {
	time.Sleep(time.Duration(h))
	return nil
}

func TestPublish_overItsShare(t *testing.T) {
	atDesk(t, func(d *desk) { d.opts.Processors = expr.NewProcessors(1, nil) }, func(d *desk) {
		d.filter("big", `payload.l.exists(i, i == 1)`, 1)
		d.filter("small", `payload.s == "a"`, 1)
		request := func(id string) []*event.Event {
			list := `{"l":[` + strings.Repeat("0,", expr.FreeSteps)
			return []*event.Event{smsOf("big", id+"1", list+`1]}`), smsOf("small", id, `{"s":"a"}`), smsOf("big", id+"2", list+`2]}`), smsOf("small", id+"3", `{"s":"b"}`)}
		}
		busy := func(h held, es []*event.Event) ([]event.Receipt, error) {
			go func() {
				w := d.opts.Processors.Begin(d.t.Context(), "other", expr.ForPeople)
				w.Check(h)
				w.End()
			}()
			synctest.Wait()
			ctx, cancel := context.WithTimeout(d.t.Context(), expr.MaxWait/2)
			defer cancel()
			return d.p.Publish(ctx, es)
		}
		if got := d.must(request("a")...); got != "ACCEPTED/1 ACCEPTED/1 ACCEPTED/0 ACCEPTED/0" {
			t.Errorf("on an idle node: %s", got)
		}
		if rs, err := busy(held(expr.MaxWait-time.Second), request("b")); err != nil || rs[0].Deliveries != 1 || rs[2].Deliveries != 0 {
			t.Errorf("after a wait: %v, %v", rs, err)
		}
		_, err := busy(held(expr.MaxWait+time.Second), request("c")[:1])
		d.wantRefusal(err, model.CodeLimit, `account "big"`)
		time.Sleep(2 * time.Second)
		_, err = busy(held(expr.MaxWait+time.Second), request("c"))
		d.wantRefusal(err, model.CodeUnknownOutcome, `account "big"`, "/0/accountId", "other accounts were")
		d.wantPendingOf("big", 2)
		d.wantPendingOf("small", 3)
		if got := d.must(request("c")...); got != "ACCEPTED/1 DUPLICATE/1 ACCEPTED/0 DUPLICATE/0" {
			t.Errorf("repeated: %s", got)
		}
	})
}
