package configfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/belfry/api/client"
)

// taken is a value that came by reference.
//
// INV configfile-references-unprinted: what a command prints of the node's answers has no such
// value, since a URL or a header may be a secret as well.
type taken struct {
	member string // its path, without the places in lists
	label  string // the reference
	value  string
	secret bool // the node never repeats it
}

// within reports whether a member is the one of the value, or a list or object around it.
func (t taken) within(member string) bool {
	return t.member == member || strings.HasPrefix(t.member, member+".")
}

// shown is the value of a member as it may be printed.
func (o object) shown(member, value string) string {
	if i := slices.IndexFunc(o.taken, func(t taken) bool { return t.member == member }); i >= 0 {
		return o.taken[i].label
	}
	return value
}

// ConcealChanges takes what came by reference out of the changes of a plan. Such a member is
// shown as a secret is, because its value before has usually come in the same way.
func (s *Set) ConcealChanges(changes []client.ConfigurationChange) {
	if len(s.taken) == 0 {
		return
	}
	objects := map[[3]string]object{}
	for kind, list := range s.objects {
		for _, o := range list {
			channel, _ := o.wire["channel"].(string)
			id, _ := o.wire[idMember[kind]].(string)
			objects[[3]string{kind, channel, cmp.Or(id, kind)}] = o // the defaults are named as their kind
		}
	}
	for i := range changes {
		c := &changes[i]
		o := objects[[3]string{c.Kind, c.Channel, c.ID}]
		c.Channel, c.ID = o.shown("channel", c.Channel), o.shown(idMember[c.Kind], c.ID)
		for j, m := range c.Members {
			if slices.ContainsFunc(o.taken, func(t taken) bool {
				namesEvents := c.Kind == Channels && strings.HasPrefix(m.Member, "events.")
				return t.within(m.Member) || namesEvents && (t.member == "events" || t.member == "events.name")
			}) {
				c.Members[j] = client.MemberChange{Member: m.Member, Secret: true}
			}
		}
	}
}

// ConcealAnswer puts the references in the place of the texts of a JSON answer that came by them.
func (s *Set) ConcealAnswer(answer []byte) []byte {
	for _, t := range s.taken {
		value, _ := json.Marshal(t.value) // strings
		label, _ := json.Marshal(t.label)
		if !t.secret && t.value != "" {
			answer = bytes.ReplaceAll(answer, value, label)
		}
	}
	return answer
}

var (
	word = regexp.MustCompile(`[\pL\pN_]+`)
	// listPlace is the place of an item in the path of a member.
	listPlace = regexp.MustCompile(`\[\d+\]|\.\d+\b`)
)

// Conceal takes what came by reference out of a message. Where the message is about such a
// member, which field names by path or JSON pointer, it may quote any part of the value.
func (s *Set) Conceal(field, message string) string {
	field = listPlace.ReplaceAllString(strings.ReplaceAll(field, "/", "."), "")
	labels, words := map[string]string{}, map[string]bool{}
	for _, t := range s.taken {
		if t.secret || t.value == "" {
			continue
		}
		labels[t.value] = t.label
		if u, err := url.Parse(t.value); err == nil && u.Hostname() != "" {
			labels[strings.ToLower(u.Hostname())] = "the host of " + t.label
		}
		if strings.HasSuffix("."+field, "."+t.member) {
			for _, w := range word.FindAllString(strings.ToLower(t.value), -1) {
				words[w] = w != "http" && w != "https"
			}
		}
	}
	var values []string
	for v := range labels {
		if strings.Contains(message, v) {
			values = append(values, v)
		}
	}
	slices.SortFunc(values, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	var out strings.Builder
	for rest := message; rest != ""; {
		if i := slices.IndexFunc(values, func(v string) bool { return beginsWith(rest, v) }); i >= 0 {
			out.WriteString(labels[values[i]])
			rest = rest[len(values[i]):]
			continue
		}
		_, n := utf8.DecodeRuneInString(rest)
		if end := strings.IndexFunc(rest+" ", func(r rune) bool { return !inWord(r) }); end > 0 {
			n = end
		}
		if words[strings.ToLower(rest[:n])] {
			out.WriteString("…")
		} else {
			out.WriteString(rest[:n])
		}
		rest = rest[n:]
	}
	return out.String()
}

func inWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) || r == '_' }

// beginsWith reports whether a text begins with a value that does not end within a word.
func beginsWith(text, value string) bool {
	rest, ok := strings.CutPrefix(text, value)
	end, _ := utf8.DecodeLastRuneInString(value)
	next, _ := utf8.DecodeRuneInString(rest)
	return ok && (!inWord(end) || !inWord(next))
}
