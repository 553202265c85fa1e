package index

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// config is a config state in maps; it is the model.View that the index reads.
type config struct {
	model.View // what the index must not ask for is nil

	index         uint64
	subscriptions map[subKey]model.Subscription
	profiles      map[profileKey]model.Profile
	routing       map[string]model.Routing
}

type subKey struct{ account, channel, id string }

func newConfig() *config {
	return &config{subscriptions: map[subKey]model.Subscription{}, profiles: map[profileKey]model.Profile{}, routing: map[string]model.Routing{}}
}

func (c *config) Index() uint64 { return c.index }

func (c *config) Account(id string) (model.Account, bool) {
	return model.Account{ID: id, Routing: c.routing[id]}, true
}

func (c *config) Subscription(account, channel, id string) (model.Subscription, bool) {
	s, ok := c.subscriptions[subKey{account, channel, id}]
	return s, ok
}

func (c *config) Subscriptions(account string) iter.Seq[model.Subscription] {
	return func(yield func(model.Subscription) bool) {
		for k, s := range c.subscriptions {
			if (account == "" || account == k.account) && !yield(s) {
				return
			}
		}
	}
}

func (c *config) Profile(account, id string) (model.Profile, bool) {
	p, ok := c.profiles[profileKey{account, id}]
	return p, ok
}

func (c *config) Profiles(account string) iter.Seq[model.Profile] {
	return func(yield func(model.Profile) bool) {
		for k, p := range c.profiles {
			if (account == "" || account == k.account) && !yield(p) {
				return
			}
		}
	}
}

func (c *config) put(s model.Subscription) model.Change {
	c.subscriptions[subKey{s.Account, s.Channel, s.ID}] = s
	return model.Change{Entity: model.EntitySubscription, Account: s.Account, Channel: s.Channel, ID: s.ID}
}

func (c *config) remove(account, channel, id string) model.Change {
	delete(c.subscriptions, subKey{account, channel, id})
	return model.Change{Entity: model.EntitySubscription, Account: account, Channel: channel, ID: id, Deleted: true}
}

func (c *config) putProfile(p model.Profile) model.Change {
	c.profiles[profileKey{p.Account, p.ID}] = p
	return model.Change{Entity: model.EntityProfile, Account: p.Account, ID: p.ID}
}

func (c *config) commit(x *Index, changes ...model.Change) {
	c.index++
	x.Committed(c, model.ChangeSet{Index: c.index, Changes: changes})
}

// scan is the plain reading of the contract, against which the index is held.
func (c *config) scan(e *event.Event) []Target {
	byProfile := map[string][]string{}
	type scored struct {
		model.Subscription
		score string // "true" sorts after "false"
	}
	groups := map[string][]scored{}
	var payload struct{ Text string }
	json.Unmarshal(e.Payload, &payload)
	word, _, _ := strings.Cut(strings.ReplaceAll(payload.Text, "!", ""), " ")
	word = strings.ToLower(word)
	short, _, _ := strings.Cut(strings.TrimPrefix(strings.ToLower(strings.ReplaceAll(payload.Text, "!", ",")), "👍, "), ",")
	respelled := e.Resource
	if strings.Contains(e.Resource, phone) {
		respelled = strings.TrimPrefix("+"+e.Resource, "++")
	}
	for _, s := range c.subscriptions {
		if s.Account != e.Account || s.Channel != e.Channel || c.profiles[profileKey{s.Account, s.ProfileID}].Intake() == model.IntakeSkip {
			continue
		}
		names := len(s.Events) == 0
		for _, r := range s.Events {
			prefix, isPattern := strings.CutSuffix(r.Event, "*")
			names = names || r.Event == e.Name || isPattern && s.Channel == "BILLING" && strings.HasPrefix(e.Name, prefix)
		}
		criteria, tuple := len(s.Criteria) == 0, fmt.Sprint(false, false, false)
		for _, t := range s.Criteria {
			if (t.ApplicationID == "" || t.ApplicationID == e.ApplicationID) &&
				(t.EntityID == "" || t.EntityID == e.EntityID) &&
				(t.CallsConfigurationID == "" || t.CallsConfigurationID == e.CallsConfigurationID) {
				criteria, tuple = true, max(tuple, fmt.Sprint(t.CallsConfigurationID != "", t.EntityID != "", t.ApplicationID != ""))
			}
		}
		worded := e.Name == "INBOUND_MESSAGE" && strings.Join(s.Keywords, "") != ""
		whole, exact := worded && slices.Contains(s.Keywords, word), slices.Contains(s.Resources, e.Resource)
		if names && criteria && s.Filter != "false" &&
			(!worded || whole || slices.Contains(s.Keywords, short)) &&
			(len(s.Resources) == 0 || exact || slices.Contains(s.Resources, respelled)) &&
			(len(s.Users) == 0 || slices.Contains(s.Users, e.User)) {
			group := s.GroupID
			if group == "" && (c.routing[s.Account] != model.RoutingBest || s.Channel != "SMS") {
				group = "only " + s.ID
			}
			named := slices.ContainsFunc(s.Events, func(r model.EventRef) bool { return r.Event == e.Name })
			groups[group] = append(groups[group], scored{s, fmt.Sprint(worded, whole, len(s.Resources) > 0, exact, tuple, len(s.Users) > 0, s.Filter != "", named)})
		}
	}
	won := map[string]string{}
	for name, group := range groups {
		s := slices.MinFunc(group, func(a, b scored) int {
			return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.CreatedIndex, b.CreatedIndex), cmp.Compare(a.CreatedStep, b.CreatedStep), cmp.Compare(a.ID, b.ID))
		})
		byProfile[s.ProfileID] = append(byProfile[s.ProfileID], s.ID)
		won[s.ID] = name
	}
	var ts []Target
	for p, ids := range byProfile {
		slices.Sort(ids)
		t := Target{ProfileID: p, SubscriptionIDs: ids}
		for _, id := range ids {
			if won[id] != "only "+id {
				t.Groups = append(t.Groups, won[id])
			}
		}
		ts = append(ts, t)
	}
	slices.SortFunc(ts, func(a, b Target) int { return cmp.Compare(a.ProfileID, b.ProfileID) })
	return ts
}

