package history

import (
	"testing"
	"testing/synctest"
	"time"
)

// INV history-ages-by-agreed-time.
func TestLog_clockAheadAtStart(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		agreed, kept bool
		lasts        time.Duration
	}{
		"not compared":   {lasts: time.Hour, kept: true},
		"just booted":    {agreed: true, lasts: startHold - 1, kept: true},
		"really so late": {agreed: true, lasts: startHold},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &clock{epoch}
			l := open(t, Options{Now: c.Now, Agreed: func() bool { return x.agreed }, Retention: func(string) (time.Duration, bool) { return time.Hour, true }})
			l.Record(sampleEvent("e"), sampleEntry(1))
			c.now = epoch.Add(240 * time.Hour)
			time.Sleep(x.lasts)
			tidy(t, l)
			if !x.agreed {
				lookup(t, l, "acme", "e")
			}
			c.now = epoch
			if r, ok := lookup(t, l, "acme", "e"); ok != x.kept || r.Erased || (len(l.Gaps("acme")) == 0) != x.kept {
				t.Errorf("%s: found %t, erased %t, gaps %v", name, ok, r.Erased, l.Gaps("acme"))
			}
		})
	}
}
