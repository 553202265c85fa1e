package outage

import (
	"encoding/binary"
	"errors"
	"maps"

	"example.com/belfry/dispatch/codec"
)

// Prefix begins the keys of a Ledger's rows. The next byte says what a row holds.
const Prefix = 0xfe

const (
	rowBegan  = 'b'
	rowCounts = 'c'
	rowNotice = 'n'
	rowRun    = 'r'

	maxText   = 64 << 10
	maxNumber = 1 << 30
)

func appendKey(b []byte, k Key) []byte {
	return codec.AppendString(codec.AppendString(b, k.Account), k.ProfileID)
}

func appendSubject(b []byte, s Subject) []byte {
	return codec.AppendUint(appendKey(b, s.Key), s.Created)
}

func readSubject(r *codec.Reader) Subject {
	return Subject{Key{r.String(maxText), r.String(maxText)}, r.Uint()}
}

func appendFailure(b []byte, f Failure) []byte {
	return codec.AppendString(codec.AppendCount(codec.AppendString(b, f.Outcome), f.StatusCode), f.ErrorClass)
}

func readFailure(r *codec.Reader) Failure {
	return Failure{r.String(maxText), r.Int(maxNumber), r.String(maxText)}
}

// Append encodes c for a command.
func (c *Change) Append(b []byte) []byte {
	b = codec.AppendCount(b, len(c.Signs))
	for i := range c.Signs {
		s := &c.Signs[i]
		b = codec.AppendTime(append(appendSubject(b, s.Subject), byte(s.Kind)), s.At)
		b = codec.AppendCount(appendFailure(b, s.Failure), s.Settlement)
	}
	b = codec.AppendCount(b, len(c.Forget))
	for _, s := range c.Forget {
		b = appendSubject(b, s)
	}
	return codec.AppendUint(codec.AppendBool(b, c.Report), c.Told)
}

// ReadChange is the inverse of Append, for a command with so many settlements. It refuses a zero Change.
func ReadChange(r *codec.Reader, settlements int) (c Change) {
	for n := r.Count(); n > 0 && !r.Failed(); n-- {
		s := Sign{Subject: readSubject(r), Kind: Kind(r.Byte()), At: r.Time(), Failure: readFailure(r), Settlement: r.Int(settlements)}
		if c.Signs = append(c.Signs, s); s.Kind >= kinds {
			r.Fail()
		}
	}
	for n := r.Int(MaxStep); n > 0 && !r.Failed(); n-- {
		c.Forget = append(c.Forget, readSubject(r))
	}
	if c.Report, c.Told = r.Bool(), r.Uint(); c.IsZero() {
		r.Fail()
	}
	return c
}

func appendRun(b []byte, r *Run) []byte {
	b = codec.AppendTime(codec.AppendTime(appendSubject(b, r.Subject), r.Since), r.At)
	b = codec.AppendCount(appendFailure(b, r.Failure), r.failures)
	return codec.AppendBool(codec.AppendBool(b, r.confirmed), r.reported)
}

func readRun(r *codec.Reader) Run {
	return Run{
		Subject: readSubject(r), Since: r.Time(), At: r.Time(), Failure: readFailure(r),
		failures: r.Int(minFailures), confirmed: r.Bool(), reported: r.Bool(),
	}
}

func noticeKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{Prefix, rowNotice}, number)
}

// Capture calls put for the rows that have changed since the last call, in no order. A nil value deletes one.
func (l *Ledger) Capture(put func(key, value []byte)) {
	for k := range maps.Keys(l.dirty) {
		var v []byte
		if r := l.runs[k]; r != nil {
			v = appendRun(nil, r)
		}
		put(appendKey([]byte{Prefix, rowRun}, k), v)
	}
	clear(l.dirty)
	if l.dirtyBegan {
		put([]byte{Prefix, rowBegan}, codec.AppendTime(nil, l.began))
		l.dirtyBegan = false
	}
	b := l.Backlog()
	if b.Told == l.storedFirst && b.Last == l.storedLast {
		return
	}
	for n := l.storedFirst; n < min(b.Told, l.storedLast); n++ {
		put(noticeKey(n+1), nil)
	}
	for _, n := range l.Notices(l.storedLast, len(l.notices)) {
		put(noticeKey(n.Number), appendRun(codec.AppendBool(nil, n.Recovered), &n.Run))
	}
	put([]byte{Prefix, rowCounts}, codec.AppendUint(codec.AppendUint(codec.AppendUint(nil, b.Told), b.Last), b.Dropped))
	l.storedFirst, l.storedLast = b.Told, b.Last
}

var errRow = errors.New("a row about failing webhooks is out of place")

// Load adds a row to a new Ledger. Rows must come in the order of their keys, and Loaded after the last.
func (l *Ledger) Load(key, value []byte) error {
	r := codec.NewReader(value)
	switch {
	case len(key) == 2 && key[1] == rowBegan:
		l.began = r.Time()
	case len(key) == 2 && key[1] == rowCounts:
		l.storedFirst, l.storedLast, l.dropped = r.Uint(), r.Uint(), r.Uint()
		l.last = l.storedFirst
	case string(key) == string(noticeKey(l.last+1)):
		l.last++
		l.notices = append(l.notices, Notice{Number: l.last, Recovered: r.Bool(), Run: readRun(r)})
	case len(key) > 2 && key[1] == rowRun:
		run := readRun(r)
		if l.runs[run.Key] = &run; run.confirmed && !run.reported {
			l.waiting[run.Key] = &run
		}
	default:
		return errRow
	}
	return r.Done()
}

// Loaded returns an error if notices were missing among the rows.
func (l *Ledger) Loaded() error {
	if l.last != l.storedLast {
		return errRow
	}
	return nil
}
