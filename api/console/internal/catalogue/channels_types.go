package catalogue

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const (
	// maxIndented is the length up to which a field shows JSON with indentation.
	maxIndented = 4 << 20
	// maxTypeForm bounds the form of an event type. It has room for an example and a schema with
	// CRLF line endings.
	maxTypeForm = 4 * maxIndented
)

// typeForm is the page to create or change an event type.
type typeForm struct {
	Form    *web.Form
	Channel string
	// Name is the name of the type being edited, or empty for a new one.
	Name string
}

func (t typeForm) answer(a *web.Answer) *web.Answer {
	if t.Name != "" {
		a.Titled("Edit %s", t.Name)
	}
	return inChannel(a, t.Channel)
}

func (t typeForm) refused(v *web.Visit, err error) (*web.Answer, error) {
	fields := []string{"name", "description", "example", "schema", "batched", "validate", "archived"}
	for _, name := range fields {
		err = web.MoveErrors(err, "events[0]."+name, name)
	}
	a, err := v.Invalid(t, t.Form, web.MoveErrors(err, "events[0]", "name", "events", "name"), fields...)
	return t.answer(a), err
}

func fillType(f *web.Form, t model.EventType) {
	f.Set("description", t.Description)
	for name, raw := range map[string]json.RawMessage{"example": t.Example, "schema": t.Schema} {
		f.Set(name, web.PrettyJSON(raw))
		if len(f.Value(name)) > maxIndented {
			f.Set(name, string(raw))
		}
	}
	for name, on := range map[string]bool{"batched": t.Batched, "validate": t.Validate, "archived": t.Archived} {
		f.Set(name, strconv.FormatBool(on))
	}
}

// typeOf returns the event type entered in the form, without its name.
func typeOf(f *web.Form) model.EventType {
	return model.EventType{
		Description: f.Verbatim("description"), Example: jsonField(f, "example"), Schema: jsonField(f, "schema"),
		Batched: f.Has("batched", "true"), Validate: f.Has("validate", "true"), Archived: f.Has("archived", "true"),
	}
}

// jsonField returns the JSON in a field, compacted. It returns nil if the field is empty or
// invalid, and adds an error to an invalid field.
func jsonField(f *web.Form, name string) json.RawMessage {
	if f.Text(name) == "" {
		return nil
	}
	var raw json.RawMessage
	typed := []byte(f.Value(name))
	if e, bad := errors.AsType[*json.SyntaxError](json.Unmarshal(typed, &raw)); bad {
		line := 1 + bytes.Count(typed[:min(int(e.Offset), len(typed))], []byte("\n"))
		f.AddError(name, fmt.Sprintf("Enter valid JSON. Line %d: %s.", line, e))
		return nil
	}
	var b bytes.Buffer
	_ = json.Compact(&b, raw) // it is valid
	return b.Bytes()
}

// storedType reads the declared event type named in the URL.
func storedType(ctx context.Context, v *web.Visit) (model.EventType, error) {
	missing := model.Errorf(model.CodeNotFound, "event type not found, or it is built in and cannot be changed")
	if v.Query("event") == "" {
		return model.EventType{}, missing
	}
	c, err := v.API.Catalogue().Channel(ctx, v.Param("channel"), client.Read{}, v.Query("event"))
	if err != nil {
		return model.EventType{}, err
	}
	if len(c.Events) != 1 || c.Events[0].BuiltIn {
		return model.EventType{}, missing
	}
	return c.Events[0].EventType, nil
}

func putType(ctx context.Context, v *web.Visit, t model.EventType) error {
	_, err := v.API.Catalogue().UpdateChannel(ctx, v.Param("channel"), client.ChannelUpdate{Events: []client.EventType{{EventType: t}}})
	return err
}

// showingType returns the URL of the channel's page. If its types fill more than one page, the URL
// searches for the type name.
func showingType(v *web.Visit, name string) string {
	if cat, err := v.Catalogue(); err == nil && len(web.ChannelOf(cat, v.Param("channel")).Events) > web.PageSize {
		return web.Address(web.At("/channels/{}", v.Param("channel")), url.Values{"q": {name}})
	}
	return web.At("/channels/{}", v.Param("channel"))
}

func newType(v *web.Visit) (*web.Answer, error) {
	c, err := channelHead(v.Ctx(), v)
	view := typeForm{Form: web.NewForm(), Channel: c.Name}
	return view.answer(v.Show(view)), err
}

