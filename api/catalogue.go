package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/payloadschema"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

const (
	cataloguePrefix = "/catalogue/1/"
	channelsPath    = cataloguePrefix + "channels"
	channelPath     = channelsPath + "/{channel}"

	// maxChannelBody is the size of a command. A value takes two bytes at least.
	maxChannelBody   = 4 << 20
	maxChannelValues = maxChannelBody / 2
)

// Channels changes the catalogue. Errors are those of ConfigWriter, and CodeConflict while a
// node runs an older version.
type Channels interface {
	// Change declares a channel or changes a part of it.
	Change(ctx context.Context, by model.Actor, c model.ChannelChange) error
	// Delete deletes an own channel, or all that was declared of a built-in one.
	Delete(ctx context.Context, by model.Actor, name string) error
}

// catalogueHandler serves the channels of the catalogue.
type catalogueHandler struct {
	channels Channels
	// sending has the bytes of the responses in flight: any caller can ask for all schemas.
	sending *fairshare.Bytes
}

func (h *catalogueHandler) routes() []route {
	const admin = model.ScopeAdminAccounts
	return slices.Concat([]route{
		{method: http.MethodGet, path: channelsPath, scope: scopeCaller, read: true, handle: h.listChannels},
		{method: http.MethodGet, path: channelPath, scope: scopeCaller, read: true, handle: h.getChannel},
	}, requires(h.channels, "the catalogue cannot be changed on this node", []route{
		{method: http.MethodPut, path: channelPath, scope: admin, maxBody: maxChannelBody, handle: h.putChannel},
		{method: http.MethodPatch, path: channelPath, scope: admin, maxBody: maxChannelBody, handle: h.updateChannel},
		{method: http.MethodDelete, path: channelPath, scope: admin, handle: h.deleteChannel},
	}))
}

// catalogue is the catalogue as this node has it.
func (r *request) catalogue() *model.Catalogue {
	if r.router.o.Catalogue == nil {
		return nil
	}
	return r.router.o.Catalogue()
}

// channelWith finds a channel. If it or one of the events is unknown, this node catches up first,
// because another may have acknowledged it a moment ago.
func (r *request) channelWith(name string, events ...string) (model.Channel, bool) {
	c, ok := r.catalogue().Channel(name)
	missing := !ok || slices.ContainsFunc(events, func(event string) bool {
		_, isPattern := model.EventPrefix(event)
		return !isPattern && !c.Has(event)
	})
	if missing && r.router.o.Catalogue != nil && r.catchUp() == nil {
		return r.catalogue().Channel(name)
	}
	return c, ok
}

// summary reads the parameter that leaves out examples and schemas.
func summary(q *queryReader) bool {
	q.knows(paramConsistency)
	return choice(q, "view", "full", "summary") == "summary"
}

// channelWire is a channel with the events that are wanted; nil: all.
func channelWire(c model.Channel, summary bool, wanted []string) client.Channel {
	d := c.Declared
	out := client.Channel{Name: c.Name, Description: d.Description, Hidden: d.Hidden, Archived: d.Archived, BuiltIn: !c.Own, Events: []client.EventType{}}
	for _, name := range c.Events {
		if wanted != nil && !slices.Contains(wanted, name) {
			continue
		}
		t, declared := c.Type(name)
		if !declared {
			t = model.EventType{Name: name, Batched: model.Batches(c.Name, name)}
		}
		if summary {
			t.Example, t.Schema = nil, nil
		}
		out.Events = append(out.Events, client.EventType{EventType: t, BuiltIn: !declared})
	}
	return out
}

func (h *catalogueHandler) listChannels(r *request) error {
	q := r.strictQuery()
	short := summary(q)
	if err := q.err(); err != nil {
		return err
	}
	var out struct {
		Results     []client.Channel `json:"results"`
		HideBuiltIn bool             `json:"hideBuiltInChannels,omitempty"`
	}
	catalogue := r.catalogue()
	out.HideBuiltIn = catalogue.HidesBuiltIn()
	for _, c := range catalogue.Channels() {
		out.Results = append(out.Results, channelWire(c, short, nil))
	}
	return h.send(r, out.Results, func() error { return r.json(http.StatusOK, out) })
}

// send writes a response with these channels, if the caller's account has room for it.
func (h *catalogueHandler) send(r *request, channels []client.Channel, write func() error) error {
	var size int64
	for _, c := range channels {
		for _, t := range c.Events {
			size += int64(len(t.Name) + len(t.Description) + len(t.Example) + len(t.Schema))
		}
	}
	if !h.sending.Take(r.caller.account, size) {
		return model.Errorf(model.CodeLimit, "too many large responses of the catalogue are in progress: try again, or ask for less with view=summary or event")
	}
	defer h.sending.Give(r.caller.account, size)
	return write()
}

// stored is the channel of the path.
func (h *catalogueHandler) stored(r *request) (model.Channel, error) {
	c, ok := r.catalogue().Channel(r.param("channel"))
	if !ok {
		return c, model.Errorf(model.CodeNotFound, "there is no channel with this name")
	}
	return c, nil
}

func (h *catalogueHandler) getChannel(r *request) error {
	q := r.strictQuery()
	q.knows("event")
	short, events := summary(q), r.textParams("event", model.MaxEventName, &q.v)
	if err := q.err(); err != nil {
		return err
	}
	c, err := h.stored(r)
	if err != nil {
		return err
	}
	out := channelWire(c, short, events)
	return h.send(r, []client.Channel{out}, func() error { return r.object(c, out) })
}

