package web

import (
	"context"
	"errors"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/fsm/model"
)

// FieldVersion is the hidden field with the ETag of the object that a form was opened for.
const FieldVersion = "etag"

// StoredValue is a field of a form whose object has another value by now.
type StoredValue struct{ Name, Value string }

const ChangedText = "Someone else changed this after you opened the page. Your edits are still in the form. Save again to overwrite their changes, or cancel to keep them."

// Save makes a change of the object that the form was opened for. If somebody else has
// changed that since, the form says what is stored, which fill puts into another one,
// and saving it once more replaces that.
func (v *Visit) Save(f *Form, change func(ctx context.Context) error, fill func(ctx context.Context, now *Form) error) error {
	if f.Unchanged && v.Outage == "" { // without a quorum, what it was compared with may be old
		return nil
	}
	err := v.IfUnchanged(f.Value(FieldVersion), change)
	if model.CodeOf(err) != model.CodeChanged {
		return err
	}
	now, tag := v.BlankForm(), ""
	if err := fill(client.KeepETag(v.Ctx(), &tag), now); err != nil {
		return err
	}
	return f.Overtaken(now, tag)
}

// ErrNotSent stands for a form that has its errors already.
var ErrNotSent = model.Errorf(model.CodeInvalid, "")

// SaveIfValid is save unless reading the form has found errors.
func (v *Visit) SaveIfValid(f *Form, change func(ctx context.Context) error, fill func(ctx context.Context, now *Form) error) error {
	if f.Failed() {
		return ErrNotSent
	}
	return v.Save(f, change, fill)
}

// IfUnchanged makes a change only while its object has the version of the tag.
func (v *Visit) IfUnchanged(tag string, change func(ctx context.Context) error) error {
	err := change(client.IfMatch(v.Ctx(), tag))
	if e, ok := errors.AsType[*model.Error](err); ok && slices.ContainsFunc(e.Violations(), func(x model.FieldError) bool { return MemberPath(x.Field) == "If-Match" }) {
		return change(v.Ctx()) // while nodes of an earlier version are in the cluster
	}
	return err
}

// Overtaken notes what somebody else has stored, and its version.
func (f *Form) Overtaken(now *Form, version string) error {
	f.Set(FieldVersion, version)
	f.Stored = differing(f, now)
	return model.Errorf(model.CodeChanged, "%s", ChangedText)
}

// differing are the fields that have another value in now.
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

// YAML is how objects are written in the files of belfry apply.
func (v *Visit) YAML(o configfile.Objects) string {
	b, err := o.YAML()
	if err != nil {
		v.c.log.Error("cannot write YAML", "error", err)
	}
	return string(b)
}
