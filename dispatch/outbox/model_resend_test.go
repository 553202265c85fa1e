package outbox

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func (g *stream) hasten() *Hasten {
	p := g.r.IntN(3)
	c := &Hasten{
		At: g.at(), Lane: LaneKey{p, fmt.Sprint("a", g.r.IntN(2)), fmt.Sprint("p:p", p, g.r.IntN(2))},
		Select: Selection(g.r.IntN(3)), Urge: Urge(g.r.IntN(3)), Order: Order(g.r.IntN(3)), Spare: time.Duration(g.r.IntN(2)) * 59 * time.Minute,
	}
	for _, d := range g.ref.lane(c.Lane) {
		switch g.r.IntN(8) {
		case 0, 1:
			c.IDs = append(c.IDs, d.ID)
		case 2: // of any lane, or dead, or gone
			c.IDs = append(c.IDs, g.ids[g.r.IntN(len(g.ids))])
		case 3:
			c.From = g.ref.pos[d.ID]
		}
	}
	return c
}

// resend brings back events like those of accept, so their ids collide with others.
func (g *stream) resend() *Resend {
	like := g.accept()
	c := &Resend{At: like.At, Account: fmt.Sprint("a", g.r.IntN(2))}
	for _, a := range like.Events {
		e := ResentEvent{Event: a.Event, AcceptedAt: c.At.Add(-time.Duration(g.r.IntN(100)) * time.Second), ConfigIndex: like.ConfigIndex}
		for _, t := range a.Targets {
			x := Copy{Target: t, Attempts: g.r.IntN(4), Alone: g.r.IntN(2) == 0}
			switch n := g.r.IntN(10); {
			case n == 0:
				x.Attempts = MaxReplayAttempt + 1
			case n < 5: // pending, dead, or delivered a moment ago
				x.Target.DeliveryID = g.ids[g.r.IntN(len(g.ids))]
			}
			g.ids = append(g.ids, x.Target.DeliveryID)
			e.Copies = append(e.Copies, x)
		}
		c.Events = append(c.Events, e)
	}
	if g.r.IntN(10) == 0 {
		c.Step.JobID = fmt.Sprint("r", g.r.IntN(300))
	}
	if g.tries(model.LevelThree) && g.r.IntN(3) == 0 {
		g.catchUp(c)
	}
	return c
}

// catchUp makes a catch-up of c, which often brings what was kept, or what another has brought.
func (g *stream) catchUp(c *Resend) {
	c.CatchUp = time.Duration(1+g.r.IntN(60)) * time.Second
	if len(g.kept) == 0 {
		return
	}
	k := g.kept[g.r.IntN(len(g.kept))]
	x := Copy{Target: k.Targets[k.Kept[0]]}
	x.Target.DeliveryID = fmt.Sprint("c", g.r.IntN(8))
	g.ids = append(g.ids, x.Target.DeliveryID)
	c.Events = append(c.Events, ResentEvent{Event: k.Event, AcceptedAt: k.Event.ReceivedAt, Copies: []Copy{x}})
}

// step moves a job that walks; some steps are out of date.
func (g *stream) step(j *event.ReplayJob) *Resend {
	c := g.resend()
	c.Account, c.Step = j.Account, Step{
		JobID: j.ID, From: g.s.ReplayPosition(j.Account, j.ID), To: event.Ref{AcceptedAt: c.At, EventID: fmt.Sprint("e", g.next)},
		Replayed: g.r.IntN(4), Left: g.r.IntN(9), Incomplete: g.r.IntN(8) == 0, Done: g.r.IntN(5) == 0,
	}
	switch g.r.IntN(8) {
	case 0:
		c.Step.From.EventID = "other"
	case 1:
		c.Step.From.AcceptedAt = testEpoch
	}
	if j.Filter.Matching() && c.CatchUp == 0 {
		g.catchUp(c)
	}
	if g.tries(model.LevelThree) && g.r.IntN(8) == 0 {
		c.Step.Stop = "stopped"
	}
	if g.tries(model.LevelFour) {
		c.Step.Skipped.Retention, c.Step.MayRepeat = g.r.IntN(3), g.r.IntN(8) == 0
		if g.r.IntN(8) == 0 {
			c.Step.Wait, c.Events = "waits", nil
			return c
		}
	}
	if g.tries(model.LevelFive) {
		c.Step.Skipped.Deleted = g.r.IntN(3)
	}
	if g.tries(model.LevelSix) {
		c.Step.Skipped.Filtered = g.r.IntN(3)
	}
	if j.Filter.Recover {
		c.Step.Recovery = Recovering{Dead: g.someIDs(), Failed: g.someIDs(), Elsewhere: event.Recovery{Waiting: g.r.IntN(2)}}
	}
	return c
}