func createType(v *web.Visit) (*web.Answer, error) {
	view := typeForm{Form: v.Form(), Channel: v.Param("channel")}
	t := typeOf(view.Form)
	t.Name = view.Form.Text("name")
	c, err := storedChannel(v)
	switch {
	case err != nil:
	case c.Has(t.Name): // the API would replace it
		err = model.Invalid("name", "an event type with this name already exists")
	case view.Form.Failed():
		err = web.ErrNotSent
	default:
		_, err = v.API.Catalogue().UpdateChannel(v.Ctx(), c.Name, client.ChannelUpdate{Events: []client.EventType{{EventType: t}}, BuiltIn: c.Extension()})
	}
	if err != nil {
		return view.refused(v, err)
	}
	return v.Done(showingType(v, t.Name), "The event type %s was created.", t.Name), nil
}

func editType(v *web.Visit) (*web.Answer, error) {
	tag := ""
	t, err := storedType(client.KeepETag(v.Ctx(), &tag), v)
	if err != nil {
		return nil, err
	}
	view := typeForm{web.NewForm(), v.Param("channel"), t.Name}
	fillType(view.Form, t)
	view.Form.Set(web.FieldVersion, tag)
	return view.answer(v.Show(view)), nil
}

func changeType(v *web.Visit) (*web.Answer, error) {
	view := typeForm{v.Form(), v.Param("channel"), v.Query("event")}
	stored, err := storedType(v.Ctx(), v)
	if err == nil {
		t := web.Edited(view.Form, stored, func(f *web.Form) { fillType(f, stored) }, typeOf)
		err = v.SaveIfValid(view.Form, func(ctx context.Context) error { return putType(ctx, v, t) }, func(ctx context.Context, now *web.Form) error {
			t, err := storedType(ctx, v)
			fillType(now, t)
			return err
		})
	}
	if err != nil {
		return view.refused(v, err)
	}
	return v.Done(showingType(v, view.Name), "The event type %s was saved.", view.Name), nil
}

func askArchiveType(v *web.Visit) (*web.Answer, error) {
	t, err := storedType(v.Ctx(), v)
	return v.Confirm(web.Confirmation{Question: "Archive event type " + t.Name + "?", Effects: archivedEffects, Verb: "Archive event type", Cancel: web.At("/channels/{}", v.Param("channel"))}), err
}

// archiveType archives or restores a type. The API replaces types whole, so it must not have changed since it was read.
func archiveType(v *web.Visit) (*web.Answer, error) {
	tag := ""
	t, err := storedType(client.KeepETag(v.Ctx(), &tag), v)
	if err != nil {
		return nil, err
	}
	t.Archived = !v.Form().Has("archived", "false")
	if err := putType(client.IfMatch(v.Ctx(), tag), v, t); err != nil {
		return nil, err
	}
	if t.Archived {
		return v.Done(showingType(v, t.Name), "The event type %s was archived. It can no longer be published or subscribed to.", t.Name), nil
	}
	return v.Done(showingType(v, t.Name), "The event type %s was restored.", t.Name), nil
}

func typeQuestion(v *web.Visit) (web.Confirmation, error) {
	t, err := storedType(v.Ctx(), v)
	return web.Confirmation{Question: "Delete event type " + t.Name + "?", Name: t.Name, Verb: "Delete event type", Cancel: web.At("/channels/{}", v.Param("channel")), Effects: []string{
		"Events of this type can no longer be published, in any account.",
		"A type that subscriptions name cannot be deleted. You can archive it instead.",
	}}, err
}

func askDeleteType(v *web.Visit) (*web.Answer, error) {
	k, err := typeQuestion(v)
	return v.Confirm(k), err
}

func deleteType(v *web.Visit) (*web.Answer, error) {
	k, err := typeQuestion(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	if _, err := v.API.Catalogue().UpdateChannel(v.Ctx(), v.Param("channel"), client.ChannelUpdate{Remove: []string{k.Name}}); err != nil {
		return refusedInUse(v, k, err, web.Link{Label: "Archive " + k.Name, Href: web.Address(web.At("/channels/{}/archived-type", v.Param("channel")), url.Values{"event": {k.Name}})})
	}
	return v.Done(k.Cancel, "The event type %s was deleted.", k.Name), nil
}
