package event

import "bytes"

// Text returns the text of a message: the payload's "text", or else its "message.text", or else that of
// a part in "content" or "message". It is empty if there is none, and may share memory with the payload.
func (e *Event) Text() (text []byte) {
	var name []byte // the last string
	depth, afterColon, inMessage := 0, false, false
	for s := (scanner{b: e.Payload}); s.i < len(s.b); { // it was validated when it was posted
		switch from := s.i; s.b[from] {
		case '"':
			if !s.checkedText() {
				return text
			}
			quoted := s.b[from:s.i]
			if afterColon && len(quoted) > len(`""`) && (depth == 1 || depth == 2 && inMessage) && spells(name, "text") {
				text = stringIn(quoted)
				if depth == 1 {
					return text
				}
			}
			name = quoted
			continue
		case ':':
			afterColon = true
		case ',':
			afterColon = false
		case '{', '[':
			if depth++; depth == 2 {
				inMessage = afterColon && spells(name, "message")
			}
			afterColon = false
		case '}', ']':
			depth--
		}
		s.i++
	}
	if len(text) == 0 {
		return partText(e.Payload)
	}
	return text
}

// stringIn returns the text of a JSON string, and nothing for any other value.
func stringIn(value []byte) []byte {
	switch {
	case len(value) < len(`""`) || value[0] != '"':
		return nil
	case bytes.IndexByte(value, '\\') >= 0:
		return []byte(unquote(value))
	}
	return value[1 : len(value)-1]
}

// spells reports whether the quoted JSON string decodes to name, which must have only letters.
func spells(quoted []byte, name string) bool {
	if extra := len(quoted) - len(name) - len(`""`); extra <= 0 {
		return extra == 0 && string(quoted[1:len(quoted)-1]) == name
	}
	return (quoted[1] == name[0] || quoted[1] == '\\') && bytes.IndexByte(quoted, '\\') >= 0 && unquote(quoted) == name
}
