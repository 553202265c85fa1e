package catalogue

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// channelScreens returns the screens that manage the catalogue. Names of event types go into the
// query, because they can contain slashes.
func channelScreens() []web.Screen {
	const admin, one = model.ScopeAdminAccounts, "/channels/{channel}"
	all := []web.Screen{
		{Path: "/channels", File: "channels.html", Title: "Channels", Get: listChannels},
		{Path: "/new-channel", File: "channel_form.html", Title: "New channel", Scope: admin, Get: newChannel, Post: createChannel},
		{Path: "/built-in-channels", Scope: admin, Post: hideBuiltIn},
		{Path: "/import-event-types", File: "channel_import.html", Title: "Import event types", Scope: admin, MaxBody: maxImportForm, Get: askImport, Post: importTypes},
		{Path: one, File: "channel.html", Title: "Channel", Get: showChannel},
		{Path: one + "/edit", File: "channel_form.html", Title: "Edit channel", Scope: admin, Get: editChannel, Post: changeChannel},
		{Path: one + "/hidden", Scope: admin, Post: hideChannel},
		{Path: one + "/archived", File: "confirm.html", Title: "Archive", Scope: admin, Get: askArchiveChannel, Post: archiveChannel},
		{Path: one + "/delete", File: "confirm.html", Title: "Delete", Scope: admin, Get: askDeleteChannel, Post: deleteChannel},
		{Path: one + "/new-type", File: "channel_type_form.html", Title: "New event type", Scope: admin, MaxBody: maxTypeForm, Get: newType, Post: createType},
		{Path: one + "/edit-type", File: "channel_type_form.html", Title: "Edit event type", Scope: admin, MaxBody: maxTypeForm, Get: editType, Post: changeType},
		{Path: one + "/archived-type", File: "confirm.html", Title: "Archive", Scope: admin, Get: askArchiveType, Post: archiveType},
		{Path: one + "/delete-type", File: "confirm.html", Title: "Delete", Scope: admin, Get: askDeleteType, Post: deleteType},
	}
	for i := range all {
		all[i].Only = web.Operators
	}
	return all
}

// channelRow is a channel with its counts.
type channelRow struct {
	model.Channel
	Summary string
	// Archived counts the types that are archived, and Added those that the platform added to a built-in channel.
	Archived, Added int
}

func channelRowOf(c model.Channel) channelRow {
	row := channelRow{Channel: c, Summary: firstLine(c.Declared.Description)}
	for _, t := range c.Declared.Events {
		if t.Archived {
			row.Archived++
		}
		if !c.Own {
			row.Added++
		}
	}
	return row
}

// Deletable reports whether the platform has declared anything that a deletion would remove.
func (r channelRow) Deletable() bool { return r.Own || r.Added > 0 }

func firstLine(description string) string {
	const most = 160
	return format.Summary(description, most)
}

// channelsView is the list of channels.
type channelsView struct {
	Filter       *web.Form
	Own, BuiltIn []channelRow
	// Hidden and Shown count all built-in channels, regardless of the search. Shown leaves out the notices.
	Hidden, Shown int
}

func listChannels(v *web.Visit) (*web.Answer, error) {
	cat, err := v.API.Catalogue().Load(v.Ctx(), client.Read{})
	if err != nil {
		return nil, err
	}
	view := channelsView{Filter: v.Filters("q")}
	if wrong := model.CheckText(view.Filter.Text("q"), 0, model.MaxTextLength); wrong != "" {
		return v.Invalid(view, view.Filter, model.Invalid("q", "%s", wrong), "q")
	}
	for _, c := range cat.Channels() {
		switch {
		case c.Own:
		case c.Declared.Hidden:
			view.Hidden++
		case !c.Reserved:
			view.Shown++
		}
		switch q := view.Filter.Text("q"); {
		case !web.ContainsFold(q, c.Name, c.Declared.Description) && !web.ContainsFold(q, c.Events...):
		case c.Own:
			view.Own = append(view.Own, channelRowOf(c))
		default:
			view.BuiltIn = append(view.BuiltIn, channelRowOf(c))
		}
	}
	return v.Show(view), nil
}

// hideBuiltIn hides or shows all built-in channels, also those of later releases.
func hideBuiltIn(v *web.Visit) (*web.Answer, error) {
	hide := v.Form().Has("hidden", "true")
	if _, err := v.API.Catalogue().HideBuiltIn(v.Ctx(), hide); err != nil {
		return nil, err
	}
	if hide {
		return v.Done(web.At("/channels"), "All built-in channels but the notices are hidden. Their subscriptions keep working."), nil
	}
	return v.Done(web.At("/channels"), "All built-in channels are shown."), nil
}

// channelView is the page of a channel.
type channelView struct {
	channelRow
	Filter *web.Form
	States []web.Option
	Types  []declaredRow
	Pager  web.Pager
}

