package outage

import (
	"encoding/binary"
	"errors"
	"maps"
	"math"
	"strings"
	"time"

	"example.com/belfry/dispatch/codec"
)

// Prefix begins the keys of a Tracker's rows. The next byte says what a row holds.
const Prefix = 0xfe

const (
	rowBegan = 'b'
	rowRun   = 'r'
	// rowDeaths has the newest number of Deaths. With a number after it, it has that notice.
	rowDeaths = 't'
	// These strings have one row type for each audience.
	rowsCounts = "cd"
	rowsNotice = "no"

	// extended marks the Kind of an observation that has the fields of feature level five.
	extended = 0x80
	// hostMark is followed by the Host of a Key, in the place of its ProfileID.
	hostMark = "\x00"
	// The flags of a Change.
	flagReport, flagToAccounts, flagDeaths = 1, 2, 4

	maxText   = 64 << 10
	maxNumber = 1 << 30
)

func appendKey(b []byte, k Key) []byte {
	if k.Host != "" {
		k.ProfileID += hostMark + k.Host
	}
	return codec.AppendString(codec.AppendString(b, k.Account), k.ProfileID)
}

func appendSubject(b []byte, s Subject) []byte {
	return codec.AppendUint(appendKey(b, s.Key), s.Created)
}

func readSubject(r *codec.Reader) Subject {
	k := Key{Account: r.String(maxText)}
	k.ProfileID, k.Host, _ = strings.Cut(r.String(maxText), hostMark)
	return Subject{k, r.Uint()}
}

func appendFailure(b []byte, f Failure) []byte {
	return codec.AppendString(codec.AppendCount(codec.AppendString(b, f.Outcome), f.StatusCode), f.ErrorClass)
}

func readFailure(r *codec.Reader) Failure {
	return Failure{r.String(maxText), r.Int(maxNumber), r.String(maxText)}
}

func appendTicks(b []byte, d time.Duration) []byte { return codec.AppendCount(b, int(d/Tick)) }

func readTicks(r *codec.Reader) time.Duration {
	return time.Duration(r.Int(int(math.MaxInt64/Tick))) * Tick
}

func appendExtension(b []byte, d DeliveryRef, at Reading) []byte {
	b = codec.AppendString(codec.AppendString(b, d.EventID), d.DeliveryID)
	return appendTicks(codec.AppendUint(codec.AppendUint(b, at.Setup), at.Tenure), at.Elapsed)
}

func readExtension(r *codec.Reader) (DeliveryRef, Reading) {
	return DeliveryRef{r.String(maxText), r.String(maxText)}, Reading{r.Uint(), r.Uint(), readTicks(r)}
}

func appendDeath(b []byte, d *Death) []byte {
	b = codec.AppendString(codec.AppendString(b, d.Account), d.ProfileID)
	b = codec.AppendString(codec.AppendString(b, d.Delivery.EventID), d.Delivery.DeliveryID)
	return appendFailure(codec.AppendCount(b, d.Attempts), d.Failure)
}

func readDeath(r *codec.Reader) Death {
	return Death{r.String(maxText), r.String(maxText), DeliveryRef{r.String(maxText), r.String(maxText)}, r.Int(maxNumber), readFailure(r)}
}

func (s *Observation) extended() bool { return s.Delivery != DeliveryRef{} || s.Reading != Reading{} }

func flagIf(set bool, flag byte) byte {
	if set {
		return flag
	}
	return 0
}

// Append encodes c for a command.
func (c *Change) Append(b []byte) []byte {
	b = codec.AppendCount(b, len(c.Signs))
	for i := range c.Signs {
		s := &c.Signs[i]
		b = codec.AppendTime(append(appendSubject(b, s.Subject), byte(s.Kind)|flagIf(s.extended(), extended)), s.At)
		b = codec.AppendCount(appendFailure(b, s.Failure), s.Settlement)
		if s.extended() {
			b = appendExtension(b, s.Delivery, s.Reading)
		}
	}
	b = codec.AppendCount(b, len(c.Forget))
	for _, s := range c.Forget {
		b = appendSubject(b, s)
	}
	b = codec.AppendUint(append(b, flagIf(c.Report, flagReport)|flagIf(c.ToAccounts, flagToAccounts)|flagIf(c.hasDeaths(), flagDeaths)), c.Told)
	if !c.hasDeaths() {
		return b
	}
	b = codec.AppendCount(b, len(c.Deaths))
	for i := range c.Deaths {
		b = codec.AppendCount(appendDeath(b, &c.Deaths[i].Death), c.Deaths[i].Settlement)
	}
	b = codec.AppendCount(b, len(c.DeathsTold))
	for _, told := range c.DeathsTold {
		b = codec.AppendUint(codec.AppendString(b, told.Account), told.Number)
	}
	return b
}

// ReadChange is the inverse of Append, for a command with the given number of settlements. It rejects a zero Change.
func ReadChange(r *codec.Reader, settlements int) (c Change) {
	for n := r.Count(); n > 0 && !r.Failed(); n-- {
		s := Observation{Subject: readSubject(r), Kind: Kind(r.Byte()), At: r.Time(), Failure: readFailure(r), Settlement: r.Int(settlements)}
		if s.Kind&extended != 0 {
			s.Kind &^= extended
			s.Delivery, s.Reading = readExtension(r)
			if !s.extended() {
				r.Fail()
			}
		}
		c.Signs = append(c.Signs, s)
		if s.Kind >= kinds {
			r.Fail()
		}
	}
	for n := r.Int(MaxStep); n > 0 && !r.Failed(); n-- {
		c.Forget = append(c.Forget, readSubject(r))
	}
	flags := r.Byte()
	c.Report, c.ToAccounts, c.Told = flags&flagReport != 0, flags&flagToAccounts != 0, r.Uint()
	if flags&flagDeaths != 0 {
		for n := r.Int(settlements); n > 0 && !r.Failed(); n-- {
			c.Deaths = append(c.Deaths, SettledDeath{readDeath(r), r.Int(settlements - 1)})
		}
		for n := r.Int(MaxStep); n > 0 && !r.Failed(); n-- {
			c.DeathsTold = append(c.DeathsTold, DeathsTold{r.String(maxText), r.Uint()})
		}
	}
	if c.IsZero() || flags&^(flagReport|flagToAccounts) != flagIf(c.hasDeaths(), flagDeaths) {
		r.Fail()
	}
	return c
}

