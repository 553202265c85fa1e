package publish

import (
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
)

// Callers that post again as soon as they are answered come to share one group, and a
// single one never waits.
func TestPublish_callersFallInStep(t *testing.T) {
	const round, think, posts = time.Millisecond, 100 * time.Microsecond, 50
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.proposeThrough(dispatchtest.Slow{Proposer: d, Delay: round})
	}, func(d *desk) {
		caller := func() {
			for range posts {
				d.must(sms("DELIVERY", "", `{}`))
				<-time.After(think)
			}
		}
		begin := time.Now()
		caller()
		if time.Since(begin) != posts*(round+think) {
			d.t.Errorf("a single caller took %s", time.Since(begin))
		}
		var callers sync.WaitGroup
		for range 5 {
			callers.Go(caller)
			<-time.After(think)
		}
		callers.Wait()
		if groups := len(d.proposed()) - posts; groups > posts+1 {
			d.t.Errorf("%d groups for %d posts of each caller", groups, posts)
		}
	})
}
