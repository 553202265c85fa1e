package dispatch

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/webhook"
)

// keeper is a sender that keeps its requests.
type keeper struct {
	result webhook.Result
	kept   chan *webhook.Request
}

func (k keeper) Send(_ context.Context, r *webhook.Request) webhook.Result {
	k.kept <- r
	return k.result
}

// INV dispatch-reused-when-released.
func TestDispatcher_reusesReleasedRequests(t *testing.T) {
	t.Parallel()
	for _, released := range []bool{true, false} {
		t.Run(fmt.Sprint(released), func(t *testing.T) {
			bubble(t, func(w *world) {
				k := keeper{ok200, make(chan *webhook.Request, 3)}
				k.result.Released = released
				w.profile("p", nil)
				w.opts.Sender = k
				w.start()
				for i := range cap(k.kept) {
					w.accept("p", flatEvent(fmt.Sprintf(`{"n":%d}`, i)))
					pass(time.Second)
				}
				for i := range cap(k.kept) {
					r := <-k.kept
					if intact := strings.Contains(string(r.Body), fmt.Sprint(i)) && len(r.Headers) > 0; intact == released {
						t.Errorf("request %d is now %+v", i, r)
					}
				}
			})
		})
	}
}
