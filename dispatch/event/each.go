package event

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// Batch is the events of one body, the rejected ones included.
type Batch struct {
	// Events are in the order of the body. Of one that could not be decoded, they have only what tells it
	// from others, as far as that is readable and valid: ID, Account, Channel and Name.
	Events []*Event
	// Faults says why events are rejected, by their index. Its pointers begin at the event.
	Faults map[int]*Error
}

// Reject records the fault of an event, unless it has one.
func (b *Batch) Reject(i int, fault *Error) {
	if b.Faults == nil {
		b.Faults = map[int]*Error{}
	}
	if b.Faults[i] == nil {
		b.Faults[i] = fault
	}
}

// DecodeEach is Decode that goes on after a bad event. It fails only if the body as a whole is wrong:
// it is empty, has too many events, or is not JSON, so that nobody can tell where its events end. In
// NDJSON the lines tell.
//
// INV event-each-alone: an event is decoded, or has the fault, that Decode finds if it is the only one.
func DecodeEach(body []byte, form Form, o Options) (Batch, error) {
	d := decoder{scanner: scanner{b: body}, o: o, each: true, garbled: !utf8.Valid(body)}
	if err := d.decode(form); err != nil {
		return Batch{}, err
	}
	return d.Batch, nil
}

// DecodeEachBinary is DecodeBinary with the result of DecodeEach.
func DecodeEachBinary(header map[string][]string, body []byte, o Options) Batch {
	es, err := DecodeBinary(header, body, o)
	fault, bad := errors.AsType[*Error](err)
	if !bad {
		return Batch{Events: es}
	}
	texts := map[string]string{}
	for name, values := range header {
		if attribute, ok := strings.CutPrefix(strings.ToLower(name), headerPrefix); ok && len(values) == 1 {
			texts[attribute], _ = headerText(values[0])
		}
	}
	return Batch{Events: []*Event{outline(texts, true, o.Account)}, Faults: map[int]*Error{0: fault}}
}

// item reads an event of a JSON body. For DecodeEach it fails only if the event's end cannot be found.
func (d *decoder) item(at string) *Error {
	d.space()
	start := d.i
	err := d.one(at)
	if err == nil || !d.each || at == "" && d.b[start] != '{' {
		return err
	}
	d.i = start
	switch d.skip(MaxJSONDepth + 1) {
	case scanBad:
		return d.fault(at)
	case scanDeep:
		if d.i = start; !d.pass() {
			return d.fault(at)
		}
	case scanOK:
	}
	d.reject(d.b[start:d.i], at, err)
	return nil
}

// reject adds a bad event to the batch.
func (d *decoder) reject(raw []byte, at string, fault *Error) {
	own := *fault
	own.Pointer = strings.TrimPrefix(own.Pointer, at)
	d.Reject(len(d.Events), &own)
	d.Events = append(d.Events, outline(naming(raw), d.cloud, d.o.Account))
}

// namingMembers are those that outline reads, in either format.
var namingMembers = []string{"eventId", "accountId", "channel", "event", "id", "source", "accountid", "type"}

// naming returns the namingMembers of what may be an object, up to where it stops being one.
func naming(raw []byte) map[string]string {
	const longest = 6 * MaxURLLength // a source, all escaped
	texts, s := map[string]string{}, scanner{b: raw}
	for more := s.take('{'); more; more = s.take(',') {
		s.space()
		from := s.i
		if s.peek() != '"' || s.text() != scanOK {
			break
		}
		name := raw[from:s.i]
		if s.space(); !s.take(':') {
			break
		}
		s.space()
		if from = s.i; !s.pass() {
			break
		}
		for _, known := range namingMembers {
			if raw[from] == '"' && max(len(name), s.i-from) <= longest && spells(name, known) {
				texts[known] = unquote(raw[from:s.i])
			}
		}
		s.space()
	}
	return texts
}

// outline makes what stands for an event that could not be decoded.
func outline(texts map[string]string, cloud bool, account string) *Event {
	id, named, channel, name := texts["eventId"], texts["accountId"], texts["channel"], texts["event"]
	if cloud {
		id, named, channel, name = "", texts["accountid"], "", texts["type"]
		if texts["source"] != "" && texts["id"] != "" {
			id = cloudID(texts["source"], texts["id"])
		}
	}
	valid := func(s string) string {
		if CheckID(s) != "" {
			return ""
		}
		return s
	}
	if named != "" {
		account = valid(named)
	}
	id = valid(id)
	return &Event{ID: id, GivenID: id != "", Account: account, Channel: valid(channel), Name: valid(name)}
}

// pass moves over a value of any depth. Of objects and arrays it checks only the strings, and that
// their brackets are closed.
func (s *scanner) pass() bool {
	if c := s.peek(); c != '{' && c != '[' {
		return s.skip(0) == scanOK
	}
	for depth := 0; s.i < len(s.b); {
		switch s.b[s.i] {
		case '"':
			if s.text() != scanOK {
				return false
			}
			continue
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		if s.i++; depth == 0 {
			return true
		}
	}
	return false
}
