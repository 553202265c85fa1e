package outbox

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// MaxReplayAttempt is the most attempts a dead letter may have to be replayed.
// It leaves room for another series below the highest attempt number, 65,535.
const MaxReplayAttempt = 60_000

// Revive is the command that makes dead letters of an account pending again, in
// a new series of attempts. Its answer is one verdict per id: Settled,
// Superseded (unknown, or not dead) or Exhausted.
type Revive struct {
	At      time.Time // the proposer's clock; Apply forces it monotonic
	Account string
	IDs     []string // of deliveries
	// JobID is the replay job that this belongs to, or empty. CodeConflict: the
	// job no longer runs.
	JobID string
	Upto  time.Time // DeadAt up to which the job has got
	Done  bool      // this completes the job, or makes its tally due
}

// StartReplay is the command that starts a replay job. Its answer is the job,
// or CodeQuota if too many of the account run. Repeated with the same id it
// returns the job as it is by then, and so does a recovery within doubleClick.
type StartReplay struct {
	At  time.Time       // the proposer's clock; Apply forces it monotonic
	Job event.ReplayJob // ID, Account, Filter, Rate, CreatedBy, Total, Recovered.Waiting, ConfigIndex, and the known gaps and skip counts
}

// CancelReplay is the command that ends a replay job. Its answer is the job; a
// finished one is returned unchanged. CodeNotFound: there is none.
type CancelReplay struct {
	At      time.Time // the proposer's clock; Apply forces it monotonic
	Account string
	ID      string
}

// replay is a replay job.
type replay struct {
	job    event.ReplayJob
	number uint64 // from nextOrder; rises with each job
	cursor int64  // DeadAt up to which it has looked
	// cursorID: in a job that walks, it and cursor are an event.Ref.
	cursorID string
}

func (st *state) replay(account, id string) *replay {
	for _, j := range st.replays[account] {
		if j.job.ID == id {
			return j
		}
	}
	return nil
}

func (st *state) markReplay(j *replay) {
	st.dirtyReplays[j.number] = j
	st.dirtyBytes += 512
}

func (st *state) startReplay(c *StartReplay) (event.ReplayJob, *model.Error) {
	if levelThree(&c.Job) && st.level < model.LevelThree {
		return c.Job, errCatchUpLevel()
	}
	if levelFour(&c.Job) && st.level < countsLevel(c.Job.Skipped) {
		return c.Job, errCountsLevel()
	}
	now := st.clock(c.At)
	account := c.Job.Account
	if j := st.replay(account, c.Job.ID); j != nil {
		return j.job, nil
	}
	if c.Job.ID == "" || account == "" || c.Job.Rate < 1 || c.Job.Rate > event.MaxReplayRate {
		return c.Job, model.Errorf(model.CodeInvalid, "a replay needs an id, an account, and a rate from 1 to %d", event.MaxReplayRate)
	}
	running := 0
	for _, j := range st.replays[account] {
		if j.job.State != event.ReplayRunning {
			continue
		}
		running++
		if sameRecovery(&j.job, &c.Job) && now-unixNano(j.job.CreatedAt) <= int64(doubleClick) {
			return j.job, nil
		}
	}
	// INV outbox-replays-bounded: at most MaxRunningReplays jobs of an account
	// run, and at most MaxReplays are remembered.
	if running >= event.MaxRunningReplays {
		return c.Job, model.Errorf(model.CodeQuota, "at most %d replays of an account may run at a time", event.MaxRunningReplays)
	}
	// Deliveries that die from now on are younger than the job.
	st.dead.last = max(st.dead.last, now)
	j := &replay{job: c.Job, number: st.nextOrder}
	st.nextOrder++
	j.job.CreatedAt, j.job.FinishedAt = fromNano(st.dead.last), time.Time{}
	waiting := c.Job.Recovered.Waiting // these are queued already
	j.job.State, j.job.Replayed, j.job.Recovered = event.ReplayRunning, waiting, event.Recovery{Waiting: waiting}
	st.replays[account] = append(st.replays[account], j)
	st.markReplay(j)
	if jobs := st.replays[account]; len(jobs) > event.MaxReplays {
		i := slices.IndexFunc(jobs, func(j *replay) bool { return j.job.State != event.ReplayRunning })
		st.dirtyReplays[jobs[i].number] = nil
		st.replays[account] = slices.Delete(jobs, i, i+1)
	}
	return j.job, nil
}

func (st *state) cancelReplay(c *CancelReplay) (event.ReplayJob, *model.Error) {
	now := st.clock(c.At)
	j := st.replay(c.Account, c.ID)
	if j == nil {
		return event.ReplayJob{}, noReplay(c.ID)
	}
	if j.job.State == event.ReplayRunning {
		j.end(event.ReplayCancelled, now)
		st.markReplay(j)
	}
	return j.job, nil
}

// end gives the job its final state.
func (j *replay) end(state event.ReplayState, now int64) {
	j.job.State, j.job.FinishedAt, j.job.WaitReason, j.job.Tally = state, fromNano(now), "", event.TallyNone
}

func noReplay(id string) *model.Error {
	return model.Errorf(model.CodeNotFound, "there is no replay %q", id)
}

func notRunning(id string) *model.Error {
	return model.Errorf(model.CodeConflict, "the replay %q has ended", id)
}

// revive replays dead letters.
//
// INV outbox-finished-replay-stops: a finished or cancelled job replays nothing
// more.
func (st *state) revive(c *Revive) ([]Verdict, *model.Error) {
	now := st.clock(c.At)
	var j *replay
	if c.JobID != "" {
		if j = st.replay(c.Account, c.JobID); j == nil || j.job.State != event.ReplayRunning || j.job.Tally == event.TallyDue {
			return nil, notRunning(c.JobID)
		}
	}
	vs := make([]Verdict, len(c.IDs))
	before, settled := int64(-1), 0
	for i, id := range c.IDs {
		place, ok := st.graveOf(c.Account, id)
		switch {
		case !ok:
			vs[i] = Superseded
			continue
		case st.graves.At(place).attempt > MaxReplayAttempt:
			vs[i] = Exhausted
			continue
		}
		r := st.exhume(place)
		// Each request gets a due time of its own, so that Take keeps its
		// members together and splits only between requests.
		if before < 0 || r.when.deadAt() != before+1 {
			st.dead.due = st.nextDue(now)
		}
		before = r.when.deadAt()
		st.reviveRow(r, now, st.dead.due)
		vs[i] = Settled
		settled++
	}
	if j != nil {
		j.job.Replayed += settled
		j.cursor = max(j.cursor, unixNano(c.Upto))
		if c.Done && j.job.Tally == event.TallyLater {
			j.job.Tally = event.TallyDue
		} else if c.Done {
			j.end(event.ReplayDone, now)
		}
		st.markReplay(j)
	}
	return vs, nil
}

// reviveRow replaces a dead row by a new one at the end of its lane, so that
// references to the old one stay stale.
func (st *state) reviveRow(old *row, now, due int64) {
	r := *old
	r.flags = old.flags&onDisk | revived
	r.status, r.base, r.when = retryingNo, old.attempt, retryAt(due)
	st.dropRow(old)
	delete(st.series, old)
	old.flags, old.hot = old.flags&(missed|kept)|gone, nil
	st.removeDead(old)

	if r.hot != nil {
		r.hot.failure = nil
	}
	r.lane = st.laneOf(old.lane.key)
	st.series[&r] = series{at: now, pos: st.nextSeq}
	st.nextSeq++
	st.addRow(&r)
	st.join(&r)
	st.markRow(&r)
	st.dirtyBytes += 64
	st.remember(r.ev)
}
