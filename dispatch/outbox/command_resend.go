package outbox

import (
	"math"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func (*Hasten) command() {}
func (*Resend) command() {}

func appendHasten(b []byte, c *Hasten) []byte {
	b = codec.AppendCount(codec.AppendTime(b, c.At), c.Lane.Partition)
	b = codec.AppendString(codec.AppendString(b, c.Lane.Account), c.Lane.Destination)
	b = append(b, byte(c.Select), byte(c.Urge), byte(c.Order))
	b = codec.AppendCount(codec.AppendUint(b, c.From), int(c.Spare))
	return appendNames(b, c.IDs)
}

func readHasten(r *codec.Reader) *Hasten {
	c := &Hasten{
		At: r.Time(), Lane: LaneKey{r.Int(model.Partitions - 1), r.String(maxString), r.String(maxString)},
		Select: Selection(r.Byte()), Urge: Urge(r.Byte()), Order: Order(r.Byte()), From: r.Uint(), Spare: time.Duration(r.Int(math.MaxInt)),
	}
	if c.Select > SelectAll || c.Urge > UrgeProbe || c.Order > OrderStrict {
		r.Fail()
	}
	for n := r.Count(); n > 0 && !r.Failed(); n-- {
		c.IDs = append(c.IDs, r.String(maxString))
	}
	return c
}

func answerHasten(h Hastened, err *model.Error) any {
	if err != nil {
		return err
	}
	return codec.AppendUint(codec.AppendCount([]byte{format}, h.Pending), h.Next)
}

func decodeHastened(b []byte) (Hastened, error) {
	r := codec.NewReader(b)
	if r.Byte() != format {
		return Hastened{}, ErrUnknownCommand
	}
	h := Hastened{Pending: r.Int(maxNumber), Next: r.Uint()}
	return h, r.Done()
}

func answerVerdicts(vs []Verdict, err *model.Error) any {
	if err != nil {
		return err
	}
	return EncodeVerdicts(vs)
}

// extended reports whether c has fields that need feature level 3 or higher.
func (c *Resend) extended() bool {
	return c.CatchUp > 0 || c.Step.Stop != "" || len(c.Step.Gaps) > 0 || c.Erasures > 0 || c.Step.levelFour()
}

// levelFour reports whether s has fields that need feature level 4 or higher.
func (s *Step) levelFour() bool {
	return s.Skipped != event.Skipped{} || s.MayRepeat || s.Wait != "" || !s.Recovery.isZero()
}

func (c *Resend) tag() byte {
	if c.extended() {
		return tagResendThree
	}
	return tagResend
}

func appendResend(b []byte, c *Resend) []byte {
	b = codec.AppendString(codec.AppendTime(b, c.At), c.Account)
	s := &c.Step
	b = codec.AppendString(b, s.JobID)
	for _, at := range [...]event.Ref{s.From, s.To} {
		b = codec.AppendString(codec.AppendTime(b, at.AcceptedAt), at.EventID)
	}
	b = codec.AppendCount(codec.AppendCount(b, s.Replayed), s.Left)
	b = codec.AppendBool(codec.AppendBool(b, s.Incomplete), s.Done)
	b = codec.AppendCount(b, len(c.Events))
	for i := range c.Events {
		e := &c.Events[i]
		b = codec.AppendUint(codec.AppendTime(AppendEvent(b, &e.Event), e.AcceptedAt), e.ConfigIndex)
		b = codec.AppendCount(b, len(e.Copies))
		for j := range e.Copies {
			x := &e.Copies[j]
			b = codec.AppendBool(codec.AppendCount(appendTarget(b, &x.Target), x.Attempts), x.Alone)
		}
	}
	if c.extended() {
		b = appendGaps(codec.AppendString(codec.AppendCount(b, int(c.CatchUp)), s.Stop), s.Gaps)
	}
	if c.Erasures > 0 || s.levelFour() {
		b = codec.AppendUint(b, c.Erasures)
	}
	if s.levelFour() {
		b = codec.AppendString(codec.AppendBool(appendCounts(b, skippedCounts(&s.Skipped)), s.MayRepeat), s.Wait)
	}
	if x := &s.Recovery; !x.isZero() || countsLevel(s.Skipped) > model.LevelFour {
		b = appendCounts(appendNames(appendNames(b, x.Dead), x.Failed), recoveredCounts(&x.Elsewhere))
	}
	if countsLevel(s.Skipped) > model.LevelFour {
		b = codec.AppendCount(b, s.Skipped.Deleted)
	}
	if s.Skipped.Filtered > 0 {
		b = codec.AppendCount(b, s.Skipped.Filtered)
	}
	return b
}

func readResend(r *codec.Reader, tag byte) *Resend {
	ref := func() event.Ref { return event.Ref{AcceptedAt: r.Time(), EventID: r.String(maxString)} }
	c := &Resend{At: r.Time(), Account: r.String(maxString), Step: Step{
		JobID: r.String(maxString), From: ref(), To: ref(), Replayed: r.Int(maxNumber), Left: r.Int(maxNumber), Incomplete: r.Bool(), Done: r.Bool(),
	}}
	for n := r.Count(); n > 0 && !r.Failed(); n-- {
		e := ResentEvent{Event: ReadEvent(r), AcceptedAt: r.Time(), ConfigIndex: r.Uint()}
		for n := r.Count(); n > 0 && !r.Failed(); n-- {
			e.Copies = append(e.Copies, Copy{Target: readTarget(r), Attempts: r.Int(maxNumber), Alone: r.Bool()})
		}
		c.Events = append(c.Events, e)
	}
	if tag == tagResendThree {
		c.CatchUp, c.Step.Stop, c.Step.Gaps = time.Duration(r.Int(MaxIdempotencyWindow)), r.String(maxString), readGaps(r)
	}
	if r.More() {
		if c.Erasures = r.Uint(); c.Erasures == 0 && !r.More() {
			r.Fail()
		}
	}
	readStepCounts(r, &c.Step)
	if c.tag() != tag {
		r.Fail()
	}
	return c
}

// readStepCounts reads the optional parts that feature levels 4 to 6 add to a step. It rejects a step whose
// last part is empty.
func readStepCounts(r *codec.Reader, s *Step) {
	if r.More() {
		readCounts(r, skippedCounts(&s.Skipped))
		s.MayRepeat, s.Wait = r.Bool(), r.String(maxString)
		if !s.levelFour() && !r.More() {
			r.Fail()
		}
	}
	x := &s.Recovery
	if r.More() {
		x.Dead, x.Failed = readNames(r, event.MaxReplayRate), readNames(r, event.MaxReplayRate)
		readCounts(r, recoveredCounts(&x.Elsewhere))
		if x.isZero() && !r.More() {
			r.Fail()
		}
	}
	if r.More() {
		if s.Skipped.Deleted = r.Int(maxNumber); s.Skipped.Deleted == 0 && !r.More() {
			r.Fail()
		}
	}
	if r.More() {
		if s.Skipped.Filtered = r.Int(maxNumber); s.Skipped.Filtered == 0 {
			r.Fail()
		}
	}
}
