package books

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

// errand is a job with what the model expects of it.
type errand struct {
	start     request
	began     time.Time // before the statuses were read from which the rest follows
	must, may []*parcel // to send. Those without an id are new
	deleted   bounds    // skipped, because their subscriptions are gone
	gap       bool      // it is for events that were never kept
	resume    *endpoint // once the job has started; may be nil
	after     listing   // the events, once its deliveries have ended
}

// missedSince returns how many of the deliveries that a recovery has sent may be missing from its count:
// another endpoint's delivery of the event was waiting before the count, and is dead after the job.
func (x *errand) missedSince(sent []*parcel) int {
	died := func(d *parcel) bool {
		return d.waits() && slices.ContainsFunc(x.after.deliveriesOf(d.of.id), func(shown delivery) bool {
			return shown.DeliveryID == d.id && shown.Status == dead
		})
	}
	return len(only(sent, func(d *parcel) bool {
		return slices.Contains(x.may, d) && slices.ContainsFunc(d.of.parcels, func(other *parcel) bool { return other.to != d.to && died(other) })
	}))
}

// ever is a time before all events of the account.
func (s *shop) ever() time.Time { return s.opened.Add(-time.Hour) }

// recoverEvents is "Resume and recover". The pause keeps what waits from going between the count and the job.
func (s *shop) recoverEvents(ctx context.Context) error {
	p := s.troubled()
	x := errand{start: post(p.route("recover"), object{"from": s.ever()}), began: time.Now(), resume: p}
	if err := s.setState(ctx, p, true, false); err != nil {
		return err
	}
	job.Sleep(ctx, s.o.Transit)
	if p.ages && s.rng.IntN(3) == 0 {
		job.Sleep(ctx, maxAge)
	}
	if err := s.settle(ctx); err != nil {
		return err
	}
	s.setDown(p, false)
	for _, m := range s.messages {
		switch had, fresh := m.standing(p), s.route(m, p); {
		case had != nil && had.status != delivered:
			x.must = append(x.must, had)
		case had == nil && fresh != nil:
			surely, maybe := s.servedElsewhere(fresh)
			s.narrow(fresh)
			if !maybe {
				x.must = append(x.must, fresh)
			} else if !surely {
				x.may = append(x.may, fresh)
			}
		}
	}
	x.gap = slices.ContainsFunc(s.unkept, func(m *message) bool { return s.route(m, p) != nil })
	x.deleted.most = len(s.parcels(func(d *parcel) bool { return d.to == p && !d.wanted() && d.status != delivered }))
	return s.runJob(ctx, &x)
}

func (s *shop) catchUp(ctx context.Context) error {
	sub := s.someSubscription()
	if sub == nil {
		return nil
	}
	x := errand{start: post(replaysPath, object{"filter": object{"channel": "SMS", "subscriptionId": sub.id, "from": s.ever()}}), began: time.Now()}
	if err := s.repair(ctx, sub.to); err != nil {
		return err
	}
	x.gap = slices.ContainsFunc(s.unkept, func(m *message) bool { return slices.Contains(s.winners(m), sub) })
	for _, m := range s.messages {
		if m.standing(sub.to) == nil && slices.Contains(s.winners(m), sub) {
			d := s.route(m, sub.to)
			maps.DeleteFunc(d.won, func(other *subscription, _ string) bool { return other != sub })
			x.must = append(x.must, d)
		}
	}
	return s.runJob(ctx, &x)
}

// replay resends by status, to one endpoint or to all.
func (s *shop) replay(ctx context.Context) error {
	status := pick(s.rng, dead, dead, delivered, "UNDELIVERED", "ANY")
	selects := map[string][]string{
		dead: {dead}, delivered: {delivered}, "UNDELIVERED": {dead, pending, retrying}, "ANY": {dead, pending, retrying, delivered},
	}[status]
	filter, endpoints, all := object{"channel": "SMS", "status": status}, s.endpoints, s.rng.IntN(4) == 0
	if !all {
		endpoints = []*endpoint{s.troubled()}
		filter["profileId"] = endpoints[0].id
	}
	if slices.Contains(selects, delivered) {
		filter["from"] = s.ever()
	}
	x := errand{start: post(replaysPath, object{"filter": filter}), began: time.Now()}
	if err := s.repair(ctx, endpoints...); err != nil {
		return err
	}
	var kept []*parcel
	for _, d := range s.parcels(func(d *parcel) bool { return (all || d.to == endpoints[0]) && slices.Contains(selects, d.status) }) {
		switch {
		case d.wanted():
			x.must = append(x.must, d)
		default:
			x.deleted.add(1, 1)
			if d.status == dead {
				kept = append(kept, d)
			}
		}
	}
	if err := s.runJob(ctx, &x); err != nil {
		return err
	}
	lost := only(kept, func(d *parcel) bool { return d.status != dead })
	return s.hold(len(lost) == 0, Resent, "%v were not resent, and are no dead letters any more", lost)
}

// resend asks for one delivery that has ended. It is sent, or else refused.
func (s *shop) resend(ctx context.Context) error {
	began := time.Now()
	if err := s.settle(ctx); err != nil {
		return err
	}
	ended := s.parcels(func(d *parcel) bool { return isEnd(d.status) && !d.to.halted() && !d.to.down })
	if len(ended) == 0 {
		return nil
	}
	d, want := pick(s.rng, ended...), http.StatusConflict
	if d.wanted() {
		want = http.StatusAccepted
		s.queue(d)
	}
	a, _ := s.write(ctx, resendOf(d.id, d.of.id))
	if a.status != want && s.disturbed(began) {
		return errAstray
	}
	if err := s.hold(a.status == want, Resent, "want %d for %v: %v", want, d, a); err != nil {
		return err
	}
	return s.settle(ctx)
}

