package query

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// A replay job has a part, under the same id, in every event group of its account. The
// parts run one after the other, see dispatch.Upkeep, and are shown as one job.

// StartReplay counts what fits and starts the job. CodeUnknownOutcome: it may have
// started, perhaps for the older dead letters only.
func (s *Service) StartReplay(ctx context.Context, job event.ReplayJob) (whole event.ReplayJob, err error) {
	if err := s.mayStart(job); err != nil {
		return whole, err
	}
	if job.Filter.Walks() {
		return s.startWalk(ctx, job)
	}
	w := s.newWalk(s.o.Outbox.Home(job.Account), job)
	n, parts, err := w.countDead(ctx, estimateTime)
	if err := cmp.Or(err, w.mayWithhold(&n)); err != nil {
		return whole, err
	}
	last := w.lastPart(n)
	for group := range s.o.Outbox.Of(job.Account) {
		job, at := job, s.o.Now()
		if group == w.group { // it counts what is gone from all groups
			job, at = last, s.replayCutoff()
		}
		job.Total = parts[group]
		part, err := s.job(ctx, group, &outbox.StartReplay{At: at, Job: job})
		if err != nil && group > 0 {
			err = model.Errorf(model.CodeUnknownOutcome, "replay %s has started, but may skip the newer dead letters: start another one when it has finished", job.ID).WithCause(err)
		}
		if err != nil {
			return event.ReplayJob{}, err
		}
		whole = mergeJobs(whole, part)
	}
	return whole, nil
}

// CountReplay counts what StartReplay would send.
func (s *Service) CountReplay(ctx context.Context, account string, f event.DeadFilter) (n event.ReplayCount, _ error) {
	w := s.newWalk(s.o.Outbox.Home(account), event.ReplayJob{Account: account, Filter: f})
	if f.Walks() {
		return w.count(ctx, countTime, math.MaxInt)
	}
	n, _, err := w.countDead(ctx, countTime)
	return n, err
}

// mayStart applies the quota of running jobs to an account in several groups, each of
// which knows only its own parts.
func (s *Service) mayStart(job event.ReplayJob) error {
	if s.o.Outbox.Home(job.Account) == 0 {
		return nil
	}
	running := slices.DeleteFunc(s.jobs(job.Account), func(j event.ReplayJob) bool { return j.State != event.ReplayRunning || j.ID == job.ID })
	if len(running) >= event.MaxRunningReplays {
		return model.Errorf(model.CodeQuota, "at most %d replays of an account may run at a time", event.MaxRunningReplays)
	}
	return nil
}

// CancelReplay ends a job.
func (s *Service) CancelReplay(ctx context.Context, account, id string) (whole event.ReplayJob, err error) {
	var groups []int
	for group := range s.o.Outbox.Of(account) {
		groups = append(groups, group)
	}
	for _, group := range slices.Backward(groups) { // or the end of one part would start the next
		var part event.ReplayJob
		switch part, err = s.job(ctx, group, &outbox.CancelReplay{At: s.o.Now(), Account: account, ID: id}); {
		case err == nil:
			whole = mergeJobs(whole, part)
		case model.CodeOf(err) == model.CodeNotFound:
		case whole.ID != "":
			return event.ReplayJob{}, model.Errorf(model.CodeUnknownOutcome, "a part of the replay may still be running: cancel it again").WithCause(err)
		default:
			return whole, err
		}
	}
	if whole.ID == "" {
		return whole, err
	}
	return whole, nil
}

func (s *Service) job(ctx context.Context, group int, c outbox.Command) (event.ReplayJob, error) {
	resp, err := s.propose(ctx, group, c)
	if err != nil {
		return event.ReplayJob{}, err
	}
	job, err := outbox.DecodeReplay(resp)
	return withCounting(job), err
}

// withCounting sets Counting in a stored job. A job that walks keeps its total at what it has sent until it has
// counted everything, and a job of dead letters stops counting at outbox.MaxDeadCount.
//
// INV query-total-true: the total of a job that walks is true, or marked as still being counted.
func withCounting(job event.ReplayJob) event.ReplayJob {
	job.Counting = job.State != event.ReplayDone && job.Total <= job.Replayed
	if !job.Filter.Walks() {
		job.Counting = job.State != event.ReplayDone && (job.Total >= outbox.MaxDeadCount || job.Total < job.Replayed)
		job.Total = max(job.Total, job.Replayed)
	}
	return job
}

// Replays lists the replay jobs of an account from this node's replicas, which catch up first if they can.
func (s *Service) Replays(ctx context.Context, account string) ([]event.ReplayJob, error) {
	s.replicasCurrent(ctx, account, catchUpTime)
	return s.jobs(account), nil
}

// ReplayJob reads a replay job from this node's replicas. If they lack it, they catch up and are read again.
func (s *Service) ReplayJob(ctx context.Context, account, id string) (event.ReplayJob, error) {
	jobs, named := s.jobs(account), func(j event.ReplayJob) bool { return j.ID == id }
	_, isID := TimeInID(id) // a search asks with any text
	if isID && !slices.ContainsFunc(jobs, named) && s.replicasCurrent(ctx, account, catchUpTime) {
		jobs = s.jobs(account)
	}
	if i := slices.IndexFunc(jobs, named); i >= 0 {
		return jobs[i], nil
	}
	return event.ReplayJob{}, model.Errorf(model.CodeNotFound, "there is no replay %q", id)
}

// jobs returns the jobs of an account, newest first.
func (s *Service) jobs(account string) (jobs []event.ReplayJob) {
	at := map[string]int{}
	for group, store := range s.o.Outbox.Of(account) {
		for _, part := range store.Replays(account) {
			if part = withCounting(part); part.State == event.ReplayRunning {
				part.WaitReason = cmp.Or(s.whyWait(group, &part), part.WaitReason)
			}
			if i, ok := at[part.ID]; ok {
				jobs[i] = mergeJobs(jobs[i], part)
				continue
			}
			at[part.ID] = len(jobs)
			jobs = append(jobs, part)
		}
	}
	slices.SortStableFunc(jobs, func(a, b event.ReplayJob) int { return b.CreatedAt.Compare(a.CreatedAt) })
	return jobs
}

// mergeJobs adds a part to a job, which may be the zero value. The job runs while any
// part does, and is done only if all are.
func mergeJobs(job, part event.ReplayJob) event.ReplayJob {
	if job.ID == "" {
		return part
	}
	job.Total += part.Total
	job.Replayed += part.Replayed
	job.Counting = job.Counting || part.Counting
	// Only the last part tells what the job lacks.
	job.Skipped.Add(part.Skipped)
	job.Incomplete, job.MayRepeat = job.Incomplete || part.Incomplete, job.MayRepeat || part.MayRepeat
	job.Gaps, job.WaitReason = cmp.Or(job.Gaps, part.Gaps), cmp.Or(job.WaitReason, part.WaitReason)
	if part.CreatedAt.Before(job.CreatedAt) {
		job.CreatedAt = part.CreatedAt
	}
	if job.State == event.ReplayDone || part.State == event.ReplayRunning {
		job.State = part.State
	}
	if job.State == event.ReplayRunning {
		job.FinishedAt = time.Time{}
	} else if part.FinishedAt.After(job.FinishedAt) {
		job.FinishedAt = part.FinishedAt
	}
	return job
}
