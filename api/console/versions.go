package console

import (
	"context"
	"errors"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// fieldVersion is the hidden field with the ETag of the object that a form was opened for.
const fieldVersion = "etag"

// storedValue is a field of a form whose object has another value by now.
type storedValue struct{ Name, Value string }

const changedText = "Someone else changed this after you opened the page. Your edits are still in the form. Save again to overwrite their changes, or cancel to keep them."

// save makes a change of the object that the form was opened for. If somebody else has
// changed that since, the form says what is stored, which fill puts into another one,
// and saving it once more replaces that.
func (v *visit) save(f *form, change func(ctx context.Context) error, fill func(ctx context.Context, now *form) error) error {
	if f.same && v.outage == "" { // without a quorum, what it was compared with may be old
		return nil
	}
	err := v.ifUnchanged(f.Value(fieldVersion), change)
	if model.CodeOf(err) != model.CodeChanged {
		return err
	}
	now, tag := v.blank(), ""
	if err := fill(client.KeepETag(v.ctx(), &tag), now); err != nil {
		return err
	}
	return f.overtaken(now, tag)
}

// errNotSent stands for a form that has its errors already.
var errNotSent = model.Errorf(model.CodeInvalid, "")

// saveIfValid is save unless reading the form has found errors.
func (v *visit) saveIfValid(f *form, change func(ctx context.Context) error, fill func(ctx context.Context, now *form) error) error {
	if f.Failed() {
		return errNotSent
	}
	return v.save(f, change, fill)
}

// ifUnchanged makes a change only while its object has the version of the tag.
func (v *visit) ifUnchanged(tag string, change func(ctx context.Context) error) error {
	err := change(client.IfMatch(v.ctx(), tag))
	if e, ok := errors.AsType[*model.Error](err); ok && slices.ContainsFunc(e.Violations(), func(x model.FieldError) bool { return memberPath(x.Field) == "If-Match" }) {
		return change(v.ctx()) // while nodes of an earlier version are in the cluster
	}
	return err
}

// overtaken notes what somebody else has stored, and its version.
func (f *form) overtaken(now *form, version string) error {
	f.set(fieldVersion, version)
	f.Stored = differing(f, now)
	return model.Errorf(model.CodeChanged, "%s", changedText)
}

// differing are the fields that have another value in now.
func differing(f, now *form) (out []storedValue) {
	plain := func(f *form, name string) string {
		s := strings.TrimSpace(strings.ReplaceAll(strings.Join(f.values[name], "\n"), "\r\n", "\n"))
		if s == "false" { // a box that is not checked has no value
			return ""
		}
		return s
	}
	for _, name := range sortedKeys(now.values) {
		if stored := plain(now, name); stored != plain(f, name) {
			out = append(out, storedValue{name, clip(stored, 200)})
		}
	}
	return out
}

// yaml is how objects are written in the files of belfry apply.
func (v *visit) yaml(o configfile.Objects) string {
	b, err := o.YAML()
	if err != nil {
		v.c.log.Error("cannot write YAML", "error", err)
	}
	return string(b)
}
