package history

import (
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// A full disk may take the record of a resend before it is copied. The event is then found on
// another node, and only a hole in the history marks its look-up as incomplete.
func TestLog_Limit_uncopied(t *testing.T) {
	t.Parallel()
	c := &clock{epoch.Add(time.Minute)}
	l := open(t, Options{Now: c.Now})
	note(l, "bank", "copied", 1)
	c.now = c.now.Add(1)
	note(l, "acme", "resent", 2)
	note(l, "acme", "new", 60)
	flush(t, l)
	c.now = c.now.Add(copyDelay - 1)
	must(t, l.Limit(0))
	holes := func(account string) []event.Gap { return slices.DeleteFunc(l.Gaps(account), event.Gap.Horizon) }
	if got := holes("bank"); len(got) > 0 {
		t.Errorf("a record that had time to be copied leaves %v", got)
	}
	if got := holes("acme"); len(got) != 1 || got[0].Reason != event.GapDropped || got[0].From.Sub(epoch) != 2*time.Second || got[0].To.Sub(epoch) != time.Minute {
		t.Errorf("the newest records leave %v", got)
	}
}
