package event

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// Batch holds the events of one request body, including the rejected ones.
type Batch struct {
	// Events are in the order of the body. An event that could not be decoded has only ID, Account,
	// Channel and Name, as far as those are readable and valid.
	Events []*Event
	// Faults holds the errors of the rejected events, by their index in Events. The JSON pointers are
	// relative to the event.
	Faults map[int]*Error
}

// Reject records the fault of the event at index i, unless that event already has one.
func (b *Batch) Reject(i int, fault *Error) {
	if b.Faults == nil {
		b.Faults = map[int]*Error{}
	}
	if b.Faults[i] == nil {
		b.Faults[i] = fault
	}
}

// DecodeEach is like Decode, but continues after an invalid event. It fails only if the body as a whole is
// invalid: it is empty, has too many events, or is not JSON, so that the ends of its events cannot be
// found. In NDJSON each line is one event, so they always can.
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
	return Batch{Events: []*Event{placeholder(texts, true, o.Account)}, Faults: map[int]*Error{0: fault}}
}

// item reads one event of a JSON body. For DecodeEach it fails only if the event's end cannot be found.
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
		d.i = start
		if !d.pass() {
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
	d.Events = append(d.Events, placeholder(readIdentifying(raw), d.cloud, d.o.Account))
}

// identifyingMembers are the JSON members that placeholder reads, of a plain event or a CloudEvent.
var identifyingMembers = []string{"eventId", "accountId", "channel", "event", "id", "source", "accountid", "type"}

// readIdentifying returns the values of the identifyingMembers in raw. It stops where raw ceases to be a
// valid JSON object.
func readIdentifying(raw []byte) map[string]string {
	const longest = 6 * MaxURLLength // a source, all escaped
	texts, s := map[string]string{}, scanner{b: raw}
	for more := s.take('{'); more; more = s.take(',') {
		s.space()
		from := s.i
		if s.peek() != '"' || s.text() != scanOK {
			break
		}
		name := raw[from:s.i]
		s.space()
		if !s.take(':') {
			break
		}
		s.space()
		from = s.i
		if !s.pass() {
			break
		}
		for _, known := range identifyingMembers {
			if raw[from] == '"' && max(len(name), s.i-from) <= longest && spells(name, known) {
				texts[known] = unquote(raw[from:s.i])
			}
		}
		s.space()
	}
	return texts
}

// placeholder returns the Event that stands for one that could not be decoded. texts holds its
// identifyingMembers, and account is the default account.
func placeholder(texts map[string]string, cloud bool, account string) *Event {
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

// pass skips a JSON value of any depth. In objects and arrays it checks only the strings, and that the
// brackets are closed.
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
		s.i++
		if depth == 0 {
			return true
		}
	}
	return false
}