// runJob counts a job, runs it, and compares the count, the job, the model and the webhooks.
func (s *shop) runJob(ctx context.Context, x *errand) error {
	var c count
	if err := s.do(ctx, post(x.start.path+"/count", x.start.body), &c); err != nil {
		return err
	}
	expected := slices.Concat(x.must, x.may)
	for _, d := range expected {
		s.queue(d)
	}
	j, repeated, err := s.finishJob(ctx, x)
	if err != nil {
		return err
	}
	if x.after, err = s.adopt(ctx, expected); err != nil {
		return err
	}
	if err := s.judgeJob(x, c, j, repeated); err != nil {
		return err
	}
	return s.settle(ctx)
}

func (s *shop) judgeJob(x *errand, c count, j replayJob, repeated bool) error {
	calm := !s.disturbed(x.began)
	sent := func(d *parcel) bool { // under a fault, an attempt can fail that no webhook sees
		return s.visits(d).taken > 0 || !calm && d.mortal() && slices.Contains(d.of.parcels, d)
	}
	arrived, left := only(slices.Concat(x.must, x.may), sent), only(x.must, func(d *parcel) bool { return !sent(d) })
	asSaid := len(arrived) == j.Replayed && x.deleted.has(j.Skipped.Deleted)
	if (len(left) > 0 || !asSaid || c.Count != j.Replayed) && (j.lacksHistory() || j.MayRepeat) && s.disturbed(s.opened) {
		return errAstray
	}
	what := fmt.Sprintf("%s %v", x.start.path, x.start.body)
	if err := s.hold(j.State == "DONE" && len(left) == 0, Resent, "%v did not arrive from %s: %+v", left, what, j); err != nil {
		return err
	}
	if err := s.hold(!x.gap || c.Incomplete && j.Incomplete, Resent, "%s is for events that were not kept, and has no gap: %+v, %+v", what, c, j); err != nil {
		return err
	}
	if !calm || repeated {
		return nil
	}
	if err := s.hold(asSaid, Resent, "%s should have sent %d and skipped %v as deleted: %+v; those are %v", what, len(arrived), x.deleted, j, arrived); err != nil {
		return err
	}
	uncounted, allowed := j.Replayed-c.Count, bounds{0, x.missedSince(arrived)}
	asCounted := allowed.has(uncounted) && j.Total == j.Replayed && c.NeverSent+uncounted == j.Recovered.NeverSent
	return s.hold(asCounted && x.deleted.has(c.Skipped.Deleted) && c.Unrecoverable == 0, Foretold, "%s was counted as %+v, and ended as %+v", what, c, j)
}

// finishJob starts a job and waits for its end. repeated: an earlier try may have started one too.
func (s *shop) finishJob(ctx context.Context, x *errand) (j replayJob, repeated bool, _ error) {
	a, unknown := s.write(ctx, x.start)
	if err := a.into(&j); err != nil {
		return j, false, err
	}
	if x.resume != nil {
		if err := s.setState(ctx, x.resume, false, false); err != nil {
			return j, false, err
		}
	}
	job.Sleep(ctx, retryPause)
	err := s.await(ctx, Served, func() (amiss string, _ error) {
		if err := s.poll(ctx); err != nil { // a job may wait for an ordered endpoint, whose events would expire
			return "", err
		}
		var list struct{ Replays []replayJob }
		err := s.do(ctx, get(replaysPath), &list)
		for _, listed := range list.Replays {
			if listed.ReplayID == j.ReplayID {
				j = listed
			}
		}
		if running := only(append(list.Replays, j), func(j replayJob) bool { return j.State == "RUNNING" }); len(running) > 0 {
			amiss = fmt.Sprintf("a job still runs: %+v", running[0])
		}
		return amiss, err
	})
	return j, unknown > 0, err
}

// adopt waits until the expected deliveries of a job have ended, and adds the new ones to the model.
// Without a fault they must go by themselves. It returns the last list of events.
func (s *shop) adopt(ctx context.Context, expected []*parcel) (l listing, err error) {
	if len(expected) == 0 {
		return l, nil
	}
	known := map[string]bool{}
	for _, d := range s.parcels(func(*parcel) bool { return true }) {
		known[d.id] = true
	}
	err = s.await(ctx, Resent, func() (amiss string, err error) {
		if err := s.poll(ctx); err != nil {
			return "", err
		}
		l, err = s.list(ctx, eventsPath, "&channel=SMS")
		if slices.Contains(l.Gaps, gap{"UNREACHABLE"}) {
			return "nodes are unreachable", err
		}
		for _, d := range expected {
			shown := only(l.deliveriesOf(d.of.id), func(x delivery) bool {
				return x.DeliveryID == d.id || d.id == "" && x.ProfileID == d.to.id && !known[x.DeliveryID]
			})
			if len(shown) > 0 && d.id == "" {
				d.id, d.of.parcels = shown[0].DeliveryID, append(d.of.parcels, d)
				known[d.id] = true
			}
			if len(shown) == 0 || isEnd(shown[0].Status) {
				continue
			}
			if amiss == "" && s.disturbed(d.since) && d.to != s.own {
				s.try(ctx, post(d.to.route("retry"), nil))
			}
			amiss = fmt.Sprintf("a job has left %v %s", d, shown[0].Status)
		}
		return amiss, err
	})
	return l, err
}
