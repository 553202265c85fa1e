package check

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/chaos/history"
)

// The rule of docs/reference/delivery.md: retries are released when any attempt succeeds after at
// least outageFailures failures in a row, the first at least outageLength ago; at most every
// releasePause while deliveries keep waiting; those due within releaseSpare keep their time.
const (
	outageFailures = 3
	outageLength   = 5 * time.Second
	releasePause   = 10 * time.Minute
	releaseSpare   = 10 * time.Second
	// urlNoticed is how long a new URL may take to release them.
	urlNoticed = 2 * time.Second
)

// span is a time from one instant to another.
type span struct{ from, to int64 }

// released reports whether a documented cause explains that b came before it was due,
// which was at the latest at due. No workload uses Retry now, tests or resends.
func (j *retryJudge) released(a, b *arrival, due int64) bool {
	if slices.ContainsFunc(j.d.arrivals, func(i int32) bool {
		x := &j.h.arrivals[i]
		return x.urlVersion != a.urlVersion && x.call <= b.call && x.ret > a.call-int64(urlNoticed)
	}) {
		return true
	}
	slack, settled := int64(j.o.RetrySlack), int64(j.o.Settled)
	return slices.ContainsFunc(j.releases(), func(s *arrival) bool {
		// A release is a command. What fails until that is applied is released too.
		inTime := a.ret <= s.ret+slack || j.h.faulty(s.ret, s.ret+slack, settled, nil) && j.h.faulty(a.call, a.ret, settled, nil)
		return inTime && s.call < b.call && due-s.ret > int64(releaseSpare-early)
	})
}

// findReleases returns the successes that may have ended an outage and released retries.
func (j *retryJudge) findReleases() (found []*arrival) {
	var successes []*arrival
	for _, i := range j.d.arrivals {
		if a := &j.h.arrivals[i]; a.outcome == history.OK {
			successes = append(successes, a)
		}
	}
	slices.SortFunc(successes, func(x, y *arrival) int { return cmp.Compare(x.ret, y.ret) })
	unseen, waiting := j.betweenAttempts()
	var before int64   // when the last success ended
	var pause *arrival // from it on there is no release for releasePause
	for _, s := range successes {
		may, sure := j.endsOutage(span{before, s.ret}, unseen)
		before = s.ret
		if !may || pause != nil && j.pauses(span{pause.ret, s.ret}, waiting) {
			continue
		}
		found = append(found, s)
		if sure { // it released, unless a doubtful one before it did
			pause = found[slices.IndexFunc(found, func(x *arrival) bool { return s.ret-x.ret < int64(releasePause) })]
		}
	}
	return found
}

// endsOutage judges the time between two successes. A node may learn of answers that are
// moments apart in another order than they were given, and the receiver does not see
// attempts that fail on the way.
func (j *retryJudge) endsOutage(in span, unseen []span) (may, sure bool) {
	old, slack := in.to-int64(outageLength), int64(j.o.RetrySlack)
	var possible, certain int
	possiblyOld, certainlyOld := false, true
	for _, x := range j.failed {
		if x.ret > in.from-int64(early) && x.ret < in.to+int64(early) {
			possible, possiblyOld = possible+1, possiblyOld || x.call <= old+int64(early)
		}
		if x.outcome == history.Fail && x.ret > in.from+slack && x.ret < in.to-slack {
			if certain++; certain == 1 {
				certainlyOld = x.ret <= old-slack
			}
		}
	}
	for _, x := range unseen {
		if x.to > in.from && x.from < in.to {
			possible, possiblyOld = possible+1, possiblyOld || max(x.from, in.from) <= old
		}
	}
	return possible >= outageFailures && possiblyOld, certain >= outageFailures && certainlyOld
}

// pauses reports whether a release at the beginning of a time forbids one at its end. A
// fault may have brought another owner, who knows of none.
func (j *retryJudge) pauses(in span, waiting []span) bool {
	if in.to-in.from >= int64(releasePause-early) || j.h.faulty(in.from, in.to, int64(j.o.Settled), nil) {
		return false
	}
	for _, w := range waiting {
		if w.from <= in.from {
			in.from = max(in.from, w.to)
		}
	}
	return in.from >= in.to
}

// betweenAttempts returns when each attempt may have been that only the numbers of later ones
// tell of, and when deliveries waited for a retry, in order of beginning.
func (j *retryJudge) betweenAttempts() (unseen, waiting []span) {
	for _, as := range j.series {
		before := &arrival{}
		for _, a := range append(j.earlier(as[0]), as...) {
			for range a.attempt - before.attempt - 1 {
				unseen = append(unseen, span{before.ret, a.call})
			}
			if before.attempt > 0 && before.outcome != history.OK {
				waiting = append(waiting, span{before.call, a.ret})
			}
			before = a
		}
	}
	slices.SortFunc(waiting, func(x, y span) int { return cmp.Compare(x.from, y.from) })
	return unseen, waiting
}

// earlier returns the failed requests under other webhook-ids that had the first event of
// a before it: the batches that a is a part of.
func (j *retryJudge) earlier(a *arrival) (found []*arrival) {
	if a.attempt <= 1 || len(a.runs) == 0 {
		return nil
	}
	first := a.runs[0]
	for _, x := range j.failed {
		if x.id != a.id && x.call < a.call && slices.ContainsFunc(x.runs, func(r run) bool {
			return r.producer == first.producer && r.from <= first.from && first.from < r.from+int64(r.n)
		}) {
			found = append(found, x)
		}
	}
	return found
}
