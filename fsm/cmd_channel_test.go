package fsm

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

func eventTypes(names ...string) (out []model.EventType) {
	for _, name := range names {
		name, archived := strings.CutSuffix(name, "!")
		out = append(out, model.EventType{Name: name, Archived: archived})
	}
	return out
}

// putChannel declares a whole channel. A name that ends in ! is archived.
func putChannel(name string, events ...string) ChangeChannel {
	_, builtIn := model.ChannelByName(name)
	return ChangeChannel{head(epoch), model.ChannelSpec{Name: name, Events: eventTypes(events...)}.Change(), !builtIn}
}

func patchChannel(c model.ChannelChange) ChangeChannel { return ChangeChannel{head(epoch), c, true} }

func subTo(id, channel string, events ...string) model.Subscription {
	s := model.Subscription{Account: "default", Channel: channel, ID: id, ProfileID: "p"}
	for _, e := range events {
		s.Events = append(s.Events, model.EventRef{Event: e})
	}
	return s
}

func subscribeTo(id, channel string, events ...string) Command {
	return CreateSubscription{Header: head(epoch), Subscription: subTo(id, channel, events...)}
}

func resubscribe(events ...string) Command {
	return ReplaceSubscription{head(epoch), subTo("s", "B", events...)}
}

func prepareCatalogue(t *testing.T, s *Store) *Store {
	t.Helper()
	mustDo(t, s, bootstrap(), CreateProfile{head(epoch), newProfile(testProfile("default", "p"), nil)})
	return s
}

func numbered(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprint("e", i)
	}
	return names
}