// INV outbox-hasten-keeps-requests.
func (m *reference) hasten(c *Hasten) (Hastened, model.Code) {
	if m.level < model.LevelTwo {
		return Hastened{}, model.CodeConflict
	}
	m.tick(c.At)
	asked := m.lane(c.Lane)
	retries := slices.DeleteFunc(slices.Clone(asked), func(d *Delivery) bool { return d.Status != event.StatusRetrying })
	if c.Select == SelectListed {
		asked = slices.DeleteFunc(asked, func(d *Delivery) bool { return !slices.Contains(c.IDs, d.ID) })
	}
	var requests []uint64 // their marks
	before := c.At
	for _, d := range retries {
		if m.selects(c, d, asked) && !slices.Contains(requests, d.Mark) {
			requests = append(requests, d.Mark)
		}
		if c.Urge == UrgeProbe && d.NextAt.Before(before) {
			before = d.NextAt
		}
	}
	for _, d := range retries {
		turn := slices.Index(requests, d.Mark)
		if at := before.Add(-2 * time.Duration(len(requests)-turn)); turn >= 0 && at.Before(d.NextAt) {
			d.NextAt, d.Mark = at, markOf(at)
		}
	}
	return Hastened{Pending: len(asked)}, ""
}

// selects reports whether c is for the retry d. asked are the listed deliveries, or the whole lane.
func (m *reference) selects(c *Hasten, d *Delivery, asked []*Delivery) bool {
	switch c.Select {
	case SelectAll:
		return d.NextAt.After(c.At.Add(c.Spare)) && m.pos[d.ID] >= c.From
	case SelectNext:
		return d.NextAt.After(c.At) && !slices.ContainsFunc(asked, func(x *Delivery) bool { return x.NextAt.After(c.At) && x.NextAt.Before(d.NextAt) })
	case SelectListed:
	}
	return slices.ContainsFunc(asked, func(x *Delivery) bool {
		sameKey := d.Event.OrderingKey != "" && d.Event.OrderingKey == x.Event.OrderingKey
		return x == d || m.pos[d.ID] < m.pos[x.ID] && (c.Order == OrderStrict || c.Order == OrderKey && sameKey)
	})
}

// levelOfResend is the feature level that c needs.
func levelOfResend(c *Resend) uint64 {
	switch s := &c.Step; {
	case s.Skipped.Filtered > 0:
		return model.LevelSix
	case s.Skipped.Deleted > 0:
		return model.LevelFive
	case s.Skipped.Retention > 0, s.MayRepeat, s.Wait != "", len(s.Recovery.Dead)+len(s.Recovery.Failed)+s.Recovery.Elsewhere.Total() > 0:
		return model.LevelFour
	case c.CatchUp > 0, s.Stop != "":
		return model.LevelThree
	}
	return model.LevelTwo
}

// INV outbox-step-once and outbox-caught-up-once.
func (m *reference) resend(c *Resend) (vs []Verdict, _ model.Code) {
	if m.level < levelOfResend(c) {
		return nil, model.CodeConflict
	}
	m.tick(c.At)
	j := m.replay(c.Account, c.Step.JobID)
	if c.Step.JobID != "" && (j == nil || j.job.State != event.ReplayRunning || !j.job.Filter.Walks() || j.at != c.Step.From) {
		return nil, model.CodeConflict
	}
	made := c.Step.Recovery.Elsewhere
	revived, _ := m.revive(&Revive{At: c.At, Account: c.Account, IDs: c.Step.Recovery.Dead})
	for _, v := range revived {
		if v == Settled {
			made.Failed++
		}
	}
	for _, e := range c.Events {
		e.Event.Account, e.Event.GivenID = c.Account, false
		first := true
		for _, x := range e.Copies {
			switch {
			case m.deliveries[x.Target.DeliveryID] != nil, c.CatchUp > 0 && m.noted(caughtUpNote(x.Target)) != nil:
				vs = append(vs, Superseded)
			case x.Attempts > MaxReplayAttempt:
				vs = append(vs, Exhausted)
			default:
				if first {
					m.seq++ // the event has a number too
					first = false
				}
				m.addCopy(&e, &x, c.CatchUp)
				vs = append(vs, Settled)
				if slices.Contains(c.Step.Recovery.Failed, x.Target.DeliveryID) {
					made.Failed++
				} else {
					made.NeverSent++
				}
			}
		}
	}
	if j != nil {
		m.step(j, c, made)
	}
	return vs, ""
}

