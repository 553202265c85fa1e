package events

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	pollPath    = "/events/1/profiles/{profileId}/poll"
	confirmPath = "/events/1/profiles/{profileId}/confirm"
)

// pullHandler serves polls and their confirmations.
type pullHandler struct {
	reader rest.ConfigReader
	puller rest.Puller
	audit  *rest.AccessAudit
	polls  *fairshare.Slots
}

func (h *pullHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodGet, Path: pollPath, Scope: model.ScopeEventsRead, Frequent: true, Handle: h.poll},
		{Method: http.MethodPost, Path: confirmPath, Scope: model.ScopeEventsConfirm, Frequent: true, NoQuery: true, Handle: h.confirm},
	}
}

// ready returns once this node knows the latest state of the profile.
func (h *pullHandler) ready(r *rest.Request) error {
	if model.CheckID(r.Param("profileId")) != "" { // INV api-ids-checked
		return model.Errorf(model.CodeNotFound, "there is no profile with this id")
	}
	if err := r.CatchUp(); err != nil {
		return err
	}
	return h.mayPull(r)
}

// mayPull keeps the notices of all accounts from a caller without admin:events.
func (h *pullHandler) mayPull(r *rest.Request) error {
	if model.ScopeAdminEvents.Allows(r.Caller.Scopes) {
		return nil
	}
	for page, more := 0, true; more; page++ {
		subs, err := h.reader.ListSubscriptions(r.Caller.Account, model.ChannelNotices, model.SubscriptionFilter{ProfileID: r.Param("profileId")}, page, model.MaxPageSize)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(subs.Items, func(s model.Subscription) bool { return s.AllAccounts }) {
			return model.Errorf(model.CodeForbidden, "the profile gets the notices of all accounts, so polling it requires the %s scope", model.ScopeAdminEvents)
		}
		more = (page+1)*model.MaxPageSize < subs.Total
	}
	return nil
}

// poll waits for events until the time is over, the caller loses its rights, or the node
// is drained.
func (h *pullHandler) poll(r *rest.Request) error {
	q, err := h.pollQuery(r)
	if err != nil {
		return err
	}
	if err := h.ready(r); err != nil {
		return err
	}
	ctx, leave, err := h.polls.Acquire(r.Context(), r.Caller.Account)
	if err != nil {
		return err
	}
	defer leave()
	ctx, stop := r.WhileAllowed(ctx)
	defer stop()
	page, err := h.puller.Poll(ctx, r.Caller.Account, r.Param("profileId"), q)
	if len(page.Events) > 0 && !r.StateIsFresh() { // it may have missed a revocation or an erasure
		if err = cmp.Or(err, r.CatchUp(), r.Recheck()); err == nil {
			page, err = h.puller.Poll(ctx, r.Caller.Account, r.Param("profileId"), q)
		}
	}
	// Reading events does not take them: those of a refused poll come with the next one.
	if err := cmp.Or(r.Recheck(), err, h.mayPull(r)); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, page)
}

func (h *pullHandler) pollQuery(r *rest.Request) (q event.Poll, _ error) {
	p := r.StrictQuery()
	number := func(name string, def, lo, hi int) int {
		if text, _ := p.One(name); text == "" {
			return def
		}
		return r.IntParam(name, def, lo, hi, &p.Violations)
	}
	q.After, _ = p.One("after")
	q.Limit = number("limit", event.DefaultPollEvents, 1, event.MaxPollEvents)
	q.Wait = time.Duration(number("wait", int(event.DefaultPollWait.Seconds()), 0, int(event.MaxPollWait.Seconds()))) * time.Second
	q.Signed = rest.Choice(p, "signed", "true", "false") == "true"
	return q, p.Err()
}

func (h *pullHandler) confirm(r *rest.Request) error {
	account := r.Caller.Account
	var in struct {
		Cursor string `json:"cursor"`
	}
	if err := r.Decode(&in); err != nil {
		return err
	}
	if in.Cursor == "" {
		return model.Invalid("cursor", "is required: pass the cursor of the last poll whose events you have processed")
	}
	if err := h.ready(r); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.audit.RecordInOtherAccount(ctx, r, account, "events.confirm", r.Param("profileId")); err != nil {
		return err
	}
	done, err := h.puller.Confirm(ctx, account, r.Param("profileId"), in.Cursor)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, done)
}
