package node

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"example.com/belfry/chaos/check"
	"example.com/belfry/chaos/history"
	"example.com/belfry/fsm/model"
)

// simHistory is what clients and webhooks of a simulation have asked and seen,
// as those of a chaos run write it down. chaos/check judges it at the end.
type simHistory struct {
	history.Clock

	mu  sync.Mutex
	ops []history.Op
}

// record adds an operation that has come to its end now. in and out may be nil.
func (h *simHistory) record(op history.Op, in, out any) {
	op.Return = h.Now()
	if in != nil {
		op.In = history.JSON(in)
	}
	if out != nil && op.Outcome == history.OK {
		op.Out = history.JSON(out)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ops = append(h.ops, op)
}

// answered says what a client knows after an answer.
func answered(op history.Op, err error) history.Op {
	switch code := model.CodeOf(err); code { //nolint:exhaustive // the others are refusals
	case "":
		op.Outcome = history.OK
	case model.CodeUnknownOutcome:
		op.Outcome, op.Error = history.Unknown, string(code)+": "+err.Error()
	default:
		op.Outcome, op.Error = history.Fail, string(code)+": "+err.Error()
	}
	return op
}

// judge has the checkers of chaos runs judge the history. It must be called
// outside of virtual time: they give up after a while.
func (h *simHistory) judge(t *testing.T, lease time.Duration) {
	t.Helper()
	whole, err := check.New(h.ops)
	if err != nil {
		t.Fatal(err)
	}
	verdicts, err := check.Judge(t.Context(), whole, check.Options{
		Revoked: lease, RevokedFault: lease, RetrySlack: simSlack, Matched: check.AtOnce, AllowRebatched: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range verdicts {
		for _, x := range v.Violations[:min(maxFindings, len(v.Violations))] {
			t.Errorf("%s %s: at %v, %s: %s", v.Invariant, v.Name, time.Duration(x.At), x.Key, x.What)
		}
		if v.Checked > 0 {
			t.Logf("%s %s: %d checked, %d wrong, %d unknown %v", v.Invariant, v.Name, v.Checked, v.Total, v.Unknown, v.Notes)
		}
	}
}

// simSlack is what a retry may be late, when nothing is wrong: turns and rounds
// of consensus.
const simSlack = time.Second

// simRequest is a request to the config API.
type simRequest struct {
	kind, key string
	in        history.Config
	do        func(ctx context.Context, n *simNode) error
	read      func(n *simNode) (history.State, error) // of a read, when do was done
	done      model.Code                              // the answer when an earlier try has done it
}

// ask makes a request at a node. again: an earlier try may have done it.
func (s *sim) ask(process string, n *simNode, r simRequest, again bool) error {
	op := history.Op{Process: process, Kind: r.kind, Node: n.id, Key: r.key, Call: s.history.Now()}
	var out any
	err := n.at(s.t.Context(), func(ctx context.Context) (err error) {
		if err = r.do(ctx, n); err == nil && r.read != nil {
			out, err = r.read(n)
		}
		return err
	})
	if again && r.done != "" && model.CodeOf(err) == r.done {
		err = nil
	}
	switch model.CodeOf(err) { //nolint:exhaustive // nothing else may come
	case "", model.CodeExists, model.CodeNotFound, model.CodeInUse, model.CodeUnavailable, model.CodeUnknownOutcome,
		model.CodeInvalid: // what it refers to does not exist
	default:
		s.t.Errorf("%s %s at %s: %v", r.kind, r.key, n.id, err)
	}
	s.history.record(answered(op, err), r.in, out)
	return err
}

// insist makes a request at one node after another until it is done or the
// load ends. known: no try may still come into force later.
func (l *simLoad) insist(process string, rng *rand.Rand, r simRequest) (done, known bool) {
	for known = true; ; {
		switch model.CodeOf(l.s.ask(process, l.s.anyNode(rng), r, !known)) { //nolint:exhaustive // the others are refusals
		case "", r.done:
			return true, known
		case model.CodeUnknownOutcome:
			known = false
		case model.CodeUnavailable:
		default:
			return false, known
		}
		if !l.sleep(time.Duration(100+rng.IntN(200)) * time.Millisecond) {
			return false, known
		}
	}
}