// step moves a job by c, which has made some deliveries pending.
func (m *reference) step(j *refReplay, c *Resend, made event.Recovery) {
	s := &c.Step
	j.job.WaitReason = s.Wait
	if s.Wait != "" {
		return
	}
	switch {
	case j.job.Filter.Recover:
		j.job.Recovered.Add(made)
		j.job.Replayed = j.job.Recovered.Total()
	case c.CatchUp > 0:
		j.job.Replayed += made.Total()
	default:
		j.job.Replayed += s.Replayed
	}
	j.at, j.job.Total, j.job.Incomplete = s.To, j.job.Replayed+s.Left, j.job.Incomplete || s.Incomplete
	j.job.Skipped.Add(s.Skipped)
	j.job.MayRepeat = j.job.MayRepeat || s.MayRepeat
	if s.Stop != "" && j.job.Filter.Matching() {
		j.job.Reason = s.Stop
		m.end(j, event.ReplayCancelled)
	} else if s.Done {
		m.end(j, event.ReplayDone)
	}
}

// addCopy adds a delivery that is replayed or, in a catch-up, new.
func (m *reference) addCopy(e *ResentEvent, x *Copy, catchUp time.Duration) {
	d := &Delivery{
		ID: x.Target.DeliveryID, Seq: m.seq, Partition: x.Target.Partition, Destination: x.Target.Destination(), Target: x.Target,
		Event: e.Event, AcceptedAt: e.AcceptedAt, ConfigIndex: e.ConfigIndex, Status: event.StatusPending, SeriesAt: m.now,
	}
	m.deliveries[d.ID], m.pos[d.ID], m.receiptOf[d.ID] = d, m.seq, nil
	m.seq++
	if catchUp > 0 {
		m.note(caughtUpNote(x.Target), m.now.Add(catchUp))
		m.payLost(&e.Event, x.Target)
		return
	}
	m.nextDue()
	d.Status, d.Attempt, d.Base, d.NextAt, d.Mark = event.StatusRetrying, x.Attempts, x.Attempts, m.due, markOf(m.due)
	if x.Alone {
		d.WebhookID = d.ID
	}
}

// refCounts is the reference of a job with the members of feature level 4.
type refCounts struct {
	levelFive bool
	levelSix  bool
	job       event.ReplayJob
	at        event.Ref
}

// command makes the next command for the job, applies it to the reference, and reports whether it is taken.
func (m *refCounts) command(r *rand.Rand, n int) (_ Command, taken bool) {
	j, running := &m.job, m.job.State == event.ReplayRunning
	end := func(state event.ReplayState) {
		j.State, j.FinishedAt, j.WaitReason, j.Tally = state, testEpoch, "", event.TallyNone
	}
	switch kind := r.IntN(20); {
	case kind == 0:
		if running {
			end(event.ReplayCancelled)
		}
		return &CancelReplay{At: testEpoch, Account: j.Account, ID: j.ID}, true
	case kind < 8 && !j.Filter.Walks():
		if taken = j.Tally == event.TallyLater; taken {
			j.Tally = event.TallyDue
		}
		return &Revive{At: testEpoch, Account: j.Account, JobID: j.ID, Done: true}, taken
	}
	s := Step{
		JobID: j.ID, From: m.at, To: event.Ref{AcceptedAt: testEpoch, EventID: fmt.Sprint("e", n)}, Left: r.IntN(9), Done: r.IntN(6) == 0,
		Skipped: event.Skipped{Retention: r.IntN(3), Erased: r.IntN(2), NotKept: r.IntN(2)}, MayRepeat: r.IntN(9) == 0, Wait: []string{"", "", "why"}[r.IntN(3)],
	}
	if m.levelFive {
		s.Skipped.Deleted = r.IntN(3)
	}
	if m.levelSix {
		s.Skipped.Filtered = r.IntN(3)
	}
	if j.Filter.Walks() && r.IntN(6) == 0 {
		s.From.EventID = "out of date"
	}
	if j.Filter.Recover {
		s.Recovery = Recovering{Dead: []string{"gone"}, Elsewhere: event.Recovery{Failed: r.IntN(2), Waiting: r.IntN(3)}}
	}
	c := &Resend{At: testEpoch, Account: j.Account, Step: s}
	if !running || s.From != m.at || j.Tally == event.TallyLater {
		return c, false
	}
	j.WaitReason = s.Wait
	if s.Wait != "" {
		return c, true
	}
	was := j.Skipped
	if j.Filter.Walks() {
		j.Recovered.Add(s.Recovery.Elsewhere)
		m.at, j.Replayed, j.Total = s.To, j.Recovered.Total(), j.Recovered.Total()+s.Left
		s.Skipped = event.Skipped{Retention: was.Retention + s.Skipped.Retention, Erased: was.Erased + s.Skipped.Erased, NotKept: was.NotKept + s.Skipped.NotKept, Deleted: was.Deleted + s.Skipped.Deleted, Filtered: was.Filtered + s.Skipped.Filtered}
	}
	j.Skipped, j.MayRepeat = s.Skipped, j.MayRepeat || s.MayRepeat
	if s.Done {
		end(event.ReplayDone)
	}
	return c, true
}

