package rest

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// MaxSearch is how many rows one answer of a search holds; DefaultSearch is
// how many without a limit parameter.
const (
	MaxSearch     = 200
	DefaultSearch = 50
)

// QueryReader reads the query of a route that knows all of its parameters: Err
// refuses the others, so that a filter with a typo does not select everything.
type QueryReader struct {
	Request    *Request
	Violations model.Violations
	known      map[string]bool
}

// StrictQuery begins to read a query in which unknown parameters are an error.
func (r *Request) StrictQuery() *QueryReader {
	return &QueryReader{Request: r, known: map[string]bool{ParamAccount: true}} // resolveAccount has read it
}

// One gives a parameter that may come once.
func (p *QueryReader) One(name string) (value string, given bool) {
	p.known[name] = true
	return p.Request.once(name, &p.Violations)
}

// Text gives a parameter that must have a value when it is there.
func (p *QueryReader) Text(name string) string {
	p.Knows(name)
	return p.Request.Filter(name, func(s string) string { return model.CheckText(s, 1, event.MaxFieldLength) }, &p.Violations)
}

// Term reads the text that events are searched for; empty if it is blank. The text may have line breaks, as
// values do. It keeps its white space, because older history is indexed with it.
func (p *QueryReader) Term(name string) string {
	p.Knows(name)
	typed := p.Request.Filter(name, func(s string) string { return model.CheckText(lineBreaks.Replace(s), 1, MaxSearchText) }, &p.Violations)
	if strings.TrimSpace(typed) == "" {
		return ""
	}
	return typed
}

// lineBreaks makes spaces of the control characters that are white space.
var lineBreaks = strings.NewReplacer("\t", " ", "\n", " ", "\v", " ", "\f", " ", "\r", " ", "\u0085", " ")

// Time gives an instant; zero when it is not there.
func (p *QueryReader) Time(name string) time.Time {
	p.Knows(name)
	return p.Request.TimeFilter(name, &p.Violations)
}

// instant reads a time, or says what is wrong with it.
func instant(s string) (t time.Time, wrong string) {
	t, err := time.Parse(time.RFC3339Nano, s)
	if err != nil && strings.Contains(s, " ") {
		return time.Time{}, "must be a time such as 2026-01-31T12:00:00Z (RFC 3339); write + as %2B in a URL, where it stands for a space"
	}
	if err != nil || t.UTC().Year() < 1 || t.UTC().Year() > 9999 {
		return time.Time{}, "must be a time such as 2026-01-31T12:00:00Z (RFC 3339)"
	}
	return t.UTC(), ""
}

// Limit gives the number of rows that the caller wants at most.
func (p *QueryReader) Limit() int {
	p.known["limit"] = true
	return p.Request.IntParam("limit", DefaultSearch, 1, MaxSearch, &p.Violations)
}

// Choice gives a parameter that must be one of the allowed names.
func Choice[T ~string](p *QueryReader, name string, allowed ...T) T {
	s, ok := p.One(name)
	if !ok {
		return ""
	}
	return OneOf(&p.Violations, name, s, allowed...)
}

// Knows names parameters that are read in another way.
func (p *QueryReader) Knows(names ...string) {
	for _, name := range names {
		p.known[name] = true
	}
}

// Err says what is wrong with the query as a whole.
func (p *QueryReader) Err() error {
	for _, name := range slices.Sorted(maps.Keys(p.Request.Query)) {
		if !p.known[name] {
			p.Violations.Add(strictjson.SafeName(name), "is not a known parameter")
		}
	}
	return p.Violations.Err()
}

// Filter reads a filter that may come once. check says what is wrong with it,
// or "". It gives "" for one that is not there or wrong.
func (r *Request) Filter(name string, check func(string) string, v *model.Violations) string {
	s, given := r.once(name, v)
	if !given {
		return ""
	}
	if msg := check(s); msg != "" {
		v.Add(name, "%s", msg)
		return ""
	}
	return s
}

// once reads a parameter that must not be repeated.
func (r *Request) once(name string, v *model.Violations) (value string, given bool) {
	vs := r.Query[name]
	if len(vs) > 1 {
		v.Add(name, "must appear only once")
	}
	if len(vs) != 1 {
		return "", false
	}
	return vs[0], true
}

// MaxSearchText is the length of what a list is searched for, in characters.
const MaxSearchText = 255

// SearchText reads what a list is searched for; an empty text finds everything, so
// that a form can send it.
func (r *Request) SearchText(v *model.Violations) string {
	return Trimmed(r.Filter("search", func(s string) string { return model.CheckText(s, 0, MaxSearchText) }, v))
}

// TimeFilter reads an instant; zero when it is not there.
func (r *Request) TimeFilter(name string, v *model.Violations) time.Time {
	var t time.Time
	r.Filter(name, func(s string) (wrong string) {
		t, wrong = instant(s)
		return wrong
	}, v)
	return t
}

// IDFilter reads an id that the rows of a list refer to. INV api-ids-checked: storage is
// not asked for one that cannot exist.
func (r *Request) IDFilter(name string, v *model.Violations) string {
	return r.Filter(name, model.CheckID, v)
}

// CheckRange refuses a range of time that holds nothing.
func CheckRange(from, to time.Time, at string, v *model.Violations) {
	if !from.IsZero() && !to.IsZero() && !from.Before(to) {
		v.Add(at+"to", "must be after from")
	}
}

// Window gives a length of time, as a Go duration or in seconds.
func (p *QueryReader) Window(name string, def, lo, hi time.Duration) time.Duration {
	s, ok := p.One(name)
	if !ok {
		return def
	}
	const day = 24 * time.Hour
	d, err := time.ParseDuration(s)
	if n, e := strconv.Atoi(s); e == nil && n > 0 && n <= int(hi/time.Second) {
		d, err = time.Duration(n)*time.Second, nil
	}
	if n, e := strconv.Atoi(strings.TrimSuffix(s, "d")); e == nil && strings.HasSuffix(s, "d") && n > 0 && n <= int(hi/day) {
		d, err = time.Duration(n)*day, nil
	}
	if err != nil || d < lo || d > hi {
		p.Violations.Add(name, "must be a duration between %dm and %dd, such as 5m, 24h, 7d or 300", lo/time.Minute, hi/day)
		return def
	}
	return d
}

// AccountOrAll ends the reading of a query that may have allAccounts. It returns the
// caller's account, or event.AnyAccount.
func (p *QueryReader) AccountOrAll() (string, error) {
	all := Choice(p, "allAccounts", "true", "false") == "true"
	if all && p.Request.Query.Has(ParamAccount) {
		p.Violations.Add("allAccounts", "cannot be combined with accountId")
	}
	switch err := p.Err(); {
	case err != nil || !all:
		return p.Request.Caller.Account, err
	case !p.Request.ReachesAllAccounts(): // INV api-other-accounts-events
		return "", model.Errorf(model.CodeForbidden, "the scope %s is required to see all accounts", model.ScopeAdminEvents)
	}
	return event.AnyAccount, nil
}
