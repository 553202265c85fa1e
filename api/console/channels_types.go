package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	// maxIndented is the length up to which a field shows JSON with indentation.
	maxIndented = 4 << 20
	// maxTypeForm bounds the form of an event type: an example and a schema, with a browser's line ends.
	maxTypeForm = 4 * maxIndented
)

// typeForm is the page to create or change an event type.
type typeForm struct {
	Form    *form
	Channel string
	// Name is that of the type which is edited.
	Name string
}

func (t typeForm) answer(a *answer) *answer {
	if t.Name != "" {
		a.titled("Edit %s", t.Name)
	}
	return inChannel(a, t.Channel)
}

func (t typeForm) refused(v *visit, err error) (*answer, error) {
	fields := []string{"name", "description", "example", "schema", "batched", "validate", "archived"}
	for _, name := range fields {
		err = moved(err, "events[0]."+name, name)
	}
	a, err := v.invalid(t, t.Form, moved(err, "events[0]", "name", "events", "name"), fields...)
	if err != nil {
		return nil, err
	}
	return t.answer(a), nil
}

func fillType(f *form, t model.EventType) {
	f.set("description", t.Description)
	for name, raw := range map[string]json.RawMessage{"example": t.Example, "schema": t.Schema} {
		if f.set(name, prettyJSON(raw)); len(f.Value(name)) > maxIndented {
			f.set(name, string(raw))
		}
	}
	for name, on := range map[string]bool{"batched": t.Batched, "validate": t.Validate, "archived": t.Archived} {
		f.set(name, strconv.FormatBool(on))
	}
}

// typeOf is what was typed, but for the name.
func typeOf(f *form) model.EventType {
	return model.EventType{
		Description: f.verbatim("description"), Example: f.json("example"), Schema: f.json("schema"),
		Batched: f.Has("batched", "true"), Validate: f.Has("validate", "true"), Archived: f.Has("archived", "true"),
	}
}

// json is the JSON of a field without its indentation; nil: the field is empty.
func (f *form) json(name string) json.RawMessage {
	if f.Text(name) == "" {
		return nil
	}
	var raw json.RawMessage
	typed := []byte(f.Value(name))
	if e, bad := errors.AsType[*json.SyntaxError](json.Unmarshal(typed, &raw)); bad {
		line := 1 + bytes.Count(typed[:min(int(e.Offset), len(typed))], []byte("\n"))
		f.bad(name, fmt.Sprintf("Enter valid JSON. Line %d: %s.", line, e))
		return nil
	}
	var b bytes.Buffer
	_ = json.Compact(&b, raw) // it is valid
	return b.Bytes()
}

// storedType reads the declared event type of the address.
func storedType(ctx context.Context, v *visit) (model.EventType, error) {
	missing := model.Errorf(model.CodeNotFound, "event type not found, or it is built in and cannot be changed")
	if v.query("event") == "" {
		return model.EventType{}, missing
	}
	c, err := v.api.Catalogue().Channel(ctx, v.param("channel"), client.Read{}, v.query("event"))
	if err != nil {
		return model.EventType{}, err
	}
	if len(c.Events) != 1 || c.Events[0].BuiltIn {
		return model.EventType{}, missing
	}
	return c.Events[0].EventType, nil
}

func putType(ctx context.Context, v *visit, t model.EventType) error {
	_, err := v.api.Catalogue().UpdateChannel(ctx, v.param("channel"), client.ChannelUpdate{Events: []client.EventType{{EventType: t}}})
	return err
}

// showingType is the page of the channel, with a search for the type if it has more than one page.
func showingType(v *visit, name string) string {
	if cat, err := v.catalogue(); err == nil && len(channelOf(cat, v.param("channel")).Events) > pageSize {
		return address(at("/channels/{}", v.param("channel")), url.Values{"q": {name}})
	}
	return at("/channels/{}", v.param("channel"))
}

func newType(v *visit) (*answer, error) {
	c, err := channelHead(v.ctx(), v)
	view := typeForm{Form: v.blank(), Channel: c.Name}
	return view.answer(v.show(view)), err
}

