package subscriptions

import (
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/payloadschema"
	"example.com/belfry/api/internal/rest"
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

// catalogueHandler serves the channels of the catalogue.
type catalogueHandler struct {
	channels rest.Channels
	// sending has the bytes of the responses in flight: any caller can ask for all schemas.
	sending *fairshare.Bytes
}

func (h *catalogueHandler) routes() []rest.Route {
	const admin = model.ScopeAdminAccounts
	return []rest.Route{
		{Method: http.MethodGet, Path: channelsPath, Scope: rest.ScopeCaller, Linearize: true, Handle: h.listChannels},
		{Method: http.MethodGet, Path: channelPath, Scope: rest.ScopeCaller, Linearize: true, Handle: h.getChannel},
		{Method: http.MethodPut, Path: channelPath, Scope: admin, MaxBody: maxChannelBody, Handle: h.putChannel},
		{Method: http.MethodPatch, Path: channelPath, Scope: admin, MaxBody: maxChannelBody, Handle: h.updateChannel},
		{Method: http.MethodDelete, Path: channelPath, Scope: admin, Handle: h.deleteChannel},
	}
}

// summary reads the parameter that leaves out examples and schemas.
func summary(q *rest.QueryReader) bool {
	q.Knows(rest.ParamConsistency)
	return rest.Choice(q, "view", "full", "summary") == "summary"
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

func (h *catalogueHandler) listChannels(r *rest.Request) error {
	q := r.StrictQuery()
	short := summary(q)
	if err := q.Err(); err != nil {
		return err
	}
	var out struct {
		Results     []client.Channel `json:"results"`
		HideBuiltIn bool             `json:"hideBuiltInChannels,omitempty"`
	}
	catalogue := r.ShownCatalogue()
	out.HideBuiltIn = catalogue.HidesBuiltIn()
	for _, c := range catalogue.Channels() {
		out.Results = append(out.Results, channelWire(c, short, nil))
	}
	return h.send(r, out.Results, func() error { return r.JSON(http.StatusOK, out) })
}

// send writes a response with these channels, if the caller's account has room for it.
func (h *catalogueHandler) send(r *rest.Request, channels []client.Channel, write func() error) error {
	var size int64
	for _, c := range channels {
		for _, t := range c.Events {
			size += int64(len(t.Name) + len(t.Description) + len(t.Example) + len(t.Schema))
		}
	}
	if !h.sending.Take(r.Caller.Account, size) {
		return model.Errorf(model.CodeLimit, "too many large responses of the catalogue are in progress: try again, or ask for less with view=summary or event")
	}
	defer h.sending.Give(r.Caller.Account, size)
	return write()
}

// stored is the channel of the path.
func (h *catalogueHandler) stored(r *rest.Request) (model.Channel, error) {
	c, ok := r.ShownCatalogue().Channel(r.Param("channel"))
	if !ok {
		return c, model.Errorf(model.CodeNotFound, "there is no channel with this name")
	}
	return c, nil
}

func (h *catalogueHandler) getChannel(r *rest.Request) error {
	q := r.StrictQuery()
	q.Knows("event")
	short, events := summary(q), r.TextParams("event", model.MaxEventName, &q.Violations)
	if err := q.Err(); err != nil {
		return err
	}
	c, err := h.stored(r)
	if err != nil {
		return err
	}
	out := channelWire(c, short, events)
	return h.send(r, []client.Channel{out}, func() error { return r.Object(c, out) })
}

// changed responds to a change, which is made by now and must not be reported as rejected.
func (h *catalogueHandler) changed(r *rest.Request, summary bool) error {
	c, err := h.stored(r)
	if err != nil {
		return err
	}
	return r.Object(c, channelWire(c, summary, nil))
}

func (h *catalogueHandler) putChannel(r *rest.Request) error {
	var in struct {
		Name        string             `json:"name"`
		Description string             `json:"description"`
		Hidden      bool               `json:"hidden"`
		Archived    bool               `json:"archived"`
		Events      []client.EventType `json:"events"`
		BuiltIn     model.Opt[bool]    `json:"builtIn"`
	}
	if err := decodeLarge(r, maxChannelValues, &in); err != nil {
		return err
	}
	c := model.ChannelSpec{Name: cmp.Or(in.Name, r.Param("channel")), Description: in.Description, Hidden: in.Hidden, Archived: in.Archived}.Change()
	c.BuiltIn = in.BuiltIn
	if err := h.change(r, c, in.Events); err != nil {
		return err
	}
	return h.changed(r, false)
}

// updateChannel answers with the summary, because a large channel is sent in many parts.
func (h *catalogueHandler) updateChannel(r *rest.Request) error {
	var in struct {
		Name string `json:"name"`
		client.ChannelUpdate
	}
	if err := decodeLarge(r, maxChannelValues, &in); err != nil {
		return err
	}
	c := model.ChannelChange{Name: cmp.Or(in.Name, r.Param("channel")), Description: in.Description, Hidden: in.Hidden, Archived: in.Archived, Remove: in.Remove, BuiltIn: in.BuiltIn}
	if err := h.change(r, c, in.Events); err != nil {
		return err
	}
	return h.changed(r, true)
}

func (h *catalogueHandler) change(r *rest.Request, c model.ChannelChange, events []client.EventType) error {
	if c.Name != r.Param("channel") {
		return model.Invalid("name", "must be the name in the path, or absent: a channel cannot be renamed")
	}
	if err := r.CatchUp(); err != nil { // the change is checked against what is declared
		return err
	}
	var v model.Violations
	c = channelChange(r.Catalogue(), c, events, &v)
	old, _ := r.Catalogue().Channel(c.Name)
	r.Warn(advice.Takeover(old, c))
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Channel, error) { return h.stored(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if err = h.channels.Change(ctx, r.Caller.Actor, c); model.CodeOf(err) == model.CodeTooLarge {
		return model.Errorf(model.CodeTooLarge, "the change takes more than %d bytes when stored: send the event types in several PATCH requests", maxChannelBody)
	}
	return err
}

func (h *catalogueHandler) deleteChannel(r *rest.Request) error {
	ctx, cancel, err := rest.EditContext(r, func() (model.Channel, error) { return h.stored(r) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := h.channels.Delete(ctx, r.Caller.Actor, r.Param("channel")); err != nil {
		return err
	}
	return r.NoContent()
}

// channelChange gives c the events of a request and checks it. It drops the events that a
// response has marked as built in.
func channelChange(catalogue *model.Catalogue, c model.ChannelChange, events []client.EventType, v *model.Violations) model.ChannelChange {
	old, _ := catalogue.Channel(c.Name)
	c.Events = nil
	if !rest.Given(c.BuiltIn) {
		c.BuiltIn = model.Opt[bool]{}
	}
	places := map[string]string{} // in the request, by the place in c
	for i, e := range events {
		if e.BuiltIn {
			if !old.BuiltIn(e.Name) {
				v.Add(rest.ItemPath("events", i)+".builtIn", "must be absent: the channel has no built-in event type with this name")
			}
			c.BuiltIn = old.Extension()
			continue
		}
		e.Example, e.Schema = unlessNull(e.Example), unlessNull(e.Schema)
		places[rest.ItemPath("events", len(c.Events))] = rest.ItemPath("events", i)
		c.Events = append(c.Events, e.EventType)
	}
	var found model.Violations
	catalogue.CheckChange(c, &found)
	for i, t := range c.Events {
		if t.Validate && found.Empty() {
			checkValidated(t, rest.ItemPath("events", i), &found)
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
