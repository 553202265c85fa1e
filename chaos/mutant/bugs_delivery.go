package mutant

import "time"

// What the simulation of a whole cluster says.
const (
	signLost     = `I1 lost: at`
	signReplicas = `n\d and n\d differ|not drained after|was taken again|I3 repeated-id: at|I2 crossed: at`
)

// sim is the simulation of whole clusters under faults.
func sim(sign string) Killer {
	return Killer{
		Layer: Simulation, Test: &Test{Package: "./cmd/internal/node", Name: "TestSim_three|TestSim_five"}, Sign: sign, Budget: 5 * time.Minute,
	}
}

// whole is another simulation of a whole cluster.
func whole(test, sign string) Killer {
	k := sim(sign)
	k.Test = &Test{Package: "./cmd/internal/node", Name: test}
	return k
}

// delivery are the bugs in taking events in and delivering them.
func delivery() []Mutant {
	return []Mutant{
		{
			Name: "ack-before-commit",
			Bug:  "the publisher answers events without an id of their own as soon as it has proposed them, and not when a quorum has them",
			Edits: []Edit{
				{Part: "expr", New: "p.hasty(ctx, to, c)"},
				{File: "hasty.go", New: `import (
	"context"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

func (p *Publisher) hasty(ctx context.Context, to outbox.Proposer, c *outbox.Accept) (uint64, []byte, error) {
	results := make([]outbox.Result, len(c.Events))
	for i, e := range c.Events {
		if e.Event.GivenID {
			_, resp, err := to.Propose(ctx, outbox.Encode(c))
			return 0, resp, err
		}
		results[i] = outbox.Result{Status: event.Accepted, Deliveries: len(e.Targets)}
	}
	cmd := outbox.Encode(c)
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), proposeTimeout)
		defer cancel()
		_, _, _ = to.Propose(ctx, cmd)
	}()
	return 0, outbox.EncodeResults(results), nil
}
`},
			},
			Killers: []Killer{sim(signLost)},
		},
		{
			Name:    "fence-ignored",
			Bug:     "an event group still accepts the events of an account that has moved to another, so an event id is taken in both",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{unit("./dispatch/publish", "TestPublish_overtakenByTheFence", `receipts ACCEPTED/1 ACCEPTED/1 ACCEPTED/1, want`)},
		},
		{
			Name:    "order-not-across-groups",
			Bug:     "ordered deliveries in the new event group of an account do not wait for those in its old one",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_orderAcrossGroups", `event \d+ arrives after event`)},
		},
		{
			Name: "map-iteration",
			Bug:  "the state machine numbers the deliveries of an event in the order in which a map gives them",
			Edits: []Edit{
				{Part: "expr", New: "mixed($old)"},
				{File: "mixed.go", New: `func mixed[T any](list []T) map[int]bool {
	indexes := map[int]bool{}
	for i := range list {
		indexes[i] = true
	}
	return indexes
}
`},
			},
			Killers: []Killer{sim(signReplicas)},
		},
		{
			Name: "retries-dropped",
			Bug:  "when a partition gets another owner, the deliveries that wait for a retry are dropped",
			Edits: []Edit{
				{New: `if have.Owner != c.Owner {
	st.dropRetries(c.Partition)
}
$old`},
				{File: "forgetful.go", New: `import (
	"cmp"
	"slices"
)

func (st *state) dropRetries(partition int) {
	var rows []*row
	for _, l := range st.lanes[partition] {
		for _, r := range l.all.Rest() {
			if r != nil && r.status == retryingNo && !r.stale() {
				rows = append(rows, r)
			}
		}
	}
	slices.SortFunc(rows, func(a, b *row) int { return cmp.Compare(a.seq, b.seq) })
	for _, r := range rows {
		st.resolve(r, "", droppedNo, st.lastAt)
	}
}
`},
			},
			Killers: []Killer{sim(signLost), chaos("kill-one,kill-leader", "w7,w8", "lost")},
		},
		{
			Name: "ids-not-in-snapshot",
			Bug:  "the snapshot of the outbox leaves out the event ids that are remembered",
			Edits: []Edit{{Part: "body", New: `
if withIndex && string(name) == string(bucketReceipts) {
	continue
}
$old`}},
			Killers: []Killer{sim(signReplicas)},
		},
		{
			Name: "attempts-not-replicated",
			Bug:  "the number of an attempt is kept only by the node that made it",
			Edits: []Edit{{New: `if r.flags&taken != 0 {
	$old
}`}},
			Killers: []Killer{sim(signReplicas), chaos("kill-one,kill-leader", "w7,w8", "retries")},
		},
		{
			Name:    "lease-ignored",
			Bug:     "a node goes on sending with the credentials it knows when its lease has run out",
			Edits:   []Edit{{Part: "expr", New: "ok || !until.After(time.Now())"}},
			Killers: []Killer{sim(`starts \S+ of \S+ without a lease`), chaos("isolate-one,isolate-leader", "w5", "revoked|retries")},
		},
		{
			Name:    "lease-always-valid",
			Bug:     "a node takes its lease for valid whatever it has heard of a leader",
			Edits:   []Edit{{Part: "expr", New: "true, time.Now().Add(n.o.LeaseTTL)"}},
			Killers: []Killer{whole("TestSim_cutOff", `INV cluster-lease-on-current-state|I7 revoked: at`), chaos("isolate-one,isolate-leader", "w5", "revoked|retries")},
		},
		{
			Name: "redirect-followed",
			Bug:  "the sender follows a redirect",
			Edits: []Edit{
				{Part: "expr", New: "follow(conn, req, o.body)"},
				{File: "follow.go", New: `import (
	"bytes"
	"io"
	"net/http"
)

func follow(rt http.RoundTripper, req *http.Request, body []byte) (*http.Response, error) {
	resp, err := rt.RoundTrip(req)
	if err != nil || resp.StatusCode/100 != 3 {
		return resp, err
	}
	next, err := resp.Location()
	if err != nil {
		return resp, nil
	}
	_, _ = io.Copy(io.Discard, resp.Body)
	_ = resp.Body.Close()
	req = req.Clone(req.Context())
	req.URL, req.Host, req.Body = next, "", io.NopCloser(bytes.NewReader(body))
	return rt.RoundTrip(req)
}
`},
			},
			Killers: []Killer{{Layer: Unit, Test: &Test{Package: "./dispatch/webhook", Name: "TestSend_badReceivers"}, Sign: `redirects are not followed`, Budget: 3 * time.Minute}, chaos("", "w7", "retries|invented|crossed")},
		},
		{
			Name:    "order-forgotten",
			Bug:     "the dispatcher takes deliveries out of the outbox without regard to the ordering of the profile",
			Edits:   []Edit{{Part: "expr Order", New: "outbox.OrderNone"}},
			Killers: []Killer{sim(`I9 order: at`), chaos("kill-one", "w6", "order")},
		},
		{
			Name:    "credential-kept",
			Bug:     "a node keeps the credentials that it has resolved when the config changes",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{{Layer: Unit, Test: &Test{Package: "./cmd/internal/node/destination", Name: "Resolver"}, Sign: `resolver_test`, Budget: 3 * time.Minute}, whole("TestSim_faultFree", `I7 revoked: at`), chaos("", "w5", "revoked")},
		},
		{
			Name:    "catch-up-repeats",
			Bug:     "a catch-up also sends the events that its profile got when they were accepted",
			Edits:   []Edit{{Part: "expr 1/2", New: never}},
			Killers: []Killer{whole("TestSim_books/seed=1$", `two deliveries to late`)},
		},
		{
			Name:    "recovery-by-acceptance",
			Bug:     "a recovery leaves out the events that failed within its range, but were accepted before it",
			Edits:   []Edit{{Part: "expr 2/2", New: never}},
			Killers: []Killer{whole("TestSim_books", `was not recovered`)},
		},
		{
			Name:    "skipped-in-silence",
			Bug:     "a resend or catch-up leaves erased events out and does not say so",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{whole("TestSim_books", `resent: .* were left out`)},
		},
	}
}
