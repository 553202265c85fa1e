package console

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/fsm/model"
)

// channelScreens manage the catalogue. Names of event types are in the query, since they have slashes.
func channelScreens() []screen {
	const admin, one = model.ScopeAdminAccounts, "/channels/{channel}"
	all := []screen{
		{
			path: "/channels", file: "channels.html", title: "Channels", get: listChannels,
			nav: &navItem{group: navEvents, label: "Channels", icon: "bell", key: 'm', order: 8},
		},
		{path: "/new-channel", file: "channel_form.html", title: "New channel", scope: admin, get: newChannel, post: createChannel},
		{path: "/built-in-channels", scope: admin, post: hideBuiltIn},
		{path: "/import-event-types", file: "channel_import.html", title: "Import event types", scope: admin, maxBody: maxImportForm, get: askImport, post: importTypes},
		{path: one, file: "channel.html", title: "Channel", get: showChannel},
		{path: one + "/edit", file: "channel_form.html", title: "Edit channel", scope: admin, get: editChannel, post: changeChannel},
		{path: one + "/hidden", scope: admin, post: hideChannel},
		{path: one + "/archived", file: "confirm.html", title: "Archive", scope: admin, get: askArchiveChannel, post: archiveChannel},
		{path: one + "/delete", file: "confirm.html", title: "Delete", scope: admin, get: askDeleteChannel, post: deleteChannel},
		{path: one + "/new-type", file: "channel_type_form.html", title: "New event type", scope: admin, maxBody: maxTypeForm, get: newType, post: createType},
		{path: one + "/edit-type", file: "channel_type_form.html", title: "Edit event type", scope: admin, maxBody: maxTypeForm, get: editType, post: changeType},
		{path: one + "/archived-type", file: "confirm.html", title: "Archive", scope: admin, get: askArchiveType, post: archiveType},
		{path: one + "/delete-type", file: "confirm.html", title: "Delete", scope: admin, get: askDeleteType, post: deleteType},
	}
	for i := range all {
		all[i].only = operators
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
	line, _, _ := strings.Cut(strings.TrimSpace(description), "\n")
	return clip(line, most)
}

// channelsView is the list of channels.
type channelsView struct {
	Filter       *form
	Own, BuiltIn []channelRow
	// Hidden and Shown count the built-in channels, whatever the search finds.
	Hidden, Shown int
}

func listChannels(v *visit) (*answer, error) {
	cat, err := v.api.Catalogue().Load(v.ctx(), client.Read{})
	if err != nil {
		return nil, err
	}
	view := channelsView{Filter: v.filters("q")}
	if wrong := model.CheckText(view.Filter.Text("q"), 0, model.MaxTextLength); wrong != "" {
		return v.invalid(view, view.Filter, model.Invalid("q", "%s", wrong), "q")
	}
	for _, c := range cat.Channels() {
		switch {
		case c.Own:
		case c.Declared.Hidden:
			view.Hidden++
		default:
			view.Shown++
		}
		switch q := view.Filter.Text("q"); {
		case !contains(q, c.Name, c.Declared.Description) && !contains(q, c.Events...):
		case c.Own:
			view.Own = append(view.Own, channelRowOf(c))
		default:
			view.BuiltIn = append(view.BuiltIn, channelRowOf(c))
		}
	}
	return v.show(view), nil
}

// hideBuiltIn hides or shows all built-in channels, with a request for each.
func hideBuiltIn(v *visit) (*answer, error) {
	hide := v.form().Has("hidden", "true")
	cat, err := v.api.Catalogue().Load(v.ctx(), client.Read{})
	if err != nil {
		return nil, err
	}
	changed := 0
	for _, c := range cat.Channels() {
		if c.Own || c.Declared.Hidden == hide {
			continue
		}
		if _, err := v.api.Catalogue().UpdateChannel(v.ctx(), c.Name, client.ChannelUpdate{Hidden: model.Some(hide)}); err != nil && changed == 0 {
			return nil, err
		} else if err != nil {
			return v.warn(at("/channels"), "Only %s changed: %s. Try again for the rest.", plural(changed, "channel was", "channels were"), err), nil
		}
		changed++
	}
	if hide {
		return v.done(at("/channels"), "All built-in channels are hidden. Their subscriptions keep working."), nil
	}
	return v.done(at("/channels"), "All built-in channels are shown."), nil
}

// channelView is the page of a channel.
type channelView struct {
	channelRow
	Filter *form
	States []option
	Types  []declaredRow
	Pager  pager
}

// declaredRow is an event type on that page.
type declaredRow struct {
	model.EventType
	Summary, Href string
	BuiltIn       bool
}

// storedChannel reads the channel of the address from the leader, without examples and schemas.
func storedChannel(v *visit) (model.Channel, error) {
	cat, err := v.api.Catalogue().Load(v.ctx(), client.Read{})
	c, ok := cat.Channel(v.param("channel"))
	if err == nil && !ok {
		err = model.Errorf(model.CodeNotFound, "channel not found")
	}
	return c, err
}

func showChannel(v *visit) (*answer, error) {
	c, err := storedChannel(v)
	if err != nil {
		return nil, err
	}
	view := channelView{channelRow: channelRowOf(c), Filter: v.filters("q", "state"), States: []option{{"", "All types"}, {"active", "Active"}, {"archived", "Archived"}}}
	q, state := view.Filter.Text("q"), view.Filter.Text("state")
	found := slices.DeleteFunc(slices.Clone(c.Events), func(name string) bool {
		t, _ := c.Type(name)
		return state != "" && c.Archived(name) != (state == "archived") || !(eventtree.Type{Name: name, Summary: t.Description}).Matches(q, "")
	})
	page := pageOf(found, v.read())
	for _, name := range page.Results {
		t, declared := c.Type(name)
		if !declared {
			t = model.EventType{Name: name, Batched: model.Batches(c.Name, name)}
		}
		view.Types = append(view.Types, declaredRow{t, firstLine(t.Description), typeHref(c.Name, name), !declared})
	}
	view.Pager = pagerOf(page)
	return v.show(view).titled("%s", c.Name).under("Channels", at("/channels")), nil
}

// inChannel puts a page below its channel.
func inChannel(a *answer, channel string) *answer {
	return a.under("Channels", at("/channels")).under(channel, at("/channels/{}", channel))
}

// channelForm is the page to create or change a channel.
type channelForm struct {
	Form *form
	// Name is that of the channel which is edited.
	Name string
}

func (c channelForm) answer(a *answer) *answer {
	if c.Name == "" {
		return a.under("Channels", at("/channels"))
	}
	return inChannel(a, c.Name).titled("Edit %s", c.Name)
}

func (c channelForm) refused(v *visit, err error) (*answer, error) {
	a, err := v.invalid(c, c.Form, err, "name", "description", "hidden")
	if err != nil {
		return nil, err
	}
	return c.answer(a), nil
}

func fillChannel(f *form, c client.Channel) {
	f.set("description", c.Description)
	f.set("hidden", strconv.FormatBool(c.Hidden))
}

func channelUpdate(f *form) client.ChannelUpdate {
	return client.ChannelUpdate{Description: model.Some(f.verbatim("description")), Hidden: model.Some(f.Has("hidden", "true"))}
}

func newChannel(v *visit) (*answer, error) {
	view := channelForm{Form: v.blank()}
	return view.answer(v.show(view)), nil
}

func createChannel(v *visit) (*answer, error) {
	view := channelForm{Form: v.form()}
	name := view.Form.Text("name")
	if problem := model.CheckChannelName(name); problem != "" {
		return view.refused(v, model.Invalid("name", "%s", problem))
	}
	cat, err := v.api.Catalogue().Load(v.ctx(), client.Read{})
	if _, taken := cat.Channel(name); err == nil && taken { // the API would change that one
		err = model.Invalid("name", "a channel with this name already exists")
	}
	if err == nil {
		_, err = v.api.Catalogue().UpdateChannel(v.ctx(), name, channelUpdate(view.Form))
	}
	if err != nil {
		return view.refused(v, err)
	}
	return v.done(at("/channels/{}", name), "The channel %s was created. Add or import its event types.", name), nil
}

// channelHead reads a channel without its event types: none has the name that it asks for.
func channelHead(ctx context.Context, v *visit) (client.Channel, error) {
	return v.api.Catalogue().Channel(ctx, v.param("channel"), client.Read{}, eventtree.All)
}

func editChannel(v *visit) (*answer, error) {
	view, tag := channelForm{v.blank(), v.param("channel")}, ""
	c, err := channelHead(client.KeepETag(v.ctx(), &tag), v)
	if err != nil {
		return nil, err
	}
	fillChannel(view.Form, c)
	view.Form.set(fieldVersion, tag)
	return view.answer(v.show(view)), nil
}

func changeChannel(v *visit) (*answer, error) {
	f, name := v.form(), v.param("channel")
	stored, err := channelHead(v.ctx(), v)
	if err == nil {
		u := edited(f, client.ChannelUpdate{}, func(f *form) { fillChannel(f, stored) }, channelUpdate)
		err = v.save(f, func(ctx context.Context) error {
			_, err := v.api.Catalogue().UpdateChannel(ctx, name, u)
			return err
		}, func(ctx context.Context, now *form) error {
			c, err := channelHead(ctx, v)
			fillChannel(now, c)
			return err
		})
	}
	if err != nil {
		return channelForm{f, name}.refused(v, err)
	}
	return v.done(at("/channels/{}", name), "The channel %s was saved.", name), nil
}

// switchChannel makes a change of a channel that exists, since the API would create a missing one.
func switchChannel(v *visit, u client.ChannelUpdate, done string) (*answer, error) {
	c, err := channelHead(v.ctx(), v)
	if err == nil {
		_, err = v.api.Catalogue().UpdateChannel(v.ctx(), c.Name, u)
	}
	to := at("/channels/{}", c.Name)
	if v.form().Has("from", "list") {
		to = at("/channels")
	}
	return v.done(to, "The channel %s %s", c.Name, done), err
}

func hideChannel(v *visit) (*answer, error) {
	if v.form().Has("hidden", "true") {
		return switchChannel(v, client.ChannelUpdate{Hidden: model.Some(true)}, "is hidden. Its subscriptions keep working.")
	}
	return switchChannel(v, client.ChannelUpdate{Hidden: model.Some(false)}, "is shown.")
}

// archivedEffects follow from archiving a channel or an event type.
var archivedEffects = []string{
	"Its events are rejected when they are published, in all accounts, and it cannot be added to subscriptions.",
	"Existing subscriptions keep it, pending deliveries are still sent, and its events can still be searched. You can restore it later.",
}

func askArchiveChannel(v *visit) (*answer, error) {
	c, err := channelHead(v.ctx(), v)
	return v.confirm(confirmation{Question: "Archive channel " + c.Name + "?", Effects: archivedEffects, Verb: "Archive channel", Cancel: at("/channels/{}", c.Name)}), err
}

func archiveChannel(v *visit) (*answer, error) {
	if !v.form().Has("archived", "false") {
		return switchChannel(v, client.ChannelUpdate{Archived: model.Some(true)}, "was archived. It accepts no new events or subscriptions.")
	}
	return switchChannel(v, client.ChannelUpdate{Archived: model.Some(false)}, "was restored.")
}

func channelQuestion(v *visit) (confirmation, error) {
	c, err := storedChannel(v)
	types := plural(len(c.Declared.Events), "event type", "event types")
	k := confirmation{Question: "Delete channel " + c.Name + "?", Name: c.Name, Verb: "Delete channel", Cancel: at("/channels/{}", c.Name), Effects: []string{
		"The channel and its " + types + " are deleted for all accounts. Its events can no longer be published.",
		"A channel that has subscriptions cannot be deleted. You can archive it instead.",
	}}
	if !c.Own {
		k.Question, k.Verb = "Reset channel "+c.Name+"?", "Reset channel"
		k.Effects = []string{"Its description and the " + types + " that you added are deleted, and the channel is shown again. Built-in event types are kept."}
	}
	return k, err
}

func askDeleteChannel(v *visit) (*answer, error) {
	k, err := channelQuestion(v)
	return v.confirm(k), err
}

func deleteChannel(v *visit) (*answer, error) {
	k, err := channelQuestion(v)
	if err != nil {
		return nil, err
	}
	if again, yes := v.confirmed(k); !yes {
		return again, nil
	}
	archive := link{"Archive " + k.Name, at("/channels/{}/archived", k.Name)}
	c, err := storedChannel(v)
	if err != nil {
		return nil, err
	}
	if !c.Own {
		archive = link{"Archive its event types", k.Cancel}
	}
	if err := v.api.Catalogue().DeleteChannel(v.ctx(), k.Name); err != nil {
		return refusedInUse(v, k, err, archive)
	}
	if !c.Own {
		return v.done(k.Cancel, "The channel %s was reset.", k.Name), nil
	}
	return v.done(at("/channels"), "The channel %s was deleted.", k.Name), nil
}

// withoutRemedy drops the API's advice, which is for those who write files.
var withoutRemedy = strings.NewReplacer(": archive it instead", "", ". Keep them with archived: true instead", "")

// refusedInUse is visit.refused, and explains archiving to who deletes what subscriptions use.
func refusedInUse(v *visit, k confirmation, err error, archive link) (*answer, error) {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code != model.CodeInUse {
		return v.refused(k, err)
	}
	k.Refused = sentence(withoutRemedy.Replace(e.Message)) + ". Archive it instead: existing subscriptions keep it, and its events can still be searched."
	k.Effects, k.Referrers = nil, []link{archive}
	return v.confirm(k).with(problems[e.Code].status), nil
}
