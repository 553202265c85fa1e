package events

import (
	"cmp"
	"net/http"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const searchPath = "/search/1/results"

// MaxFound is how many results of each kind a search has at most; defaultFound is how many
// without a limit parameter.
const (
	MaxFound     = 50
	defaultFound = 10
)

// searchedEntities are the kinds of stored objects in the order of the results, each with
// the scope that reading it takes.
var searchedEntities = []struct {
	entity model.Entity
	scope  model.Scope
}{
	{model.EntityAccount, model.ScopeAccountsManage},
	{model.EntitySubscription, model.ScopeSubscriptionsRead},
	{model.EntityProfile, model.ScopeSubscriptionsRead},
	{model.EntitySecurity, model.ScopeSubscriptionsRead},
	{model.EntityCertificate, model.ScopeSubscriptionsRead},
	{model.EntityKey, model.ScopeAccountsManage},
	{model.EntityUser, model.ScopeAccountsManage},
}

// searchHandler serves the search across objects and events.
type searchHandler struct {
	reader  rest.ConfigReader
	cluster rest.Cluster
	archive rest.Archive
	finder  rest.Finder
	audit   *rest.AccessAudit
}

// The route does not wait for a leader: people search most when something is down.
func (h *searchHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: searchPath, Scope: rest.ScopeCaller, Frequent: true, Handle: h.searchEverything}}
}

type (
	resultsOut struct {
		Objects     []client.FoundObject `json:"objects"`
		Events      []eventFound         `json:"events"`
		More        []string             `json:"more,omitempty"`
		Unreachable []string             `json:"unreachableNodes,omitempty"`
		event.Coverage
	}
	eventFound struct {
		AccountID string       `json:"accountId"`
		Event     eventSummary `json:"event"`
	}
)

// searching is one search under way.
//
// INV api-search-within-scopes: a search finds only what its caller could read.
type searching struct {
	h          *searchHandler
	r          *rest.Request
	term, text string // as it was typed, and trimmed
	limit      int
	everywhere bool // objects of all accounts
	out        resultsOut
}

func (h *searchHandler) searchEverything(r *rest.Request) error {
	p := r.StrictQuery()
	p.Knows("limit")
	term := p.Term("q")
	q := searching{h: h, r: r, term: term, text: cmp.Or(rest.Trimmed(term), strings.TrimSpace(term)), out: resultsOut{Objects: []client.FoundObject{}, Events: []eventFound{}}}
	if q.text == "" && p.Violations.Empty() {
		p.Violations.Add("q", "is required: an id, a name, a phone number or a URL")
	}
	q.limit, q.everywhere = r.IntParam("limit", defaultFound, 1, MaxFound, &p.Violations), q.may(model.ScopeAdminAccounts)
	only := rest.Choice(p, "only", "objects", "events")
	if err := p.Err(); err != nil {
		return err
	}
	var steps []func() error
	if only != "events" {
		steps = append(steps, q.account, q.objects, q.replays, q.deadLetter, q.nodes)
	}
	if only != "objects" {
		steps = append(steps, q.events)
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return r.JSON(http.StatusOK, q.out)
}

func (q *searching) may(scope model.Scope) bool { return scope.Allows(q.r.Caller.Scopes) }

func (q *searching) occursIn(s string) bool {
	return strings.Contains(strings.ToLower(s), strings.ToLower(q.text))
}

// add takes the objects of a kind up to the limit.
func (q *searching) add(kind string, found ...model.FoundObject) {
	if len(found) > q.limit {
		found, q.out.More = found[:q.limit], append(q.out.More, kind)
	}
	for _, o := range found {
		q.out.Objects = append(q.out.Objects, client.FoundObject{Kind: kind, AccountID: o.Account, ID: o.ID, Channel: o.Channel, Name: o.Name, URL: model.MaskURL(o.URL)})
	}
}

func (q *searching) objects() error {
	for _, kind := range searchedEntities {
		if !q.may(kind.scope) {
			continue
		}
		found, err := q.h.finder.FindObjects(q.r.Context(), model.ObjectSearch{
			Entity: kind.entity, Account: q.r.Caller.Account, Everywhere: q.everywhere, Text: q.text, Limit: q.limit + 1,
		})
		if err != nil {
			return err
		}
		q.add(string(kind.entity), found...)
	}
	return nil
}

// account finds another account by its whole id, for a caller who may open its events
// and cannot list accounts.
func (q *searching) account() error {
	if q.everywhere || !q.r.ReachesAllAccounts() || !q.may(model.ScopeEventsRead) || q.text == q.r.Caller.Account || model.CheckID(q.text) != "" {
		return nil
	}
	a, err := q.h.reader.Account(q.text)
	if err == nil {
		q.add(string(model.EntityAccount), model.FoundObject{Account: a.ID, ID: a.ID, Name: a.Name})
	}
	return rest.NotFoundAs(err, nil)
}

func (q *searching) replays() error {
	return q.byID("replay", func(a rest.Archive) error {
		_, err := a.ReplayJob(q.r.Context(), q.r.Caller.Account, q.text)
		return err
	})
}

func (q *searching) deadLetter() error {
	return q.byID("dead-letter", func(a rest.Archive) error {
		_, err := a.DeadLetter(q.r.Context(), q.r.Caller.Account, q.text)
		return err
	})
}

// byID finds something of the caller's account whose whole id is the text.
func (q *searching) byID(kind string, read func(rest.Archive) error) error {
	if !q.may(model.ScopeEventsRead) || model.CheckID(q.text) != "" {
		return nil
	}
	err := read(q.h.archive)
	if err == nil {
		q.add(kind, model.FoundObject{Account: q.r.Caller.Account, ID: q.text})
	}
	return rest.NotFoundAs(err, nil)
}

func (q *searching) nodes() error {
	if !q.may(model.ScopeAdminCluster) {
		return nil
	}
	var found []model.FoundObject
	for _, n := range q.h.cluster.Nodes() {
		if q.occursIn(n.NodeID) {
			found = append(found, model.FoundObject{ID: n.NodeID})
		}
	}
	q.add("node", found...)
	return nil
}

func (q *searching) events() error {
	if !q.may(model.ScopeEventsRead) {
		return nil
	}
	account := q.r.Caller.Account
	if q.r.ReachesAllAccounts() {
		account = event.AnyAccount
	}
	found, err := q.h.finder.FindEvents(q.r.Context(), account, q.term, q.limit)
	for _, rec := range found.Records {
		if err := q.h.audit.RecordView(q.r, rec.Account); err != nil {
			return err
		}
		q.out.Events = append(q.out.Events, eventFound{rec.Account, summaryWire(rec)})
	}
	if found.More {
		q.out.More = append(q.out.More, "event")
	}
	q.out.Unreachable, q.out.Coverage = found.Unreachable, found.Coverage
	return err
}