func createType(v *visit) (*answer, error) {
	view := typeForm{Form: v.form(), Channel: v.param("channel")}
	t := typeOf(view.Form)
	t.Name = view.Form.Text("name")
	c, err := storedChannel(v)
	switch {
	case err != nil:
	case c.Has(t.Name): // the API would replace it
		err = model.Invalid("name", "an event type with this name already exists")
	case view.Form.Failed():
		err = errNotSent
	default:
		_, err = v.api.Catalogue().UpdateChannel(v.ctx(), c.Name, client.ChannelUpdate{Events: []client.EventType{{EventType: t}}, BuiltIn: c.Extension()})
	}
	if err != nil {
		return view.refused(v, err)
	}
	return v.done(showingType(v, t.Name), "The event type %s was created.", t.Name), nil
}

func editType(v *visit) (*answer, error) {
	tag := ""
	t, err := storedType(client.KeepETag(v.ctx(), &tag), v)
	if err != nil {
		return nil, err
	}
	view := typeForm{v.blank(), v.param("channel"), t.Name}
	fillType(view.Form, t)
	view.Form.set(fieldVersion, tag)
	return view.answer(v.show(view)), nil
}

func changeType(v *visit) (*answer, error) {
	view := typeForm{v.form(), v.param("channel"), v.query("event")}
	stored, err := storedType(v.ctx(), v)
	if err == nil {
		t := edited(view.Form, stored, func(f *form) { fillType(f, stored) }, typeOf)
		err = v.saveIfValid(view.Form, func(ctx context.Context) error { return putType(ctx, v, t) }, func(ctx context.Context, now *form) error {
			t, err := storedType(ctx, v)
			fillType(now, t)
			return err
		})
	}
	if err != nil {
		return view.refused(v, err)
	}
	return v.done(showingType(v, view.Name), "The event type %s was saved.", view.Name), nil
}

func askArchiveType(v *visit) (*answer, error) {
	t, err := storedType(v.ctx(), v)
	return v.confirm(confirmation{Question: "Archive event type " + t.Name + "?", Effects: archivedEffects, Verb: "Archive event type", Cancel: at("/channels/{}", v.param("channel"))}), err
}

// archiveType archives or restores a type. The API replaces types whole, so it must not have changed since it was read.
func archiveType(v *visit) (*answer, error) {
	tag := ""
	t, err := storedType(client.KeepETag(v.ctx(), &tag), v)
	if err != nil {
		return nil, err
	}
	t.Archived = !v.form().Has("archived", "false")
	if err := v.ifUnchanged(tag, func(ctx context.Context) error { return putType(ctx, v, t) }); err != nil {
		return nil, err
	}
	if t.Archived {
		return v.done(showingType(v, t.Name), "The event type %s was archived. It can no longer be published or subscribed to.", t.Name), nil
	}
	return v.done(showingType(v, t.Name), "The event type %s was restored.", t.Name), nil
}

func typeQuestion(v *visit) (confirmation, error) {
	t, err := storedType(v.ctx(), v)
	return confirmation{Question: "Delete event type " + t.Name + "?", Name: t.Name, Verb: "Delete event type", Cancel: at("/channels/{}", v.param("channel")), Effects: []string{
		"Events of this type can no longer be published, in any account.",
		"A type that subscriptions name cannot be deleted. You can archive it instead.",
	}}, err
}

func askDeleteType(v *visit) (*answer, error) {
	k, err := typeQuestion(v)
	return v.confirm(k), err
}

func deleteType(v *visit) (*answer, error) {
	k, err := typeQuestion(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.confirmed(k); !yes {
		return again, nil
	}
	if _, err := v.api.Catalogue().UpdateChannel(v.ctx(), v.param("channel"), client.ChannelUpdate{Remove: []string{k.Name}}); err != nil {
		return refusedInUse(v, k, err, link{"Archive " + k.Name, address(at("/channels/{}/archived-type", v.param("channel")), url.Values{"event": {k.Name}})})
	}
	return v.done(k.Cancel, "The event type %s was deleted.", k.Name), nil
}
