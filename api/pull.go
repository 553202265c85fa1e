package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	pollPath    = "/events/1/profiles/{profileId}/poll"
	confirmPath = "/events/1/profiles/{profileId}/confirm"
)

// Puller serves the receivers of pull profiles. CodeNotFound: there is no such profile;
// CodeConflict: it cannot be polled; CodeInvalid: the cursor is not one of it.
type Puller interface {
	// Poll returns a page without events if ctx ends while it waits.
	Poll(ctx context.Context, account, profileID string, q event.Poll) (event.PollPage, error)
	// Confirm returns when the events that the cursor covers are settled.
	Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error)
}

// pullHandler serves polls and their confirmations.
type pullHandler struct {
	reader ConfigReader
	puller Puller
	audit  *views
	polls  *fairshare.Slots
}

func (h *pullHandler) routes() []route {
	return []route{
		{method: http.MethodGet, path: pollPath, scope: model.ScopeEventsRead, frequent: true, handle: h.poll},
		{method: http.MethodPost, path: confirmPath, scope: model.ScopeEventsConfirm, frequent: true, noQuery: true, handle: h.confirm},
	}
}

// ready returns once this node knows the latest state of the profile.
func (h *pullHandler) ready(r *request) error {
	if h.puller == nil {
		return model.Errorf(model.CodeUnavailable, "polling is not available on this node yet: try again later")
	}
	if model.CheckID(r.param("profileId")) != "" { // INV api-ids-checked
		return model.Errorf(model.CodeNotFound, "there is no profile with this id")
	}
	if err := r.catchUp(); err != nil {
		return err
	}
	return h.mayPull(r)
}

// mayPull keeps the notices of all accounts from a caller without admin:events.
func (h *pullHandler) mayPull(r *request) error {
	if model.ScopeAdminEvents.Allows(r.caller.scopes) {
		return nil
	}
	for page, more := 0, true; more; page++ {
		subs, err := h.reader.ListSubscriptions(r.caller.account, model.ChannelNotices, model.SubscriptionFilter{ProfileID: r.param("profileId")}, page, model.MaxPageSize)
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
func (h *pullHandler) poll(r *request) error {
	q, err := h.pollQuery(r)
	if err != nil {
		return err
	}
	if err := h.ready(r); err != nil {
		return err
	}
	ctx, leave, err := h.polls.Acquire(r.ctx(), r.caller.account)
	if err != nil {
		return err
	}
	defer leave()
	ctx, stop := r.whileAllowed(ctx)
	defer stop()
	page, err := h.puller.Poll(ctx, r.caller.account, r.param("profileId"), q)
	if len(page.Events) > 0 && !r.fresh() { // it may have missed a revocation or an erasure
		if err = cmp.Or(err, r.catchUp(), r.recheck()); err == nil {
			page, err = h.puller.Poll(ctx, r.caller.account, r.param("profileId"), q)
		}
	}
	// Reading events does not take them: those of a refused poll come with the next one.
	if err := cmp.Or(r.recheck(), err, h.mayPull(r)); err != nil {
		return err
	}
	return r.json(http.StatusOK, page)
}

func (h *pullHandler) pollQuery(r *request) (q event.Poll, _ error) {
	p := r.strictQuery()
	number := func(name string, def, lo, hi int) int {
		if text, _ := p.one(name); text == "" {
			return def
		}
		return r.intParam(name, def, lo, hi, &p.v)
	}
	q.After, _ = p.one("after")
	q.Limit = number("limit", event.DefaultPollEvents, 1, event.MaxPollEvents)
	q.Wait = time.Duration(number("wait", int(event.DefaultPollWait.Seconds()), 0, int(event.MaxPollWait.Seconds()))) * time.Second
	q.Signed = choice(p, "signed", "true", "false") == "true"
	return q, p.err()
}

func (h *pullHandler) confirm(r *request) error {
	account := r.caller.account
	var in struct {
		Cursor string `json:"cursor"`
	}
	if err := r.decode(&in); err != nil {
		return err
	}
	if in.Cursor == "" {
		return model.Invalid("cursor", "is required: pass the cursor of the last poll whose events you have processed")
	}
	if err := h.ready(r); err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.audit.auditReplay(ctx, r, account, "events.confirm", r.param("profileId")); err != nil {
		return err
	}
	done, err := h.puller.Confirm(ctx, account, r.param("profileId"), in.Cursor)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, done)
}
