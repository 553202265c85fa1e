package api

import (
	"context"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/internal/wire"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const erasuresPath = "/events/1/erasures"

// Erasures starts and reads the jobs that erase events. Accounts are named by their ids.
type Erasures interface {
	// Start returns when the job is committed. CodeLimit: too many are running.
	Start(ctx context.Context, by model.Actor, id string, d model.ErasureDraft) (model.Erasure, error)
	// Preview counts the events that Start would erase.
	Preview(ctx context.Context, d model.ErasureDraft) (model.ErasurePreview, error)
	Get(account, id string) (model.Erasure, error)
	List(account string, page, size int) (model.Page[model.Erasure], error)
	ListBefore(account string, before uint64, size int) (model.Part[model.Erasure], error)
	// Progress is what is known of the members while jobs are running.
	Progress() ([]model.ErasureProgress, error)
	// Serves returns CodeUnavailable while this node may have missed an erasure.
	Serves(ctx context.Context) error
}

// erasureHandler serves erasures.
//
// INV api-erasure-term-hidden: a search term is taken only in a body, and is in no response or error.
type erasureHandler struct {
	erasures Erasures
	cluster  Cluster
	lists    *lister
}

func (h *erasureHandler) routes() []route {
	const scope = model.ScopeEventsErase
	return requires(h.erasures, "erasures are not available on this node yet: try again later", []route{
		{method: http.MethodPost, path: erasuresPath, scope: scope, params: []string{paramDryRun}, handle: h.startErasure},
		{method: http.MethodGet, path: erasuresPath, scope: scope, read: true, handle: h.listErasures},
		{method: http.MethodGet, path: erasuresPath + "/{erasureId}", scope: scope, read: true, handle: h.getErasure},
	})
}

// guard has the routes of a table, but for posts of events, wait until this node has caught up with erasures.
func (h *erasureHandler) guard(rows []route) []route {
	for i, row := range rows {
		if h.erasures == nil || row.scope == model.ScopeEventsWrite {
			continue
		}
		rows[i].handle = func(r *request) error {
			if err := h.erasures.Serves(r.ctx()); err != nil {
				return err
			}
			return row.handle(r)
		}
	}
	return rows
}

type erasureIn struct {
	EventID *string    `json:"eventId"`
	Search  *string    `json:"search"`
	Before  *time.Time `json:"before"`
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
		if msg := model.CheckText(*in.Search, 1, event.MaxFieldLength); msg != "" {
			v.Add("search", "%s", msg)
		} else if _, err := event.NewErasure(account, time.Time{}, "", *in.Search); err != nil {
			v.Add("search", "%v", err)
		}
	}
	if in.Before != nil {
		given, d.Before = append(given, "before"), in.Before.UTC()
		if d.Before.Unix() <= 0 {
			v.Add("before", "must be after 1970-01-01T00:00:00Z")
		}
	}
	switch {
	case len(given) == 0:
		return d, model.Errorf(model.CodeInvalid, "one of eventId, search and before is required")
	case len(given) > 1:
		v.Add(given[1], "cannot be combined with %s: send only one of eventId, search and before", given[0])
	}
	return d, v.Err()
}

func (h *erasureHandler) startErasure(r *request) error {
	q := r.strictQuery() // a misspelt dry run must not erase
	q.knows(paramDryRun)
	if err := q.err(); err != nil {
		return err
	}
	dry, err := r.flagParam(paramDryRun)
	if err != nil {
		return err
	}
	var in erasureIn
	if err := r.decode(&in); err != nil {
		return err
	}
	d, err := in.draft(r.caller.account)
	if err != nil {
		return err
	}
	if dry {
		p, err := h.erasures.Preview(r.ctx(), d)
		if err != nil {
			return err
		}
		return r.json(http.StatusOK, wire.ErasurePreview{Events: p.Events, Estimated: p.Estimated, Before: p.Before, UnreachableNodes: p.Unreachable})
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	x, err := h.erasures.Start(ctx, r.caller.actor, newEventID(), d)
	if err != nil {
		return err
	}
	r.header().Set("Location", erasuresPath+"/"+x.ID)
	return h.answer(r, http.StatusAccepted, x)
}

func (h *erasureHandler) getErasure(r *request) error {
	missing := model.Errorf(model.CodeNotFound, "there is no such erasure, or it is no longer kept")
	id := r.param("erasureId")
	if model.CheckID(id) != "" {
		return missing
	}
	x, err := h.erasures.Get(r.caller.account, id)
	if err != nil {
		return notFoundAs(err, missing)
	}
	return h.answer(r, http.StatusOK, x)
}

func (h *erasureHandler) listErasures(r *request) error {
	l, err := h.lists.listing(r)
	if err != nil {
		return err
	}
	members, err := h.members()
	if err != nil {
		return err
	}
	account := r.caller.account
	return answerList(r, l, func(x model.Erasure) wire.Erasure { return erasureWire(x, members) },
		func(page, size int) (model.Page[model.Erasure], error) { return h.erasures.List(account, page, size) },
		func(_ OlderLists, before uint64, size int) (model.Part[model.Erasure], error) {
			return h.erasures.ListBefore(account, before, size)
		})
}

func (h *erasureHandler) answer(r *request, status int, x model.Erasure) error {
	members, err := h.members()
	if err != nil {
		return err
	}
	return r.json(status, erasureWire(x, members))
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

func erasureWire(x model.Erasure, members []model.ErasureProgress) wire.Erasure {
	out := wire.Erasure{
		ErasureID: x.ID, State: wire.ErasureRunning, Kind: x.Kind, EventID: x.EventID, Before: x.Before, Events: x.Events, Estimated: x.Estimated,
		CreatedAt: x.CreatedAt, CreatedBy: x.CreatedBy, FinishedAt: x.FinishedAt,
	}
	if x.Kind == model.ErasureOfAccount {
		out.DeletedAccountID = model.AccountOf(x.Of)
	}
	switch {
	case x.FinishedAt.IsZero():
	case x.Unreadable:
		out.State, out.Problems = wire.ErasureFailed, []string{"a node could not decrypt the search term: check belfry keys status, then start the erasure again"}
	default:
		out.State = wire.ErasureDone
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
