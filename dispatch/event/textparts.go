package event

import (
	"bytes"
	"iter"
)

// partText returns the text of a message that is a list of parts: "content" in the format of Infobip's
// Messages API, and "message" in that of an MMS. A part of plain text is preferred to a caption or a subject.
func partText(payload []byte) (other []byte) {
	for list, parts := range children(payload, '{') {
		inContent := spells(list, "content")
		if !inContent && !spells(list, "message") {
			continue
		}
		for _, part := range children(parts, '[') {
			text, plain := readPart(part)
			if len(text) > 0 && plain {
				return text
			}
			if len(other) == 0 && inContent {
				other = text
			}
		}
	}
	return other
}

// readPart returns the text of a part, and whether its type is plain text.
func readPart(part []byte) (text []byte, plain bool) {
	for name, value := range children(part, '{') {
		switch {
		case spells(name, "text"), spells(name, "value") && len(text) == 0:
			text = stringIn(value)
		case spells(name, "type"), spells(name, "contentType"):
			kind := stringIn(value)
			plain = plain || string(kind) == "TEXT" || bytes.HasPrefix(kind, []byte("text/plain"))
		}
	}
	return text, plain
}

// children yields the quoted names and the values of a JSON object, or the items of an array. It
// yields nothing unless the value begins with the bracket.
func children(value []byte, bracket byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		s := scanner{b: bytes.TrimSpace(value)}
		var name []byte
		for depth, from := 0, 1; s.i < len(s.b) && s.b[0] == bracket; {
			c := s.b[s.i]
			switch c {
			case '"':
				if !s.checkedText() {
					return
				}
				continue
			case '{', '[':
				depth++
			case '}', ']':
				depth--
			}
			if depth == 0 || depth == 1 && (c == ':' || c == ',') {
				token := bytes.TrimSpace(s.b[from:s.i])
				from = s.i + 1
				if c == ':' {
					name = token
				} else if !yield(name, token) {
					return
				}
			}
			s.i++
		}
	}
}
