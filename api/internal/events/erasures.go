package events

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	erasuresPath = "/events/1/erasures"
	// maxErasureBody has room for the longest list of terms with every character escaped.
	maxErasureBody = 3 << 20
)

// erasureHandler serves erasures.
//
// INV api-erasure-term-hidden: a term is taken only in a body, and is in no response or error.
type erasureHandler struct {
	erasures rest.Erasures
	events   rest.Events
	cluster  rest.Cluster
	lists    *rest.Lister
}

func (h *erasureHandler) routes() []rest.Route {
	const scope = model.ScopeEventsErase
	return []rest.Route{
		{Method: http.MethodPost, Path: erasuresPath, Scope: scope, Params: []string{rest.ParamDryRun}, MaxBody: maxErasureBody, Handle: h.startErasure},
		{Method: http.MethodGet, Path: erasuresPath, Scope: scope, Linearize: true, Handle: h.listErasures},
		{Method: http.MethodGet, Path: erasuresPath + "/{erasureId}", Scope: scope, Linearize: true, Handle: h.getErasure},
	}
}

// guard has the routes of a table, but for posts of events, wait until this node has caught up with erasures.
func (h *erasureHandler) guard(rows []rest.Route) []rest.Route {
	for i, row := range rows {
		if row.Scope == model.ScopeEventsWrite {
			continue
		}
		rows[i].Handle = func(r *rest.Request) error {
			if err := h.erasures.Serves(r.Context()); err != nil {
				return err
			}
			return row.Handle(r)
		}
	}
	return rows
}

type erasureIn struct {
	EventID  *string    `json:"eventId" api:"selector"`
	Search   *string    `json:"search" api:"selector"`
	Value    *string    `json:"value" api:"selector"`
	Searches *[]string  `json:"searches" api:"selector"`
	Values   *[]string  `json:"values" api:"selector"`
	Before   *time.Time `json:"before" api:"selector"`
}

// draft checks the request. A value that was lost on the way must not select everything.
func (in erasureIn) draft(account string) (d model.ErasureDraft, err error) {
	d.Account = account
	var v model.Violations
	var given []string
	if in.EventID != nil {
		given, d.EventID = append(given, "eventId"), *in.EventID
		if msg := event.CheckID(d.EventID); msg != "" {
			v.Add("eventId", "%s", msg)
		}
	}
	if in.Search != nil {
		given, d.Search = append(given, "search"), model.NewSecret(*in.Search)
		if msg := event.CheckErasureSearch(*in.Search); msg != "" {
			v.Add("search", "%s", msg)
		}
	}
	var terms event.ErasureTerms
	if in.Value != nil {
		given, terms.Values = append(given, "value"), []string{*in.Value}
		if msg := event.CheckErasureValue(*in.Value); msg != "" {
			v.Add("value", "%s", msg)
		}
	}
	if in.Searches != nil || in.Values != nil {
		terms.Searches, terms.Values = termList("searches", in.Searches, event.CheckErasureSearch, &v), termList("values", in.Values, event.CheckErasureValue, &v)
		field := "searches"
		if in.Searches == nil {
			field = "values"
		}
		given = append(given, field)
		if terms.Count() > model.MaxErasureTerms {
			return d, model.Invalid(field, "is too long: an erasure has at most %d searches and values together, so send several requests", model.MaxErasureTerms)
		}
	}
	if d.Terms = terms.Count(); d.Terms > 0 {
		d.Search = model.NewSecret(terms.Search())
	}
	if in.Before != nil {
		given, d.Before = append(given, "before"), in.Before.UTC()
		if d.Before.Unix() <= 0 {
			v.Add("before", "must be after 1970-01-01T00:00:00Z")
		}
	}
	switch {
	case len(given) == 0:
		return d, model.Errorf(model.CodeInvalid, "one of eventId, search, value, searches, values and before is required")
	case len(given) > 1:
		v.Add(given[1], "cannot be combined with %s: send only one field, or searches with values", given[0])
	}
	return d, v.Err()
}

// termList checks a list of terms, which may be absent. Its errors name positions, never terms.
func termList(field string, list *[]string, check func(string) string, v *model.Violations) []string {
	if list == nil {
		return nil
	}
	for i, term := range (*list)[:min(len(*list), model.MaxErasureTerms)] {
		if msg := check(term); msg != "" {
			v.Add(rest.ItemPath(field, i), "%s", msg)
		}
	}
	return *list
}

