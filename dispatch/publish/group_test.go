package publish

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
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

// INV publish-express: of a campaign, a few requests are in flight and the rest waits. Another account's request is
// proposed at once, unless it fills a group itself.
func TestPublish_express(t *testing.T) {
	t.Parallel()
	const group = DefaultMaxGroupEvents
	for name, tc := range map[string]struct {
		campaign, other int
		want            []int
	}{
		"large requests":   {4 * group, 1, []int{4 * group, 4 * group, 1}},
		"huge requests":    {8 * group, 1, []int{8 * group, 8 * group, 1}},
		"full groups":      {group, 1, append(slices.Repeat([]int{group}, DefaultMaxGroups), 1)},
		"nearly a group":   {4 * group, group - 1, []int{4 * group, 4 * group, group - 1}},
		"another campaign": {4 * group, group, []int{4 * group, 4 * group}},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, func(d *desk) {
				d.proposeThrough(dispatchtest.Slow{Proposer: d, Delay: time.Second})
			}, func(d *desk) {
				var answered []int
				var answers []<-chan error
				sizes := append(slices.Repeat([]int{tc.campaign}, DefaultMaxGroups+1), tc.other)
				for i, size := range sizes {
					es := make([]*event.Event, size)
					for j := range es {
						es[j] = sms("DELIVERY", "", `{}`)
						if i == len(sizes)-1 {
							es[j].Account = "other"
						}
					}
					answers = append(answers, d.later(d.t.Context(), es...))
				}
				time.Sleep(time.Second)
				synctest.Wait()
				for i, answer := range answers {
					if len(answer) > 0 {
						answered = append(answered, sizes[i])
					}
				}
				if !slices.Equal(answered, tc.want) {
					d.t.Errorf("after one round, requests of %v events are answered, want %v", answered, tc.want)
				}
				for _, answer := range answers {
					if err := <-answer; err != nil {
						d.t.Error(err)
					}
				}
			})
		})
	}
}