// TestChannel_rules: INV fsm-catalogue-in-use. The last command of a row gets the answer.
func TestChannel_rules(t *testing.T) {
	t.Parallel()
	h := head(epoch)
	type cs = []Command
	archive := patchChannel(model.ChannelChange{Name: "B", Archived: model.Some(true)})
	removeA := patchChannel(model.ChannelChange{Name: "B", Remove: []string{"a.1"}})
	seen := func(version uint64) Command { c := putChannel("B"); c.Seen = version; return c }
	for name, tc := range map[string]struct {
		commands cs
		code     model.Code
		says     string
	}{
		"a named type stays in a PUT":    {cs{subscribeTo("s", "B", "a.1"), putChannel("B", "a.2")}, model.CodeInUse, "a.1 (1 subscription)"},
		"a named type stays in a PATCH":  {cs{subscribeTo("s", "B", "a.1"), removeA}, model.CodeInUse, "archived"},
		"a pattern holds no type":        {cs{subscribeTo("s", "B", "a.*"), subscribeTo("all", "B"), removeA}, "", ""},
		"a replaced name is free":        {cs{subscribeTo("s", "B", "a.1"), resubscribe("a.2"), removeA}, "", ""},
		"a subscribed channel stays":     {cs{subscribeTo("s", "B"), DeleteChannel{h, "B"}}, model.CodeInUse, "used by 1 subscription: archive it"},
		"no subscription after deletion": {cs{DeleteChannel{h, "B"}, subscribeTo("s", "B")}, model.CodeInvalid, "channel"},
		"unknown channel":                {cs{DeleteChannel{h, "C"}}, model.CodeNotFound, "channel C"},
		"unknown name":                   {cs{subscribeTo("s", "B", "a.1", "A.2")}, model.CodeInvalid, "events[1]"},
		"malformed pattern":              {cs{subscribeTo("s", "B", "a.*.x")}, model.CodeInvalid, "pattern"},
		"pattern that covers nothing":    {cs{subscribeTo("s", "B", "later/*", "*")}, "", ""},
		"archived type":                  {cs{subscribeTo("s", "B", "old")}, model.CodeInvalid, "old is archived"},
		"archived type is kept":          {cs{subscribeTo("s", "B", "a.1"), putChannel("B", "a.1!", "a.2"), resubscribe("a.1", "a.2")}, "", ""},
		"archived channel":               {cs{archive, subscribeTo("s", "B")}, model.CodeInvalid, "is archived"},
		"archived channel is kept":       {cs{subscribeTo("s", "B", "a.1"), archive, resubscribe("a.1")}, "", ""},
		"an added event stays":           {cs{putChannel("SMS", "X"), subscribeTo("s", "SMS", "DELIVERY", "X"), DeleteChannel{h, "SMS"}}, model.CodeInUse, "X (1 subscription)"},
		"built-in events hold nothing":   {cs{putChannel("SMS", "X"), subscribeTo("s", "SMS", "DELIVERY"), DeleteChannel{h, "SMS"}}, "", ""},
		"an added event that is gone":    {cs{putChannel("SMS", "X"), DeleteChannel{h, "SMS"}, subscribeTo("s", "SMS", "X")}, model.CodeInvalid, "events[0]"},
		"lookalike":                      {cs{putChannel("b")}, model.CodeInvalid, "only in case"},
		"duplicate":                      {cs{putChannel("C", "x", "x")}, model.CodeInvalid, "events[1].name"},
		"the version that was seen":      {cs{putChannel("B", "a.1", "a.2", "old!"), seen(4)}, "", ""},
		"another version":                {cs{removeA, seen(4)}, model.CodeChanged, "was changed"},
		"5,000 types, all named":         {cs{putChannel("C", numbered(5000)...), subscribeTo("s", "C", numbered(5000)...)}, "", ""},
		"5,001 types":                    {cs{putChannel("C", numbered(5000)...), patchChannel(model.ChannelChange{Name: "C", Events: eventTypes("more")})}, model.CodeInvalid, "limit is 5,000"},
		"5,001 names":                    {cs{putChannel("C", numbered(5000)...), subscribeTo("s", "C", append(numbered(5000), "*")...)}, model.CodeInvalid, "at most 5000"},
		"300 added events":               {cs{putChannel("SMS", numbered(300)...), subscribeTo("s", "SMS", numbered(300)...)}, "", ""},
		"the released limit":             {cs{subscribeTo("s", "SMS", numbered(256)...)}, model.CodeInvalid, "at most 255"},
		"steps see a new channel":        {cs{steps(putChannel("C", "x"), subscribeTo("s", "C", "x"))}, "", ""},
		"steps free a type":              {cs{subscribeTo("s", "B", "a.1"), steps(removeA, resubscribe("a.2")), putChannel("B", "a.1", "a.2"), removeA}, "", ""},
		"steps that keep a type":         {cs{subscribeTo("s", "B", "a.1"), steps(removeA, resubscribe("a.1", "a.2"))}, model.CodeInUse, "a.1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, last := prepareCatalogue(t, newStore(t)), len(tc.commands)-1
			mustDo(t, s, append(cs{putChannel("B", "a.1", "a.2", "old!")}, tc.commands[:last]...)...)
			rows, catalogue := rowsOf(t, s), s.Catalogue()
			err := do(t, s, tc.commands[last])
			if model.CodeOf(err) != tc.code || err != nil && !strings.Contains(err.Error()+shown(err), tc.says) {
				t.Fatalf("got %q %s, want %q with %q", model.CodeOf(err), shown(err), tc.code, tc.says)
			}
			if err != nil && (rowsOf(t, s) != rows || !cmp.Equal(s.Catalogue().Channels(), catalogue.Channels())) {
				t.Error("a refusal changed the state")
			}
		})
	}
}

