package event

import "bytes"

// Text returns the text of a message: the payload's "text", or else its "message.text". It is empty
// if neither is a string.
func (e *Event) Text() string {
	s := scanner{b: e.Payload}
	return s.messageText(true)
}

// messageText reads an object up to its "text". At the top it also looks into "message".
func (s *scanner) messageText(top bool) (nested string) {
	for next := byte('{'); ; next = ',' {
		if s.space(); !s.take(next) {
			return nested
		}
		name := s.value()
		if s.space(); len(name) == 0 || name[0] != '"' || !s.take(':') {
			return nested
		}
		switch value := s.value(); {
		case len(value) <= len(`""`):
		case value[0] == '"' && spells(name, "text"):
			return unquote(value)
		case value[0] == '{' && top && spells(name, "message"):
			inner := scanner{b: value}
			nested = inner.messageText(false)
		}
	}
}

// value moves over the next value and returns it, or nil if it is not valid.
func (s *scanner) value() []byte {
	s.space()
	from := s.i
	if s.skip(MaxJSONDepth) != scanOK {
		return nil
	}
	return s.b[from:s.i]
}

// spells reports whether a JSON string is name, which has only letters.
func spells(quoted []byte, name string) bool {
	if len(quoted) == len(name)+len(`""`) {
		return string(quoted[1:len(quoted)-1]) == name
	}
	return bytes.IndexByte(quoted, '\\') >= 0 && unquote(quoted) == name
}
