package access

import (
	"strconv"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// retentionField is the payload retention in an account's form, in seconds.
const retentionField = "payloadRetentionSeconds"

// retentionWords describes how long payloads are kept.
func retentionWords(seconds *int64) string {
	const hour, day = 60 * 60, 24 * 60 * 60
	switch {
	case seconds == nil:
		return "As long as the event history"
	case *seconds == 0:
		return "Until delivered"
	case *seconds%day == 0:
		return format.Plural(int(*seconds/day), "day", "days")
	case *seconds%hour == 0:
		return format.Plural(int(*seconds/hour), "hour", "hours")
	}
	return format.Plural(int(*seconds), "second", "seconds")
}

// Retention describes how long the account's payloads are kept.
func (a accountView) Retention() string { return retentionWords(a.PayloadRetentionSeconds) }

// Retentions returns the options for the payload retention: the usual values and the form's current
// one.
func (a accountForm) Retentions() []web.Option {
	all := []web.Option{{Value: "", Label: retentionWords(nil)}}
	for _, value := range []string{"0", "3600", "86400", "259200", "604800", "2592000", a.Form.Text(retentionField)} {
		if seconds, err := strconv.ParseInt(value, 10, 64); err == nil && !web.HasOption(all, value) {
			all = append(all, web.Option{Value: value, Label: retentionWords(&seconds)})
		}
	}
	return all
}

// retentionOf reads the payload retention from the form. An empty field gives null.
func retentionOf(f *web.Form) model.Opt[int64] {
	if f.Text(retentionField) == "" {
		return model.Null[int64]()
	}
	seconds, err := strconv.ParseInt(f.Text(retentionField), 10, 64)
	if err != nil {
		seconds = -1 // the API rejects it and states the valid range
	}
	return model.Some(seconds)
}