func TestChannel_limits(t *testing.T) {
	t.Parallel()
	const row = len(`{"name":"x"}`)
	for says, l := range map[string]catalogueLimits{
		"already has 2 channels":      {2, 9, 9, 999, 999},
		"catalogue would have 5":      {9, 9, 4, 999, 999},
		"catalogue would take 60":     {9, 9, 9, 999, 4 * row},
		"the channel would take 36 b": {9, 9, 9, 2 * row, 999},
	} {
		s := prepareCatalogue(t, newStore(t))
		s.limits.catalogue = l
		mustDo(t, s, putChannel("A", "x", "y"), putChannel("B", "x", "y"), putChannel("SMS"), putChannel("B", "y", "z"))
		more := putChannel("C", "x")
		if l.channelSize < 999 {
			more = putChannel("B", "x", "y", "z")
		}
		if err := do(t, s, more); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}

// catalogueReference is the rules once more, without counters.
type catalogueReference struct {
	channels map[string]map[string]bool // event -> archived
	subs     map[[2]string][]string     // by channel and id
}

func (r catalogueReference) apply(c Command) (after catalogueReference, ok bool) {
	after = catalogueReference{maps.Clone(r.channels), maps.Clone(r.subs)}
	list := []Step{{c}}
	if all, is := c.(Together); is {
		list = all.Steps
	}
	for _, s := range list {
		if !after.step(s.Command) {
			return r, false
		}
	}
	for id, events := range after.subs {
		types, exists := after.channels[id[0]]
		if !exists && id[0] != "SMS" || slices.ContainsFunc(events, func(e string) bool { _, has := types[e]; return !has }) {
			return r, false
		}
	}
	return after, true
}

func (r catalogueReference) step(c Command) bool {
	switch c := any(c).(type) {
	case ChangeChannel:
		types := map[string]bool{}
		if !c.Change.Whole {
			maps.Copy(types, r.channels[c.Change.Name])
		}
		for _, e := range c.Change.Events {
			types[e.Name] = e.Archived
		}
		for _, name := range c.Change.Remove {
			delete(types, name)
		}
		r.channels[c.Change.Name] = types
	case DeleteChannel:
		_, exists := r.channels[c.Name]
		delete(r.channels, c.Name)
		if c.Name == "SMS" {
			r.channels[c.Name] = map[string]bool{}
		}
		return exists
	case CreateSubscription:
		return r.subscribe(c.Header, c.Subscription, false)
	case ReplaceSubscription:
		return r.subscribe(c.Header, c.Subscription, true)
	case DeleteSubscription:
		_, exists := r.subs[[2]string{c.Channel, c.ID}]
		delete(r.subs, [2]string{c.Channel, c.ID})
		return exists
	}
	return true
}

func (r catalogueReference) subscribe(h Header, s model.Subscription, replaces bool) bool {
	id := [2]string{s.Channel, s.ID}
	old, exists := r.subs[id]
	types, ok := r.channels[s.Channel]
	r.subs[id] = nil
	for _, e := range s.Events {
		archived, declared := types[e.Event]
		ok = ok && (declared && (!archived || h.AllowArchived) || slices.Contains(old, e.Event))
		r.subs[id] = append(r.subs[id], e.Event)
	}
	return ok && exists == replaces
}

func (g *generator) catalogueCommand(kind int) Command {
	channel, id := g.pick("A", "B", "SMS"), g.pick("s", "t")
	some := func(suffixes ...string) (names []string) {
		for _, name := range []string{"x", "y", "z"} {
			if g.chance(2) {
				names = append(names, name+g.pick(suffixes...))
			}
		}
		return names
	}
	h := head(epoch)
	h.AllowArchived = g.chance(3)
	switch kind {
	case 0:
		return putChannel(channel, some("", "", "", "!")...)
	case 1:
		c := putChannel(channel, g.pick("x", "x!", "y"))
		c.Change.Whole, c.Change.Remove = false, []string{g.pick("z", "other")}
		return c
	case 2:
		return CreateSubscription{Header: h, Subscription: subTo(id, channel, some("")...)}
	case 3:
		return ReplaceSubscription{h, subTo(id, channel, some("")...)}
	case 4:
		return DeleteSubscription{head(epoch), "default", channel, id}
	case 5:
		return DeleteChannel{head(epoch), channel}
	}
	return steps(g.catalogueCommand(g.IntN(2)), g.catalogueCommand(2+g.IntN(3)), g.catalogueCommand(4+g.IntN(2)))
}

// TestChannel_reference runs a random stream through batches, restarts and snapshots.
//
//test:long
func TestChannel_reference(t *testing.T) {
	t.Parallel()
	g, path := &generator{Rand: rand.New(rand.NewPCG(1, 2))}, filepath.Join(t.TempDir(), "state.db")
	s, other := prepareCatalogue(t, openStore(t, path)), prepareCatalogue(t, newStore(t))
	mustDo(t, s, putChannel("SMS"))
	mustDo(t, other, putChannel("SMS"))
	ref, codes := catalogueReference{map[string]map[string]bool{"SMS": {}}, map[[2]string][]string{}}, map[model.Code]int{}
	for range 1200 {
		batch, want := make([]*raft.Log, 1+g.IntN(8)), map[int]bool{}
		for i := range batch {
			c := g.catalogueCommand(g.IntN(8))
			batch[i] = entry(t, s.AppliedIndex()+1+uint64(i), c)
			ref, want[i] = ref.apply(c)
			other.Apply(batch[i])
		}
		for i, a := range s.ApplyBatch(batch) {
			err := answerError(t, a)
			codes[model.CodeOf(err)]++
			if (err == nil) != want[i] {
				t.Fatalf("%s: got %v, want success: %v", batch[i].Data[2:], err, want[i])
			}
		}
		switch g.IntN(40) {
		case 0:
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = openStore(t, path)
		case 1:
			if err := restore(s, snapshotOf(t, other)); err != nil {
				t.Fatal(err)
			}
		}
		got := map[string]map[string]bool{}
		for _, c := range s.Catalogue().Channels() {
			if c.Declared.Name != "" {
				got[c.Name] = map[string]bool{}
			}
			for _, e := range c.Declared.Events {
				got[c.Name][e.Name] = e.Archived
			}
		}
		if d := cmp.Diff(ref.channels, got); d != "" || digest(t, s) != digest(t, other) {
			t.Fatalf("the digests differ, or the catalogue (-reference +store):\n%s", d)
		}
	}
	for _, code := range []model.Code{"", model.CodeInvalid, model.CodeNotFound, model.CodeInUse} {
		if codes[code] < 50 {
			t.Errorf("only %d answers with code %q", codes[code], code)
		}
	}
}

// catalogueWatcher notes what Catalogue returns while observers are called.
type catalogueWatcher struct {
	s    *Store
	seen *model.Catalogue
}

func (w *catalogueWatcher) Committed(model.View, model.ChangeSet) { w.seen = w.s.Catalogue() }
func (w *catalogueWatcher) Restored(model.View)                   { w.seen = w.s.Catalogue() }

func TestStore_Catalogue(t *testing.T) {
	t.Parallel()
	w := &catalogueWatcher{}
	w.s = openStoreAt(t, 0, filepath.Join(t.TempDir(), "state.db"), w) // the watcher needs the store first
	mustDo(t, w.s, raiseTo(model.FeatureLevel))
	s := prepareCatalogue(t, w.s)
	empty := snapshotOf(t, s)
	const example = `{"z":1.50,"a":"<b>&\\u003c","n":12345678901234567890}`
	mustDo(t, s, patchChannel(model.ChannelChange{Name: "B", Description: model.Some(strings.Repeat("d", 300)), Events: []model.EventType{{Name: "x", Example: json.RawMessage(example)}}}))
	exampleOf := func() json.RawMessage {
		c, _ := w.seen.Channel("B")
		x, _ := c.Type("x")
		return x.Example
	}
	first, catalogue := exampleOf(), s.Catalogue()
	if string(first) != example {
		t.Fatalf("observers see the example %s", first)
	}
	audit, err := s.ListAudit("default", 0, 1)
	want := []model.AuditChange{
		{Object: "channel B", Member: "description", After: strings.Repeat("d", maxAuditValue) + "…"},
		{Object: "channel B", Member: "events", Before: "0", After: "1"},
		{Object: "channel B", Member: "events.added", After: "x"},
	}
	if r := audit.Items[0]; err != nil || r.Action != "channel.update" || !cmp.Equal(r.Changes, want) {
		t.Errorf("audit: %+v, %v", r, err)
	}
	mustDo(t, s, subscribeTo("s", "B"))
	if err := s.try(steps(putChannel("C"), subscribeTo("s", "C"))); err != nil || s.Catalogue() != catalogue {
		t.Errorf("a subscription or a dry run replaced the catalogue: %v", err)
	}
	mustDo(t, s, patchChannel(model.ChannelChange{Name: "B", Events: eventTypes("y")}), putChannel("C"))
	if &exampleOf()[0] != &first[0] {
		t.Error("an unchanged event type was decoded again")
	}
	mustDo(t, s, DeleteSubscription{head(epoch), "default", "B", "s"}, DeleteChannel{head(epoch), "B"}, DeleteChannel{head(epoch), "C"})
	if w.seen.Undeclared() || len(w.seen.Channels()) != len(model.BuiltInAt(model.FeatureLevel).Channels()) {
		t.Errorf("after the last deletion: %v", w.seen)
	}
	if err := restore(s, empty); err != nil || !w.seen.Undeclared() {
		t.Errorf("after a restore: %v, %v", w.seen, err)
	}
}

// A channel stays the platform's own when a later release builds in its name.
func TestChannel_staysOwn(t *testing.T) {
	t.Parallel()
	s := prepareCatalogue(t, newStore(t))
	mustDo(t, s, patchChannel(model.ChannelChange{Name: "SMS", Events: eventTypes("sent")}), putChannel("SMS", "sent", "lost"), subscribeTo("s", "SMS", "s*"))
	if c, _ := s.Catalogue().Channel("SMS"); !c.Own || c.FormatAware || !slices.Equal(c.Events, []string{"lost", "sent"}) {
		t.Errorf("%+v", c)
	}
}

func TestListSubscriptions_patterns(t *testing.T) {
	t.Parallel()
	s := prepareCatalogue(t, newStore(t))
	mustDo(t, s, putChannel("B", "a.1", "a.2", "b"), putChannel("SMS", "a.1"), subscribeTo("all", "B"), subscribeTo("name", "B", "a.1"),
		subscribeTo("pattern", "B", "a.*"), subscribeTo("later", "B", "b", "c*"), subscribeTo("sms", "SMS"), putChannel("B", "a.1!", "a.2", "b"))
	for event, want := range map[string]string{
		"a.1": "sms pattern name all", "a.2": "pattern all", "b": "later all", "a*": "pattern name all", "a.2*": "pattern all", "c*": "later", "DELIVERY": "sms", "DELIVERY*": "", "a.": "",
	} {
		page, err := s.ListSubscriptions("default", "", model.SubscriptionFilter{Event: event}, 0, 10)
		var ids []string
		for _, x := range page.Items {
			ids = append(ids, x.ID)
		}
		if got := strings.Join(ids, " "); got != want || err != nil {
			t.Errorf("%s: %q, %v; want %q", event, got, err, want)
		}
	}
}

func TestChannels(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	ctx, by, c, s := t.Context(), model.Actor{Name: "system"}, Channels{w}, l.s
	billing := putChannel("B", "x", "y").Change
	one := []model.ObjectChange{{At: "channels[0]", Entity: model.EntityChannel, ID: "B", ChannelChange: &billing}}
	mustDo(t, s, CreateProfile{head(epoch), newProfile(testProfile("default", "p"), nil)})
	for _, want := range []int{1, 0} {
		if out, err := w.Together(ctx, by, one, nil, false); err != nil || len(out) != want {
			t.Fatalf("%+v, %v; want %d changes", out, err, want)
		}
	}
	for _, id := range numbered(maxNamedUsers + 1) {
		mustDo(t, s, subscribeTo(id, "B", "y"))
	}
	mustDo(t, s, subscribeTo("only", "B", "x"))
	for says, err := range map[string]error{
		"instead. Subscriptions: only (account default)": c.Change(ctx, by, putChannel("B", "y").Change),
		"e8 (account default), and more":                 c.Delete(ctx, by, "B"),
		"differs from the channel SMS only in case":      c.Change(ctx, by, putChannel("sms").Change),
		"there is no channel C":                          c.Delete(ctx, by, "C"),
	} {
		if err == nil || !strings.Contains(err.Error()+shown(err), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
	if err := c.Delete(ctx, by, "SMS"); err != nil {
		t.Errorf("deleting nothing of a built-in channel: %v", err)
	}
}

// A step's permission does not pass to the next.
func TestTogether_moved(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	s := prepareCatalogue(t, l.s)
	mustDo(t, s, putChannel("B", "old!"))
	subscribe := func(id string, allow bool) model.ObjectChange {
		x := model.Subscription{Account: "default", Channel: "B", ID: id, ProfileID: "p", Events: []model.EventRef{{Event: "old"}}}
		return model.ObjectChange{Entity: model.EntitySubscription, Subscription: &x, AllowArchived: allow}
	}
	best := model.ObjectChange{Entity: model.EntityAccount, ID: "default", Routing: model.RoutingBest}
	want := func(code model.Code, routing model.Routing, changes ...model.ObjectChange) {
		t.Helper()
		_, err := w.Together(t.Context(), model.Actor{Name: "system"}, changes, nil, false)
		if a, _ := s.Account("default"); model.CodeOf(err) != code || a.Routing != routing {
			t.Errorf("%v and routing %q, want %q and %q", err, a.Routing, code, routing)
		}
	}
	want(model.CodeInvalid, "", best, subscribe("a", true), subscribe("b", false))
	want("", model.RoutingBest, best, subscribe("a", true))
}