func appendRun(b []byte, r *Run) []byte {
	b = codec.AppendTime(codec.AppendTime(appendSubject(b, r.Subject), r.Since), r.At)
	b = codec.AppendCount(appendFailure(b, r.Failure), r.failures)
	b = codec.AppendBool(codec.AppendBool(b, r.confirmed), r.reported[toPlatform])
	if r.Delivery == (DeliveryRef{}) && r.Last.IsZero() && !r.reported[toAccounts] { // always so below feature level five
		return b
	}
	b = codec.AppendTime(appendExtension(b, r.Delivery, r.reading), r.Last)
	return codec.AppendBool(appendTicks(b, r.counted), r.reported[toAccounts])
}

func readRun(r *codec.Reader) Run {
	run := Run{Subject: readSubject(r), Since: r.Time(), At: r.Time(), Failure: readFailure(r), failures: r.Int(blipFailures + 1), confirmed: r.Bool()}
	run.reported[toPlatform] = r.Bool()
	if r.More() {
		run.Delivery, run.reading = readExtension(r)
		run.Last, run.counted, run.reported[toAccounts] = r.Time(), readTicks(r), r.Bool()
	}
	return run
}

func (q *Queue) noticeKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{Prefix, rowsNotice[q.to]}, number)
}

// Capture calls put for the rows that have changed since the last call, in no order. A nil value deletes one.
func (t *Tracker) Capture(put func(key, value []byte)) {
	for k := range maps.Keys(t.dirty) {
		var v []byte
		if r := t.runs[k]; r != nil {
			v = appendRun(nil, r)
		}
		put(appendKey([]byte{Prefix, rowRun}, k), v)
	}
	clear(t.dirty)
	if t.dirtyBegan {
		put([]byte{Prefix, rowBegan}, codec.AppendTime(nil, t.began))
		t.dirtyBegan = false
	}
	for _, q := range t.queues() {
		q.capture(put)
	}
	t.Deaths.capture(put)
}

func (d *Deaths) capture(put func(key, value []byte)) {
	if len(d.dirty) > 0 {
		put([]byte{Prefix, rowDeaths}, codec.AppendUint(nil, d.last))
	}
	for number, n := range d.dirty {
		var v []byte
		if n != nil {
			v = codec.AppendBool(codec.AppendCount(appendDeath(nil, &n.Death), n.Count), n.reported)
		}
		put(binary.BigEndian.AppendUint64([]byte{Prefix, rowDeaths}, number), v)
	}
	clear(d.dirty)
}

func (q *Queue) capture(put func(key, value []byte)) {
	b := q.Backlog()
	if b.Told == q.storedFirst && b.Last == q.storedLast {
		return
	}
	for n := q.storedFirst; n < min(b.Told, q.storedLast); n++ {
		put(q.noticeKey(n+1), nil)
	}
	for _, n := range q.Notices(q.storedLast, len(q.notices)) {
		put(q.noticeKey(n.Number), appendRun(codec.AppendBool(nil, n.Recovered), &n.Run))
	}
	put([]byte{Prefix, rowsCounts[q.to]}, codec.AppendUint(codec.AppendUint(codec.AppendUint(nil, b.Told), b.Last), b.Dropped))
	q.storedFirst, q.storedLast = b.Told, b.Last
}

var errRow = errors.New("a row about failing webhooks is out of place")

// Load adds a row to a new Tracker. Rows must come in the order of their keys, and Loaded after the last.
func (t *Tracker) Load(key, value []byte) error {
	r := codec.NewReader(value)
	switch {
	case len(key) == 2 && key[1] == rowBegan:
		t.began = r.Time()
	case len(key) == 2 && key[1] == rowDeaths:
		t.Deaths.last = r.Uint()
	case len(key) == 2+8 && key[1] == rowDeaths:
		t.Deaths.add(&DeathNotice{readDeath(r), binary.BigEndian.Uint64(key[2:]), r.Int(math.MaxInt), r.Bool()})
	case t.load(key, r), t.Accounts.load(key, r):
	case len(key) > 2 && key[1] == rowRun:
		run := readRun(r)
		t.runs[run.Key] = &run
		t.index(&run)
	default:
		return errRow
	}
	return r.Done()
}

// load reads a row into q if it has q's counters or its next notice, and reports whether it did.
func (q *Queue) load(key []byte, r *codec.Reader) bool {
	switch {
	case len(key) == 2 && key[1] == rowsCounts[q.to]:
		q.storedFirst, q.storedLast, q.dropped = r.Uint(), r.Uint(), r.Uint()
		q.last = q.storedFirst
	case string(key) == string(q.noticeKey(q.last+1)):
		q.last++
		q.notices = append(q.notices, Notice{Number: q.last, Recovered: r.Bool(), Run: readRun(r)})
	default:
		return false
	}
	return true
}

// Loaded returns an error if notices were missing among the rows.
func (t *Tracker) Loaded() error {
	if t.last != t.storedLast || t.Accounts.last != t.Accounts.storedLast {
		return errRow
	}
	return nil
}
