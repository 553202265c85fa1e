package web

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// Filters is a form with what the address says about names.
func (v *Visit) Filters(names ...string) *Form {
	f := v.BlankForm()
	q := v.Request.URL.Query()
	for _, n := range names {
		if q.Has(n) {
			f.Set(n, q.Get(n))
		}
	}
	return f
}

// BadFilter answers a filter that the API refuses with the page again, and
// gives back every other error.
func (v *Visit) BadFilter(view any, f *Form, err error, fields ...string) (*Answer, error) {
	if model.CodeOf(err) != model.CodeInvalid {
		return nil, err
	}
	return v.Invalid(view, f, err, fields...)
}

// TimeRange reads two fields with times and, where both are empty, the field
// "within" with a length of time up to now. What is shown again has the form
// that the browser's field takes.
func (v *Visit) TimeRange(f *Form, from, to string) (begin, end time.Time) {
	begin, end = TimeField(f, from), TimeField(f, to)
	if !begin.IsZero() || !end.IsZero() {
		return begin, end
	}
	if d, err := time.ParseDuration(f.Text("within")); err == nil && d > 0 {
		begin = v.Now().UTC().Add(-d)
	}
	return begin, end
}

// FieldTime is how a field of the type datetime-local writes a time.
const FieldTime = "2006-01-02T15:04"

// TimeField reads a time in UTC: as a browser's field gives it, or RFC 3339.
func TimeField(f *Form, name string) time.Time {
	s := f.Text(name)
	if s == "" {
		return time.Time{}
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05", FieldTime, "2006-01-02 15:04:05", "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil && t.UTC().Year() > 0 {
			f.Set(name, t.UTC().Format(FieldTime))
			return t.UTC()
		}
	}
	f.AddError(name, "Enter a time in UTC, such as 2026-01-31 12:00.")
	return time.Time{}
}

// WithinOptions are the ranges of time of a list.
var WithinOptions = []Option{
	{"", "Any time"}, {"15m", "Last 15 minutes"}, {"1h", "Last hour"}, {"24h", "Last 24 hours"}, {"168h", "Last 7 days"},
}

// ContainsFold reports whether one of the texts has q in it; case does not count.
func ContainsFold(q string, texts ...string) bool {
	q = strings.ToLower(q)
	return slices.ContainsFunc(texts, func(s string) bool { return strings.Contains(strings.ToLower(s), q) })
}

// ListAddress is the address of a list with one filter.
func ListAddress(path, filter, value string) string {
	return Address(At(path), url.Values{filter: {value}})
}
