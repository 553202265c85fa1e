package event

// MainAccount returns the account that events with more than half of the bytes of a body name, or ""
// if there is none. It only follows the JSON, which is far cheaper than Decode, and ends at a fault.
func MainAccount(body []byte, form Form) string {
	member := "accountId"
	if form == FormCloudEvent || form == FormCloudBatch {
		member = "accountid"
	}
	sizes := map[string]int{}
	s := scanner{b: body}
	s.space()
	s.take('[')
	for range MaxBatchEvents {
		start := s.i
		account, ok := s.textMember(member)
		if !ok {
			break
		}
		s.space()
		s.take(',')
		if sizes[account] += s.i - start; sizes[account] > len(body)/2 {
			return account
		}
	}
	return ""
}

// textMember moves over an object, and returns the string that it has under a name, if any.
func (s *scanner) textMember(name string) (text string, ok bool) {
	s.space()
	if !s.take('{') {
		return "", false
	}
	for s.space(); !s.take('}'); s.space() {
		from := s.i
		if s.peek() != '"' || s.text() != scanOK {
			return "", false
		}
		wanted := string(s.b[from+1:s.i-1]) == name
		s.space()
		s.take(':')
		s.space()
		from = s.i
		if s.skip(MaxJSONDepth) != scanOK {
			return "", false
		}
		if wanted && s.b[from] == '"' {
			text = unquote(s.b[from:s.i])
		}
		s.space()
		s.take(',')
	}
	return text, true
}