// changed responds to a change, which is made by now and must not be reported as rejected.
func (h *catalogueHandler) changed(r *request, summary bool) error {
	c, err := h.stored(r)
	if err != nil {
		return err
	}
	return r.object(c, channelWire(c, summary, nil))
}

func (h *catalogueHandler) decode(r *request, dst any) error {
	b, err := r.body()
	if err != nil {
		return err
	}
	tree, err := strictjson.ParseDeep(b, maxChannelValues)
	if err == nil {
		_, err = strictjson.Decode(tree, dst, true)
	}
	return err
}

func (h *catalogueHandler) putChannel(r *request) error {
	var in struct {
		Name        string             `json:"name"`
		Description string             `json:"description"`
		Hidden      bool               `json:"hidden"`
		Archived    bool               `json:"archived"`
		Events      []client.EventType `json:"events"`
		BuiltIn     model.Opt[bool]    `json:"builtIn"`
	}
	if err := h.decode(r, &in); err != nil {
		return err
	}
	c := model.ChannelSpec{Name: cmp.Or(in.Name, r.param("channel")), Description: in.Description, Hidden: in.Hidden, Archived: in.Archived}.Change()
	c.BuiltIn = in.BuiltIn
	if err := h.change(r, c, in.Events); err != nil {
		return err
	}
	return h.changed(r, false)
}

// updateChannel answers with the summary, because a large channel is sent in many parts.
func (h *catalogueHandler) updateChannel(r *request) error {
	var in struct {
		Name string `json:"name"`
		client.ChannelUpdate
	}
	if err := h.decode(r, &in); err != nil {
		return err
	}
	c := model.ChannelChange{Name: cmp.Or(in.Name, r.param("channel")), Description: in.Description, Hidden: in.Hidden, Archived: in.Archived, Remove: in.Remove, BuiltIn: in.BuiltIn}
	if err := h.change(r, c, in.Events); err != nil {
		return err
	}
	return h.changed(r, true)
}

func (h *catalogueHandler) change(r *request, c model.ChannelChange, events []client.EventType) error {
	if c.Name != r.param("channel") {
		return model.Invalid("name", "must be the name in the path, or absent: a channel cannot be renamed")
	}
	if err := r.catchUp(); err != nil { // the change is checked against what is declared
		return err
	}
	var v model.Violations
	c = channelChange(r.catalogue(), c, events, &v)
	old, _ := r.catalogue().Channel(c.Name)
	r.warn(advice.Takeover(old, c))
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := editCtx(r, func() (model.Channel, error) { return h.stored(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if err = h.channels.Change(ctx, r.caller.actor, c); model.CodeOf(err) == model.CodeTooLarge {
		return model.Errorf(model.CodeTooLarge, "the change takes more than %d bytes when stored: send the event types in several PATCH requests", maxChannelBody)
	}
	return err
}

func (h *catalogueHandler) deleteChannel(r *request) error {
	ctx, cancel, err := editCtx(r, func() (model.Channel, error) { return h.stored(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := h.channels.Delete(ctx, r.caller.actor, r.param("channel")); err != nil {
		return err
	}
	return r.empty()
}

// channelChange gives c the events of a request and checks it. It drops the events that a
// response has marked as built in.
func channelChange(catalogue *model.Catalogue, c model.ChannelChange, events []client.EventType, v *model.Violations) model.ChannelChange {
	old, _ := catalogue.Channel(c.Name)
	c.Events = nil
	if !given(c.BuiltIn) {
		c.BuiltIn = model.Opt[bool]{}
	}
	places := map[string]string{} // in the request, by the place in c
	for i, e := range events {
		if e.BuiltIn {
			if !old.BuiltIn(e.Name) {
				v.Add(index("events", i)+".builtIn", "must be absent: the channel has no built-in event type with this name")
			}
			c.BuiltIn = old.Extension()
			continue
		}
		e.Example, e.Schema = unlessNull(e.Example), unlessNull(e.Schema)
		places[index("events", len(c.Events))] = index("events", i)
		c.Events = append(c.Events, e.EventType)
	}
	var found model.Violations
	catalogue.CheckChange(c, &found)
	for i, t := range c.Events {
		if t.Validate && found.Empty() {
			checkValidated(t, index("events", i), &found)
		}
	}
	moved := func(s string) string {
		return eventPlace.ReplaceAllStringFunc(s, func(at string) string { return cmp.Or(places[at], at) })
	}
	for _, x := range violations(found) {
		v.Add(moved(x.Field), "%s", moved(x.Message))
	}
	return c
}

var eventPlace = regexp.MustCompile(`^events\[\d+]|events\[\d+]$`)

func unlessNull(raw json.RawMessage) json.RawMessage {
	if string(raw) == "null" {
		return nil
	}
	return raw
}

// checkValidated checks an event type whose schema decides about payloads. Apply cannot, because
// versions of the library may disagree.
func checkValidated(t model.EventType, at string, v *model.Violations) {
	schema, err := payloadschema.Compile(t.Schema)
	if err != nil {
		v.Add(at+".schema", "cannot be used with validate: %s", err)
		return
	}
	if t.Example == nil {
		return
	}
	if err := schema.Check(t.Example); err != nil {
		v.Add(at+".example", "would be rejected as a payload: %s", err)
	}
}