// declaredRow is an event type on a channel's page.
type declaredRow struct {
	model.EventType
	Summary, Href string
	BuiltIn       bool
}

// storedChannel reads the channel named in the URL from the leader, without examples and schemas.
func storedChannel(v *web.Visit) (model.Channel, error) {
	cat, err := v.API.Catalogue().Load(v.Ctx(), client.Read{})
	c, ok := cat.Channel(v.Param("channel"))
	if err == nil && !ok {
		err = model.Errorf(model.CodeNotFound, "channel not found")
	}
	return c, err
}

func showChannel(v *web.Visit) (*web.Answer, error) {
	c, err := storedChannel(v)
	if err != nil {
		return nil, err
	}
	view := channelView{channelRow: channelRowOf(c), Filter: v.Filters("q", "state"), States: []web.Option{{Value: "", Label: "All types"}, {Value: "active", Label: "Active"}, {Value: "archived", Label: "Archived"}}}
	q, state := view.Filter.Text("q"), view.Filter.Text("state")
	found := slices.DeleteFunc(slices.Clone(c.Events), func(name string) bool {
		t, _ := c.Type(name)
		return state != "" && c.Archived(name) != (state == "archived") || !(eventtree.Type{Name: name, Summary: t.Description}).Matches(q, "")
	})
	page := web.PageOf(found, v.ListPage())
	for _, name := range page.Results {
		t, declared := c.Type(name)
		if !declared {
			t = model.EventType{Name: name, Batched: model.Batches(c.Name, name)}
		}
		view.Types = append(view.Types, declaredRow{t, firstLine(t.Description), TypeHref(c.Name, name), !declared})
	}
	view.Pager = web.PagerOf(page)
	return v.Show(view).Titled("%s", c.Name).Under("Channels", web.At("/channels")), nil
}

// inChannel adds the breadcrumbs of a page below a channel.
func inChannel(a *web.Answer, channel string) *web.Answer {
	return a.Under("Channels", web.At("/channels")).Under(channel, web.At("/channels/{}", channel))
}

// channelForm is the page to create or change a channel.
type channelForm struct {
	Form *web.Form
	// Name is the name of the channel being edited, or empty for a new one.
	Name string
}

func (c channelForm) answer(a *web.Answer) *web.Answer {
	if c.Name == "" {
		return a.Under("Channels", web.At("/channels"))
	}
	return inChannel(a, c.Name).Titled("Edit %s", c.Name)
}

func (c channelForm) refused(v *web.Visit, err error) (*web.Answer, error) {
	a, err := v.Invalid(c, c.Form, err, "name", "description", "hidden")
	return c.answer(a), err
}

func fillChannel(f *web.Form, c client.Channel) {
	f.Set("description", c.Description)
	f.Set("hidden", strconv.FormatBool(c.Hidden))
}

func channelUpdate(f *web.Form) client.ChannelUpdate {
	return client.ChannelUpdate{Description: model.Some(f.Verbatim("description")), Hidden: model.Some(f.Has("hidden", "true"))}
}

func newChannel(v *web.Visit) (*web.Answer, error) {
	view := channelForm{Form: web.NewForm()}
	return view.answer(v.Show(view)), nil
}

func createChannel(v *web.Visit) (*web.Answer, error) {
	view := channelForm{Form: v.Form()}
	name := view.Form.Text("name")
	if problem := model.CheckChannelName(name); problem != "" {
		return view.refused(v, model.Invalid("name", "%s", problem))
	}
	cat, err := v.API.Catalogue().Load(v.Ctx(), client.Read{})
	if _, taken := cat.Channel(name); err == nil && taken { // the API would update the existing channel
		err = model.Invalid("name", "a channel with this name already exists")
	}
	if err == nil {
		_, err = v.API.Catalogue().UpdateChannel(v.Ctx(), name, channelUpdate(view.Form))
	}
	if err != nil {
		return view.refused(v, err)
	}
	return v.Done(web.At("/channels/{}", name), "The channel %s was created. Add or import its event types.", name), nil
}

// channelHead reads the channel named in the URL without its event types. It does so by asking for
// a name that no type can have.
func channelHead(ctx context.Context, v *web.Visit) (client.Channel, error) {
	return v.API.Catalogue().Channel(ctx, v.Param("channel"), client.Read{}, eventtree.All)
}

func editChannel(v *web.Visit) (*web.Answer, error) {
	view, tag := channelForm{web.NewForm(), v.Param("channel")}, ""
	c, err := channelHead(client.KeepETag(v.Ctx(), &tag), v)
	if err != nil {
		return nil, err
	}
	fillChannel(view.Form, c)
	view.Form.Set(web.FieldVersion, tag)
	return view.answer(v.Show(view)), nil
}

