package books

import (
	"testing"
	"time"
)

func TestShop_agree(t *testing.T) {
	t.Parallel()
	now := time.Now()
	fails := notice{ProfileID: "p", At: "1", name: failing, arrived: now}
	recovers := notice{ProfileID: "p", At: "2", name: recovered, arrived: now}
	successor := notice{ProfileID: "p", At: "3", name: failing, arrived: now.Add(time.Minute)}
	for name, c := range map[string]struct {
		a, b        []notice
		deleted     string
		after       time.Duration // from the notice to the deletion
		fault       time.Duration // lasts from the notice on
		wantToAgree bool
	}{
		"the same":              {a: []notice{fails, recovers}, b: []notice{fails, recovers}, deleted: "p", wantToAgree: true},
		"different failures":    {a: []notice{fails}, b: []notice{successor}},
		"another is deleted":    {a: []notice{fails}, deleted: "q"},
		"deleted in between":    {a: []notice{fails}, deleted: "p", after: noticeLag, wantToAgree: true},
		"deleted later":         {a: []notice{fails}, deleted: "p", after: noticeLag + 1},
		"predecessor deleted":   {a: []notice{fails}, deleted: "p", after: -noticeLag - 1},
		"deleted under a fault": {a: []notice{fails}, deleted: "p", after: time.Minute, fault: time.Minute, wantToAgree: true},
		"deleted after a fault": {a: []notice{fails}, deleted: "p", after: time.Minute, fault: time.Second},
		"successor fails":       {a: []notice{fails, successor}, b: []notice{successor}, deleted: "p", wantToAgree: true},
		"recovery is lost":      {a: []notice{fails, recovers}, b: []notice{fails}, deleted: "p"},
		"recovery alone":        {a: []notice{fails, recovers}, b: []notice{recovers}, deleted: "p"},
		"pair is lost":          {a: []notice{fails, recovers}, deleted: "p"},
	} {
		s := &shop{tenant: tenant{world: &world{}}, deletions: []deletion{{c.deleted, now.Add(c.after), now.Add(c.after)}}}
		if c.fault > 0 {
			s.world.end(s.world.begin(false, now), now.Add(c.fault))
		}
		if s.agree(c.a, c.b) != c.wantToAgree || s.agree(c.b, c.a) != c.wantToAgree {
			t.Errorf("%s: want %t for %v and %v", name, c.wantToAgree, c.a, c.b)
		}
	}
}