// source makes random objects out of few values, so that they collide.
type source struct{ n func(below int) int }

func random(seed uint64) source {
	r := rand.New(rand.NewPCG(seed, 1))
	return source{r.IntN}
}

func (r source) of(kind string, n int) string { return kind + strconv.Itoa(r.n(n)) }

// maybe is a value that is often empty.
func (r source) maybe(kind string, n int) string {
	if r.n(3) == 0 {
		return ""
	}
	return r.of(kind, n)
}

func (r source) list(kind string, n int) []string {
	if r.n(2) == 0 {
		return nil
	}
	l := []string{}
	for range r.n(4) {
		l = append(l, r.maybe(kind, n))
	}
	if r.n(40) == 0 {
		for i := range 255 {
			l = append(l, kind+strconv.Itoa(i))
		}
	}
	return l
}

const phone = "441632960100"

// typed turns some values into those that match in more than one way.
func typed(values ...string) []string {
	odd := map[string]string{"r1": phone, "r2": "+" + phone, "r4": "+r0", "k1": "k0,x", "K1": "K0,x", "k2": "👍", "K2": "👍"}
	for i, v := range values {
		values[i] = cmp.Or(odd[v], v)
	}
	return values
}

func (r source) account() string { return r.of("account", 3) }
func (r source) channel() string { return []string{"SMS", "BILLING"}[r.n(2)] }

// name is the name of an event. Some are the beginning of others.
func (r source) name() string {
	return eventNames()[r.n(len(eventNames()))]
}

func eventNames() []string {
	return []string{"EVENT0", "EVENT1", "EVENT17", "a", "a.b", "a.b.c", "a.c", "a/b", "INBOUND_MESSAGE", "INBOUND_MESSAGE", "INBOUND_MESSAGE"}
}

// item is a name, or a pattern that ends anywhere in one.
func (r source) item() string {
	name := r.name()
	if r.n(2) == 0 {
		return name
	}
	return name[:r.n(len(name)+1)] + "*"
}

func (r source) subscription() model.Subscription {
	s := model.Subscription{
		Account: r.account(), Channel: r.channel(), ID: r.of("sub", 60), ProfileID: r.of("profile", 8),
		Resources: typed(r.list("r", 4)...), Users: r.list("u", 4),
		GroupID: []string{"", "", "g", "h"}[r.n(4)], Keywords: typed(r.list("k", 3)...), Filter: []string{"", "", "", "", "true", "false"}[r.n(6)],
		Meta: model.Meta{CreatedIndex: uint64(r.n(4)), CreatedStep: uint16(r.n(3))},
	}
	for range r.n(4) {
		s.Events = append(s.Events, model.EventRef{Event: r.item(), Format: r.maybe("F", 2)})
	}
	if r.n(10) == 0 {
		for i := range []int{maxScanned - 1, 60, 300}[r.n(3)] {
			s.Events = append(s.Events, model.EventRef{Event: "EVENT" + strconv.Itoa(i)})
		}
	}
	for range r.n(4) {
		s.Criteria = append(s.Criteria, model.Criterion{
			ApplicationID: r.maybe("a", 4), EntityID: r.maybe("e", 4), CallsConfigurationID: r.maybe("c", 3),
		})
	}
	return s
}

func (r source) event() *event.Event {
	return &event.Event{
		Account: r.account(), Channel: r.channel(), Name: r.name(),
		ApplicationID: r.maybe("a", 5), EntityID: r.maybe("e", 5), CallsConfigurationID: r.maybe("c", 4),
		Resource: typed(r.maybe("r", 5))[0], User: r.maybe("u", 5), Payload: []byte(`{"text":"` + typed(r.of("K", 4))[0] + `! k0"}`),
	}
}

// change makes one random change of the config.
func (r source) change(c *config) model.Change {
	switch r.n(9) {
	case 0:
		return c.putProfile(model.Profile{Account: r.account(), ID: r.of("profile", 8), Disabled: r.n(2) == 0})
	case 1:
		k := profileKey{r.account(), r.of("profile", 8)}
		delete(c.profiles, k)
		return model.Change{Entity: model.EntityProfile, Account: k.account, ID: k.id, Deleted: true}
	case 8:
		id := r.account()
		c.routing[id] = []model.Routing{"", model.RoutingBest}[r.n(2)]
		return model.Change{Entity: model.EntityAccount, Account: id, ID: id}
	case 2, 3, 4:
		return c.remove(r.account(), r.channel(), r.of("sub", 60))
	}
	return c.put(r.subscription())
}

type profileKey struct{ account, id string }

// Len is how many subscriptions the table holds.
func (t *Table) Len() (n int) {
	for ref := range t.shards.size {
		if s := t.shards.at(ref); s != nil {
			n += s.size
		}
	}
	return n
}

// only returns a table that has nothing but one subscription, whose profile takes events.
func only(s *model.Subscription) *Table {
	u := New().update(nil)
	u.put(s)
	return &u.t
}

func explain(s *model.Subscription, e *event.Event) []string { return new(Filters).Explain(s, e) }
