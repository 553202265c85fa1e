package web

import (
	"sort"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// ProposalScreen returns the screen that tells js/proposals.js which IDs the form at path would get if
// it were saved now.
func ProposalScreen(path string, scope model.Scope, propose func(*Visit, *Form)) Screen {
	return Screen{Path: path + "/ids", Scope: scope, Anytime: true, MaxBody: MaxEventsForm, Post: func(v *Visit) (*Answer, error) {
		f, ids := v.Form(), map[string]string{}
		propose(v, f)
		for _, name := range f.proposed {
			ids[name] = f.Value(name)
		}
		return v.JSON(ids), nil
	}}
}

const (
	// slugMost is the maximum length of a proposed ID without its number.
	slugMost = 40
	// numberMost limits the search for a free ID. Beyond it, the API reports that the ID is taken.
	numberMost = 1 << 20
)

// Propose fills an empty field with an unused ID: base, or else base-2, base-3 and so on. An ID counts
// as used if read returns no error for it.
func Propose(f *Form, name, base string, read func(id string, r client.Read) (any, error)) {
	if f.Text(name) != "" {
		return
	}
	id := func(n int) string {
		if n == 1 {
			return base
		}
		return base + "-" + strconv.Itoa(n)
	}
	free := func(n int) bool {
		_, err := read(id(n), client.Read{Stale: true})
		return err != nil // saving reports any error other than "not found"
	}
	// Doubling and then halving takes 20 reads among a thousand namesakes.
	from, to := 1, 1
	for to < numberMost && !free(to) {
		from, to = to+1, 2*to
	}
	f.Set(name, id(from+sort.Search(to-from, func(i int) bool { return free(from + i) })))
	f.proposed = append(f.proposed, name)
}

// spelled transliterates the Latin letters that are not a plain letter with an accent.
var spelled = strings.NewReplacer("ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d", "ı", "i")

// Slug returns an ID derived from text, or "" if text has no Latin letter.
func Slug(text string) string {
	plain := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, spelled.Replace(strings.ToLower(norm.NFKD.String(text))))
	s := notID.ReplaceAllString(plain, "-")
	if !strings.ContainsFunc(s, unicode.IsLetter) {
		return ""
	}
	return strings.Trim(s[:min(len(s), slugMost)], "-")
}
