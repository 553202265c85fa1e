package web

import (
	"context"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/fsm/model"
)

// FieldVersion is the hidden field with the ETag of the object that a form was opened for.
const FieldVersion = "etag"

// StoredValue is the stored value of a field that differs from the input after a conflict.
type StoredValue struct{ Name, Value string }

// ChangedText is the message for a form whose object someone else has changed in the meantime.
const ChangedText = "Someone else changed this after you opened the page. Your edits are still in the form. Save again to overwrite their changes, or cancel to keep them."

// Save calls change, on condition that the object still has the version that the form was opened for.
// It skips the call if the form is unchanged. On a conflict it calls fill to load the stored object
// into another form, and records the differences in f; saving again then overwrites them.
func (v *Visit) Save(f *Form, change func(ctx context.Context) error, fill func(ctx context.Context, now *Form) error) error {
	if f.Unchanged && v.Outage == "" { // without a quorum, the form may have been compared with stale data
		return nil
	}
	err := change(client.IfMatch(v.Ctx(), f.Value(FieldVersion)))
	if model.CodeOf(err) != model.CodeChanged {
		return err
	}
	now, tag := NewForm(), ""
	if err := fill(client.KeepETag(v.Ctx(), &tag), now); err != nil {
		return err
	}
	return f.Overtaken(now, tag)
}

// ErrNotSent means that a form was not sent to the API because it already has errors.
var ErrNotSent = model.Errorf(model.CodeInvalid, "")

// SaveIfValid is like [Visit.Save], but returns [ErrNotSent] if the form already has errors.
func (v *Visit) SaveIfValid(f *Form, change func(ctx context.Context) error, fill func(ctx context.Context, now *Form) error) error {
	if f.Failed() {
		return ErrNotSent
	}
	return v.Save(f, change, fill)
}

// Overtaken records a conflict: the values of now that differ from the input, and the version that the
// next save may overwrite. It returns the error to show.
func (f *Form) Overtaken(now *Form, version string) error {
	f.Set(FieldVersion, version)
	f.Stored = differing(f, now)
	return model.Errorf(model.CodeChanged, "%s", ChangedText)
}

// differing returns the fields of now whose values differ from those in f.
func differing(f, now *Form) (out []StoredValue) {
	plain := func(f *Form, name string) string {
		s := strings.TrimSpace(strings.ReplaceAll(strings.Join(f.Fields[name], "\n"), "\r\n", "\n"))
		if s == "false" { // a box that is not checked has no value
			return ""
		}
		return s
	}
	for _, name := range SortedKeys(now.Fields) {
		if stored := plain(now, name); stored != plain(f, name) {
			out = append(out, StoredValue{name, format.Clip(stored, 200)})
		}
	}
	return out
}

// YAML returns objects in the file format of belfry apply. An error is logged, not returned.
func (v *Visit) YAML(o configfile.Objects) string {
	b, err := o.YAML()
	if err != nil {
		v.c.log.Error("cannot write YAML", "error", err)
	}
	return string(b)
}