func (h *erasureHandler) startErasure(r *rest.Request) error {
	q := r.StrictQuery() // a misspelt dry run must not erase
	q.Knows(rest.ParamDryRun)
	if err := q.Err(); err != nil {
		return err
	}
	dry, err := r.FlagParam(rest.ParamDryRun)
	if err != nil {
		return err
	}
	var in erasureIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	d, err := in.draft(r.Caller.Account)
	if err != nil {
		return err
	}
	if dry {
		return h.preview(r, d)
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	x, err := h.erasures.Start(ctx, r.Caller.Actor, newEventID(), d)
	if err != nil {
		return err
	}
	r.Header().Set("Location", erasuresPath+"/"+x.ID)
	return h.answer(r, http.StatusAccepted, x)
}

func (h *erasureHandler) preview(r *rest.Request, d model.ErasureDraft) error {
	p, err := h.erasures.Preview(r.Context(), d)
	if err != nil {
		return err
	}
	out := client.ErasurePreview{Events: p.Events, Estimated: p.Estimated, Before: p.Before, AccountID: d.Account, UnreachableNodes: p.Unreachable}
	for _, term := range p.Terms {
		out.TermCounts = append(out.TermCounts, client.ErasureTermCount{Events: term.Events, Estimated: term.Estimated})
	}
	if model.ScopeEventsRead.Allows(r.Caller.Scopes) && h.erasures.Serves(r.Context()) == nil {
		out.Matches = h.matches(r.Context(), d.Account, p.Newest)
	}
	return r.JSON(http.StatusOK, out)
}

// matches loads the events that a dry run shows as examples. One that cannot be read does not fail the count.
func (h *erasureHandler) matches(ctx context.Context, account string, ids []string) []client.ErasureMatch {
	found := make([]client.ErasureMatch, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() {
			if e, err := h.events.EventAt(ctx, account, event.Ref{EventID: id}); err == nil {
				found[i] = client.ErasureMatch{EventID: id, Channel: e.Channel, Event: e.Name, AcceptedAt: e.AcceptedAt}
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(found, func(m client.ErasureMatch) bool { return m.EventID == "" })
}

func (h *erasureHandler) getErasure(r *rest.Request) error {
	missing := model.Errorf(model.CodeNotFound, "there is no such erasure, or it is no longer kept")
	id := r.Param("erasureId")
	if model.CheckID(id) != "" {
		return missing
	}
	x, err := h.erasures.Get(r.Caller.Account, id)
	if err != nil {
		return rest.NotFoundAs(err, missing)
	}
	return h.answer(r, http.StatusOK, x)
}

func (h *erasureHandler) listErasures(r *rest.Request) error {
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	members, err := h.members()
	if err != nil {
		return err
	}
	account := r.Caller.Account
	return rest.RespondList(r, l, func(x model.Erasure) client.Erasure { return erasureWire(x, members) },
		func(page, size int) (model.Page[model.Erasure], error) { return h.erasures.List(account, page, size) },
		func(before uint64, size int) (model.Part[model.Erasure], error) {
			return h.erasures.ListBefore(account, before, size)
		})
}

func (h *erasureHandler) answer(r *rest.Request, status int, x model.Erasure) error {
	members, err := h.members()
	if err != nil {
		return err
	}
	return r.JSON(status, erasureWire(x, members))
}

// members returns the progress of the present members, of which the leader may have recorded none yet.
func (h *erasureHandler) members() (members []model.ErasureProgress, err error) {
	known, err := h.erasures.Progress()
	for _, n := range h.cluster.Nodes() {
		p := model.ErasureProgress{Node: n.NodeID, Away: !n.Live}
		if i := slices.IndexFunc(known, func(k model.ErasureProgress) bool { return k.Node == n.NodeID }); i >= 0 {
			p = known[i]
		}
		members = append(members, p)
	}
	return members, err
}

func erasureWire(x model.Erasure, members []model.ErasureProgress) client.Erasure {
	out := client.Erasure{
		ErasureID: x.ID, State: client.ErasureRunning, Kind: x.Kind, EventID: x.EventID, Before: x.Before, Events: x.Events, Estimated: x.Estimated,
		AccountID: x.Account, CreatedAt: x.CreatedAt, CreatedBy: x.CreatedBy, FinishedAt: x.FinishedAt,
	}
	if x.Kind == model.ErasureOfAccount {
		out.DeletedAccountID = model.AccountOf(x.Of)
		out.AccountID = out.DeletedAccountID
	}
	if x.Kind == model.ErasureOfSearch {
		out.Terms = cmp.Or(x.Terms, 1)
	}
	switch {
	case x.FinishedAt.IsZero():
	case x.Unreadable:
		out.State, out.Problems = client.ErasureFailed, []string{"a node could not decrypt the search term: check belfry cluster master-keys status, then start the erasure again"}
	default:
		out.State = client.ErasureDone
	}
	for _, p := range members {
		if !x.WaitsFor(p) {
			continue
		}
		out.WaitingFor = append(out.WaitingFor, p.Node)
		if p.Away {
			out.UnreachableNodes = append(out.UnreachableNodes, p.Node)
		}
		if p.Problem != "" {
			out.Problems = append(out.Problems, "node "+p.Node+" "+p.Problem)
		}
	}
	return out
}
