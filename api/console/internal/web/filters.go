package web

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// Filters returns a form filled with the named query parameters.
func (v *Visit) Filters(names ...string) *Form {
	f := NewForm()
	q := v.Request.URL.Query()
	for _, n := range names {
		if q.Has(n) {
			f.Set(n, q.Get(n))
		}
	}
	return f
}

// Query returns those of the named fields that are not empty, as the query of an address.
func (f *Form) Query(names ...string) url.Values {
	q := url.Values{}
	for _, n := range names {
		if s := f.Text(n); s != "" {
			q.Set(n, s)
		}
	}
	return q
}

// BadFilter shows the page again with the error at its field if the API has rejected a filter as
// invalid. It returns any other error unchanged.
func (v *Visit) BadFilter(view any, f *Form, err error, fields ...string) (*Answer, error) {
	if model.CodeOf(err) != model.CodeInvalid {
		return nil, err
	}
	return v.Invalid(view, f, err, fields...)
}

// TimeRange returns the times in the fields from and to, read with [TimeField]. If both are empty, the
// range begins the duration in the field "within" before now. A zero time means no limit.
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

// TimeLayout is the time layout of a datetime-local field.
const TimeLayout = "2006-01-02T15:04"

// TimeField returns the time in a field, in UTC, and rewrites the field in the layout [TimeLayout]. It
// accepts the formats of browsers and RFC 3339. It returns the zero time for an empty field, and also
// records an error for an invalid one.
func TimeField(f *Form, name string) time.Time {
	s := f.Text(name)
	if s == "" {
		return time.Time{}
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05", TimeLayout, "2006-01-02 15:04:05", "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil && t.UTC().Year() > 0 {
			f.Set(name, t.UTC().Format(TimeLayout))
			return t.UTC()
		}
	}
	f.AddError(name, "Enter a time in UTC, such as 2026-01-31 12:00.")
	return time.Time{}
}

// WithinOptions are the choices of a list's time range filter.
var WithinOptions = []Option{
	{"", "Any time"}, {"15m", "Last 15 minutes"}, {"1h", "Last hour"}, {"24h", "Last 24 hours"}, {"168h", "Last 7 days"},
}

// ContainsFold reports whether any of the texts contains q, ignoring case.
func ContainsFold(q string, texts ...string) bool {
	q = strings.ToLower(q)
	return slices.ContainsFunc(texts, func(s string) bool { return strings.Contains(strings.ToLower(s), q) })
}

// ListAddress returns the address of a list with one filter set.
func ListAddress(path, filter, value string) string {
	return Address(At(path), url.Values{filter: {value}})
}
