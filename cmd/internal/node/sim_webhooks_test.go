package node

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/belfry/chaos/history"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// The ways of the webhooks, by the head of the profile's name.
const (
	wayOK     = "ok"     // takes everything
	wayFlaky  = "flaky"  // fails, hangs, takes without a word
	wayBusy   = "busy"   // asks for patience
	waySlow   = "slow"   // takes everything, after a while, so that much is owed to it
	wayDead   = "dead"   // refuses everything
	wayGone   = "gone"   // wants no more, now and then
	wayKey    = "key"    // fails a little, and its profile keeps the order of keys
	wayStrict = "strict" // the same, and its profile keeps all in order
	wayLate   = "late"   // refuses a request until its last retry, more than an hour later
)

func way(profile string) string {
	head, _, _ := strings.Cut(profile, "-")
	return head
}

// simOrdering is the order that the profile of that name asks for.
func simOrdering(profile string) model.Ordering {
	switch way(profile) {
	case wayKey:
		return model.OrderingKey
	case wayStrict:
		return model.OrderingStrict
	}
	return model.OrderingNone
}

// simSchedule is the retry schedule of the profile of that name, in seconds.
func simSchedule(profile string) []int64 {
	switch way(profile) {
	case wayDead:
		return []int64{1, 2}
	case wayBusy: // due when a node that is cut off may start nothing any more
		return []int64{2, 6, 6, 8, 8, 8, 10}
	case wayLate:
		return []int64{60, 600, 3600}
	}
	return []int64{1, 1, 1, 2, 2, 2, 3, 3, 3, 4, 4, 4}
}

// simWebhooks answers what arrives.
type simWebhooks struct {
	mu    sync.Mutex
	rng   *rand.Rand
	quiet bool // those that say 410 do so no more
}

func (w *simWebhooks) setQuiet(on bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.quiet = on
}

// simSender is the way from a node to the webhooks.
type simSender struct{ n *simNode }

var cutOff = webhook.Result{Class: webhook.ClassTemporary, Error: "cut off"}

// Send lets a request arrive and waits for the answer.
func (x simSender) Send(ctx context.Context, r *webhook.Request) (result webhook.Result) {
	defer func() { result.Released = true }()
	if w := x.n.s.timed.Load(); w != nil {
		return w.receive(r)
	}
	// A node that is paused before the request is on the wire asks for its
	// permit when it goes on; one that is paused later learns the answer then.
	if !x.n.runs(ctx) || r.Permit != nil && !r.Permit() {
		res := cutOff
		res.Started = time.Now()
		return res
	}
	if h := x.n.s.handover.Load(); h != nil {
		return h.receive(x.n, r)
	}
	s, started := x.n.s, time.Now()
	in := arrived(r)
	op := history.Op{Process: "webhooks", Kind: history.Arrival, Key: in.Dest, Call: s.history.Now()}
	told := s.inside.started(&in, x.n.sight(r.Destination))
	after, res := s.webhooks.answer(&in)
	timer := time.NewTimer(after)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	case <-x.n.dead:
	}
	op.Status, op.Outcome = res.StatusCode, history.Fail
	switch {
	case res.StatusCode == 0:
		op.Outcome = history.Unknown
	case res.Class == webhook.ClassOK:
		op.Outcome = history.OK
	}
	in.RetryAfter = res.RetryAfter.Milliseconds()
	s.history.record(op, in, nil)
	if x.n.runs(ctx) {
		told(res.Class)
	} else {
		res = cutOff
	}
	res.Started, res.Duration = started, time.Since(started)
	return res
}

// arrived is a request as its receiver sees it. The profile and the account are
// those of the URL.
func arrived(r *webhook.Request) history.Arrived {
	host, account, _ := strings.Cut(strings.TrimPrefix(r.Destination.URL, "https://"), "/")
	in := history.Arrived{WebhookID: r.WebhookID, Account: account}
	in.Dest, _, _ = strings.Cut(host, ".")
	in.Attempt, _ = strconv.Atoi(r.Headers["Belfry-Attempt"])
	if a := r.Destination.Auth; a != nil {
		in.Auth, in.Version = string(a.Type), versionOf(a.Username, account, in.Dest)
	}
	in.Read(r.Body)
	return in
}

// gone disables a profile whose webhook wants no more, as Node.disableGone
// does.
func (n *simNode) gone(account, profile string, _ uint64, _ string) {
	_ = n.s.ask("gone "+n.id+account, n, enabling(account, profile, false), false) // the next 410 tries again
}

// answer draws when and what a webhook answers to a request.
func (w *simWebhooks) answer(in *history.Arrived) (after time.Duration, res webhook.Result) {
	w.mu.Lock()
	defer w.mu.Unlock()
	after, res = time.Duration(w.rng.IntN(20))*time.Millisecond, webhook.Result{Class: webhook.ClassOK, StatusCode: 200}
	failed := webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}
	switch x, way := w.rng.Float64(), way(in.Dest); {
	case way == wayDead, way == wayLate && in.Attempt <= len(simSchedule(in.Dest)):
		res = webhook.Result{Class: webhook.ClassTemporary, StatusCode: 400}
	case way == waySlow:
		after = time.Duration(300+w.rng.IntN(2000)) * time.Millisecond
	case way == wayGone && x < 0.05 && !w.quiet:
		res = webhook.Result{Class: webhook.ClassGone, StatusCode: 410}
	case way == wayFlaky && x < 0.25, (way == wayKey || way == wayStrict) && x < 0.1:
		res = failed
	case way == wayFlaky && x < 0.30:
		res = webhook.Result{Class: webhook.ClassTemporary, Error: "the answer was lost"}
	case way == wayFlaky && x < 0.35:
		after, res = 10*time.Second, webhook.Result{Class: webhook.ClassTemporary, Error: "timeout"}
	case way == wayBusy && x < 0.3:
		res = webhook.Result{Class: webhook.ClassThrottled, StatusCode: 429, RetryAfter: time.Duration(1+w.rng.IntN(3)) * time.Second}
	}
	return after, res
}
