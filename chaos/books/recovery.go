package books

import (
	"context"
	"net/http"
	"slices"
	"time"
)

// slowRate keeps a recovery running for long enough to meet a fault, with one event in each step.
const slowRate = 10

// recovery is one that was asked for.
type recovery struct {
	profile string
	from    time.Time
	letters []delivery // the dead letters just before
	count   *counted   // what it was counted to send, if nothing else was under way
}

// kinds divides the events of a recovery.
type kinds struct{ Failed, Waiting, NeverSent int }

// counted is the count of a recovery.
type counted struct {
	kinds
	Skipped skips
}

// foretells reports whether job j did what was counted. An event that is kept until it is delivered loses its payload
// when another endpoint gets it meanwhile, and is then skipped.
func (c *counted) foretells(j replayJob) bool {
	want := c.kinds
	want.NeverSent -= min(want.NeverSent, max(0, j.Skipped.Retention-c.Skipped.Retention))
	return j.Recovered == c.kinds || j.Recovered == want
}

// recoverEvents recovers a profile since long ago, or since one of its deliveries died, and at times twice.
func (c *customer) recoverEvents(ctx context.Context) error {
	x := recovery{profile: pick(c.rng, flaky, flaky, gone, late), from: c.model.began.Add(-time.Hour)}
	l, _, err := c.list(ctx, "", deadLettersPath, "&profileId="+x.profile)
	if err != nil {
		return err
	}
	if x.letters = l.DeadLetters; len(x.letters) > 0 && x.profile != late && c.rng.IntN(3) > 0 {
		x.from = pick(c.rng, x.letters...).DeadAt
	}
	if x.profile == gone {
		err = c.enable(ctx)
	}
	for n := pick(c.rng, 1, 1, 2); n > 0 && err == nil; n-- {
		_, err = c.startRecovery(ctx, x, slowRate+n)
	}
	return err
}

// recoverCounted recovers all of a profile while nothing else is under way for it.
func (c *customer) recoverCounted(ctx context.Context, profile string) (string, error) {
	x := recovery{profile: profile, from: c.model.began.Add(-time.Hour), count: &counted{}}
	if err := c.subscribe(ctx, profile); err != nil {
		return "", err
	}
	if err := c.do(ctx, post("/events/1/profiles/"+profile+"/recover/count", object{"from": x.from}), x.count); err != nil {
		return "", err
	}
	return c.startRecovery(ctx, x, 10*slowRate)
}

// startRecovery is like startReplay. A 410 may have disabled the profile.
func (c *customer) startRecovery(ctx context.Context, x recovery, rate int) (string, error) {
	if c.leaves {
		return "", nil
	}
	if x.profile == late {
		if err := c.subscribe(ctx, late); err != nil {
			return "", err
		}
		c.model.catchingUp()
	}
	var j replayJob
	a, _ := c.insist(ctx, post("/events/1/profiles/"+x.profile+"/recover", object{"from": x.from, "rate": rate}))
	if x.profile == gone && a.status == http.StatusConflict {
		return "", nil
	}
	err := a.into(&j, http.StatusTooManyRequests)
	c.model.startedRecovery(a, j.ReplayID, x)
	return j.ReplayID, err
}

func (m *model) startedRecovery(a answer, id string, x recovery) {
	defer m.lock()()
	if _, known := m.recoveries[id]; known { // a repeated request can get the job of the earlier one
		return
	}
	m.recoveries[id] = x
	if x.profile == late {
		m.catchUps[id] = a.asked
	}
}

// recovered judges the recoveries that are done. That they sent nothing twice is a part of ended.
func (m *model) recovered(a *audit) {
	for id, x := range m.recoveries {
		j := a.job(id)
		if j.State != "DONE" {
			continue
		}
		if got := j.Recovered; got.Failed+got.Waiting+got.NeverSent != j.Replayed || x.count != nil && !x.count.foretells(j) {
			m.find(Resent, m.account+" "+x.profile, "%+v were counted for %+v", x.count, j)
		}
		for _, was := range x.letters {
			untouched := slices.ContainsFunc(a.deadLetters, func(d delivery) bool { return d.DeliveryID == was.DeliveryID && d.DeadAt.Equal(was.DeadAt) })
			if r := a.eventOf(was); untouched && !was.DeadAt.Before(x.from) && !a.madeUp(r, x.profile) {
				m.find(Resent, r.EventID, "its dead letter of %v was not recovered by %+v", m.when(was.DeadAt), j)
			}
		}
	}
}

// eventOf returns the look-up that has a delivery, or a zero one.
func (a *audit) eventOf(of delivery) record {
	for id := range a.records {
		if r := a.record(id); slices.ContainsFunc(r.Deliveries, func(d delivery) bool { return d.DeliveryID == of.DeliveryID }) {
			return r
		}
	}
	return record{}
}

// madeUp reports whether an event has reached a profile, or still can, by another delivery than a dead one.
func (a *audit) madeUp(r record, profile string) bool {
	return slices.ContainsFunc(r.Deliveries, func(d delivery) bool {
		return d.ProfileID == profile && d.Status != dead && (d.Status != dropped || d.OutcomeUnknown)
	})
}

// mayRepeat reports whether a job that makes new deliveries to a profile has warned that it may repeat events.
func (a *audit) mayRepeat(profile string) bool {
	return slices.ContainsFunc(a.jobs, func(j replayJob) bool {
		return j.MayRepeat && (profile == late || j.Filter.Recover && j.Filter.ProfileID == profile)
	})
}

// revived is how many dead letters a recovery has made pending again.
// A fault can lose the count of a step that replays those of an earlier event group.
func (m *model) revived(j replayJob) (n bounds) {
	n.most = j.Recovered.Failed
	if !j.MayRepeat {
		n.least = n.most
	}
	if m.disturbed(j.CreatedAt, j.FinishedAt) {
		n.most++
	}
	return n
}