func changeChannel(v *web.Visit) (*web.Answer, error) {
	f, name := v.Form(), v.Param("channel")
	stored, err := channelHead(v.Ctx(), v)
	if err == nil {
		u := web.Edited(f, client.ChannelUpdate{}, func(f *web.Form) { fillChannel(f, stored) }, channelUpdate)
		err = v.Save(f, func(ctx context.Context) error {
			_, err := v.API.Catalogue().UpdateChannel(ctx, name, u)
			return err
		}, func(ctx context.Context, now *web.Form) error {
			c, err := channelHead(ctx, v)
			fillChannel(now, c)
			return err
		})
	}
	if err != nil {
		return channelForm{f, name}.refused(v, err)
	}
	return v.Done(web.At("/channels/{}", name), "The channel %s was saved.", name), nil
}

// switchChannel applies u to the channel named in the URL. It first checks that the channel exists,
// because the API would create a missing one.
func switchChannel(v *web.Visit, u client.ChannelUpdate, done string) (*web.Answer, error) {
	c, err := channelHead(v.Ctx(), v)
	if err == nil {
		_, err = v.API.Catalogue().UpdateChannel(v.Ctx(), c.Name, u)
	}
	to := web.At("/channels/{}", c.Name)
	if v.Form().Has("from", "list") {
		to = web.At("/channels")
	}
	return v.Done(to, "The channel %s %s", c.Name, done), err
}

func hideChannel(v *web.Visit) (*web.Answer, error) {
	if v.Form().Has("hidden", "true") {
		return switchChannel(v, client.ChannelUpdate{Hidden: model.Some(true)}, "is hidden. Its subscriptions keep working.")
	}
	return switchChannel(v, client.ChannelUpdate{Hidden: model.Some(false)}, "is shown.")
}

// archivedEffects describe the consequences of archiving a channel or an event type.
var archivedEffects = []string{
	"Its events are rejected when they are published, in all accounts, and it cannot be added to subscriptions.",
	"Existing subscriptions keep it, pending deliveries are still sent, and its events can still be searched. You can restore it later.",
}

func askArchiveChannel(v *web.Visit) (*web.Answer, error) {
	c, err := channelHead(v.Ctx(), v)
	return v.Confirm(web.Confirmation{Question: "Archive channel " + c.Name + "?", Effects: archivedEffects, Verb: "Archive channel", Cancel: web.At("/channels/{}", c.Name)}), err
}

func archiveChannel(v *web.Visit) (*web.Answer, error) {
	if !v.Form().Has("archived", "false") {
		return switchChannel(v, client.ChannelUpdate{Archived: model.Some(true)}, "was archived. It accepts no new events or subscriptions.")
	}
	return switchChannel(v, client.ChannelUpdate{Archived: model.Some(false)}, "was restored.")
}

func channelQuestion(v *web.Visit) (web.Confirmation, error) {
	c, err := storedChannel(v)
	types := format.Plural(len(c.Declared.Events), "event type", "event types")
	k := web.Confirmation{Question: "Delete channel " + c.Name + "?", Name: c.Name, Verb: "Delete channel", Cancel: web.At("/channels/{}", c.Name), Effects: []string{
		"The channel and its " + types + " are deleted for all accounts. Its events can no longer be published.",
		"A channel that has subscriptions cannot be deleted. You can archive it instead.",
	}}
	if !c.Own {
		k.Question, k.Verb = "Reset channel "+c.Name+"?", "Reset channel"
		k.Effects = []string{"Its description and the " + types + " that you added are deleted, and the channel is shown again. Built-in event types are kept."}
	}
	return k, err
}

func askDeleteChannel(v *web.Visit) (*web.Answer, error) {
	k, err := channelQuestion(v)
	return v.Confirm(k), err
}

func deleteChannel(v *web.Visit) (*web.Answer, error) {
	k, err := channelQuestion(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.Confirmed(k); !yes {
		return again, nil
	}
	archive := web.Link{Label: "Archive " + k.Name, Href: web.At("/channels/{}/archived", k.Name)}
	c, err := storedChannel(v)
	if err != nil {
		return nil, err
	}
	if !c.Own {
		archive = web.Link{Label: "Archive its event types", Href: k.Cancel}
	}
	if err := v.API.Catalogue().DeleteChannel(v.Ctx(), k.Name); err != nil {
		return refusedInUse(v, k, err, archive)
	}
	if !c.Own {
		return v.Done(k.Cancel, "The channel %s was reset.", k.Name), nil
	}
	return v.Done(web.At("/channels"), "The channel %s was deleted.", k.Name), nil
}

// refusedInUse is like [web.Visit.Refused], but suggests archiving if subscriptions use the channel
// or event type.
func refusedInUse(v *web.Visit, k web.Confirmation, err error, archive web.Link) (*web.Answer, error) {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code != model.CodeInUse {
		return v.Refused(k, err)
	}
	k.Refused = format.Sentence(e.Message) + ". Existing subscriptions keep what is archived, and its events can still be searched."
	k.Effects, k.Referrers = nil, []web.Link{archive}
	return v.Confirm(k).With(web.StatusOf(e.Code)), nil
}
