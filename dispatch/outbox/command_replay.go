package outbox

import (
	"cmp"
	"math"
	"slices"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

func appendRetain(b []byte, c *Retain) []byte {
	b = codec.AppendTime(b, c.At)
	b = codec.AppendCount(b, int(c.Age))
	b = codec.AppendCount(b, int(c.Bytes))
	return codec.AppendCount(b, c.Count)
}

func readRetain(r *codec.Reader) *Retain {
	return &Retain{At: r.Time(), Retention: Retention{
		Age: time.Duration(r.Int(math.MaxInt)), Bytes: int64(r.Int(math.MaxInt)), Count: r.Int(math.MaxInt),
	}}
}

func appendRevive(b []byte, c *Revive) []byte {
	b = codec.AppendTime(b, c.At)
	b = codec.AppendString(b, c.Account)
	b = codec.AppendCount(b, len(c.IDs))
	for _, id := range c.IDs {
		b = codec.AppendString(b, id)
	}
	b = codec.AppendString(b, c.JobID)
	b = codec.AppendTime(b, c.Upto)
	return codec.AppendBool(b, c.Done)
}

func readRevive(r *codec.Reader) *Revive {
	c := &Revive{At: r.Time(), Account: r.String(maxString)}
	for range r.Count() {
		if r.Failed() {
			return c
		}
		c.IDs = append(c.IDs, r.String(maxString))
	}
	c.JobID, c.Upto, c.Done = r.String(maxString), r.Time(), r.Bool()
	return c
}

// replayStates assigns each state of a job its number on disk and in the log:
// append only. The first is that of a job that has not started.
var replayStates = []event.ReplayState{"", event.ReplayRunning, event.ReplayDone, event.ReplayCancelled}

// levelThree reports whether a job has fields that need feature level 3 or higher.
func levelThree(j *event.ReplayJob) bool {
	return j.Filter.CatchesUp() || j.Gaps != nil || levelFour(j)
}

// levelFour reports whether a job has fields that need feature level 4 or higher.
func levelFour(j *event.ReplayJob) bool {
	return j.Skipped != event.Skipped{} || j.MayRepeat || j.WaitReason != "" || j.Tally != event.TallyNone || j.Filter.Recover
}

// These markers introduce the optional parts of an encoded job, in the place where a job of feature level 2
// has its status. On disk other data may follow a job, so its length cannot tell which parts it has. The order
// is: markFiltered with Skipped.Filtered (level 6), markDeleted with Skipped.Deleted (level 5), markRecovery with
// the counts of a recovery (level 4), and then markFour or markThree.
const markThree, markFour, markRecovery, markDeleted, markFiltered = "", "4", "r", "d", "f"

// skippedCounts returns pointers to the level 4 counts of s, in their encoded order.
func skippedCounts(s *event.Skipped) [3]*int { return [...]*int{&s.Retention, &s.Erased, &s.NotKept} }

// recoveredCounts returns pointers to the counts of r, in their encoded order.
func recoveredCounts(r *event.Recovery) [3]*int {
	return [...]*int{&r.Failed, &r.Waiting, &r.NeverSent}
}

func appendCounts(b []byte, counts [3]*int) []byte {
	for _, n := range counts {
		b = codec.AppendCount(b, *n)
	}
	return b
}

func readCounts(r *codec.Reader, counts [3]*int) {
	for _, n := range counts {
		*n = r.Int(maxNumber)
	}
}

func appendGaps(b []byte, gaps []event.Gap) []byte {
	b = codec.AppendCount(b, len(gaps))
	for _, g := range gaps {
		b = codec.AppendTime(codec.AppendTime(codec.AppendString(b, string(g.Reason)), g.From), g.To)
	}
	return b
}

func readGaps(r *codec.Reader) (gaps []event.Gap) {
	for n := r.Count(); n > 0 && !r.Failed(); n-- {
		gaps = append(gaps, event.Gap{Reason: event.GapReason(r.String(maxString)), From: r.Time(), To: r.Time()})
	}
	return gaps
}

func (c *StartReplay) tag() byte {
	if levelThree(&c.Job) {
		return tagStartThree
	}
	return tagStart
}

func readStart(r *codec.Reader, tag byte) *StartReplay {
	c := &StartReplay{At: r.Time(), Job: readReplay(r)}
	if c.tag() != tag {
		r.Fail()
	}
	return c
}

func appendReplay(b []byte, j *event.ReplayJob) []byte {
	f := &j.Filter
	for _, s := range [...]string{j.ID, j.Account, j.CreatedBy, f.ProfileID, f.Channel, f.Name, f.EventID} {
		b = codec.AppendString(b, s)
	}
	for _, t := range [...]time.Time{f.From, f.To, j.CreatedAt, j.FinishedAt} {
		b = codec.AppendTime(b, t)
	}
	b = append(b, byte(max(0, slices.Index(replayStates, j.State)))) //nolint:gosec // there are four
	for _, n := range [...]int{j.Rate, j.Total, j.Replayed} {
		b = codec.AppendCount(b, n)
	}
	if j.Skipped.Filtered > 0 {
		b = codec.AppendCount(codec.AppendString(b, markFiltered), j.Skipped.Filtered)
	}
	if j.Skipped.Deleted > 0 {
		b = codec.AppendCount(codec.AppendString(b, markDeleted), j.Skipped.Deleted)
	}
	if f.Recover {
		b = appendCounts(codec.AppendString(b, markRecovery), recoveredCounts(&j.Recovered))
	}
	switch {
	case levelFour(j):
		b = appendCounts(codec.AppendString(b, markFour), skippedCounts(&j.Skipped))
		b = codec.AppendCount(codec.AppendString(codec.AppendBool(b, j.MayRepeat), j.WaitReason), int(j.Tally))
	case levelThree(j):
		b = codec.AppendString(b, markThree)
	case f.Status != "": // from feature level 2 on
		return codec.AppendBool(codec.AppendString(b, string(f.Status)), j.Incomplete)
	default:
		return b
	}
	b = codec.AppendBool(b, j.Incomplete)
	for _, s := range [...]string{string(f.Status), f.SubscriptionID, j.Reason} {
		b = codec.AppendString(b, s)
	}
	return appendGaps(codec.AppendUint(b, j.ConfigIndex), *cmp.Or(j.Gaps, new([]event.Gap)))
}

func readReplay(r *codec.Reader) event.ReplayJob {
	var j event.ReplayJob
	f := &j.Filter
	for _, s := range [...]*string{&j.ID, &j.Account, &j.CreatedBy, &f.ProfileID, &f.Channel, &f.Name, &f.EventID} {
		*s = r.String(maxString)
	}
	for _, t := range [...]*time.Time{&f.From, &f.To, &j.CreatedAt, &j.FinishedAt} {
		*t = r.Time()
	}
	if n := int(r.Byte()); n < len(replayStates) {
		j.State = replayStates[n]
	} else {
		r.Fail()
	}
	for _, n := range [...]*int{&j.Rate, &j.Total, &j.Replayed} {
		*n = r.Int(maxNumber)
	}
	if !r.More() {
		return j
	}
	mark := r.String(maxString)
	if mark == markFiltered {
		j.Skipped.Filtered, mark = r.Int(maxNumber), r.String(maxString)
		if j.Skipped.Filtered == 0 || mark != markFour && mark != markRecovery && mark != markDeleted {
			r.Fail()
		}
	}
	if mark == markDeleted {
		j.Skipped.Deleted, mark = r.Int(maxNumber), r.String(maxString)
		if j.Skipped.Deleted == 0 || mark != markFour && mark != markRecovery {
			r.Fail()
		}
	}
	if f.Recover = mark == markRecovery; f.Recover {
		readCounts(r, recoveredCounts(&j.Recovered))
		if mark = r.String(maxString); mark != markFour {
			r.Fail()
		}
	}
	if mark == markFour {
		readCounts(r, skippedCounts(&j.Skipped))
		j.MayRepeat, j.WaitReason = r.Bool(), r.String(maxString)
		j.Tally = event.Tally(r.Int(int(event.TallyDue))) //nolint:gosec // bounded
	}
	j.Incomplete = r.Bool()
	if mark != markThree && mark != markFour {
		f.Status = event.Status(mark)
		return j
	}
	f.Status, f.SubscriptionID, j.Reason, j.ConfigIndex = event.Status(r.String(maxString)), r.String(maxString), r.String(maxString), r.Uint()
	if gaps := readGaps(r); gaps != nil {
		j.Gaps = &gaps
	}
	if !levelThree(&j) || levelFour(&j) != (mark == markFour) {
		r.Fail()
	}
	return j
}