// INV outbox-step-once and outbox-level-monotonic for the counts, waits and tallies of jobs, through restarts.
func TestModel_counts(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "outbox.db")}
	d, r := keepingAt(t, model.LevelThree, o, 5), rand.New(rand.NewPCG(4, 0))
	for _, c := range []Command{&StartReplay{Job: event.ReplayJob{ID: "r", Account: "acme", Rate: 1, MayRepeat: true}}, &Resend{Step: Step{Wait: "why"}}} {
		if code := d.refused(c); code != model.CodeConflict {
			t.Errorf("%T below feature level 4: %q", c, code)
		}
	}
	d.apply(&Raise{Level: model.LevelFour})
	deleted := event.Skipped{Deleted: 1}
	for _, c := range []Command{&StartReplay{Job: event.ReplayJob{ID: "r", Account: "acme", Rate: 1, Skipped: deleted}}, &Resend{Step: Step{Skipped: deleted}}} {
		if code := d.refused(c); code != model.CodeConflict {
			t.Errorf("%T below feature level 5: %q", c, code)
		}
	}
	for n := range 130 {
		m := refCounts{job: event.ReplayJob{ID: "r", Account: fmt.Sprint("a", n), Rate: 1, State: event.ReplayRunning, CreatedAt: testEpoch, Filter: event.DeadFilter{Status: event.StatusAny}}}
		if m.levelFive = n >= 60; m.levelFive {
			d.apply(&Raise{Level: model.LevelFive})
		}
		if n == 99 && d.refused(&Resend{Step: Step{Skipped: event.Skipped{Filtered: 1}}}) != model.CodeConflict {
			t.Error("the count of filtered events is taken below feature level 6")
		}
		if m.levelSix = n >= 100; m.levelSix {
			d.apply(&Raise{Level: model.LevelSix})
		}
		if n%2 == 0 {
			m.job.Filter.Status, m.job.Tally, m.job.Skipped.NotKept = "", event.TallyLater, 7
		} else if n%4 == 1 {
			m.job.Filter = event.DeadFilter{Recover: true, ProfileID: "p"}
			m.job.Replayed, m.job.Recovered.Waiting = n%3, n%3
		}
		d.apply(&StartReplay{At: testEpoch, Job: m.job})
		for i := range 12 {
			c, taken := m.command(r, i)
			if taken {
				d.apply(c)
			} else if code := d.refused(c); code != model.CodeConflict {
				t.Fatalf("%+v: %q", c, code)
			}
			if r.IntN(25) == 0 {
				if err := d.s.Close(); err != nil {
					t.Fatal(err)
				}
				d.s = openTest(t, o)
			}
			if diff := diff([]event.ReplayJob{m.job}, d.s.Replays(m.job.Account)); diff != "" {
				t.Fatalf("after %+v (-reference +store):\n%s", c, diff)
			}
		}
	}
}

// answered is a refusal or a result, in a form that can be compared.
func answered(result any, refusal model.Code) string {
	return cmp.Or(string(refusal), fmt.Sprintf("%+v", result))
}

func decodeAnswer[T any](t *testing.T, answer any, decode func([]byte) (T, error)) string {
	t.Helper()
	b, ok := answer.([]byte)
	if !ok {
		return answered(nil, codeOf(answer))
	}
	result, err := decode(b)
	if err != nil {
		t.Fatal(err)
	}
	return answered(result, "")
}
