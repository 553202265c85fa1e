package api

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	pollPath    = "/events/1/profiles/{profileId}/poll"
	confirmPath = "/events/1/profiles/{profileId}/confirm"

	defaultAccountPolls = 256
	defaultPolls        = 1024
)

// Puller serves the receivers of pull profiles. CodeNotFound: there is no such profile;
// CodeConflict: it cannot be polled; CodeInvalid: the cursor is not one of it.
type Puller interface {
	// Poll returns a page without events if ctx ends while it waits.
	Poll(ctx context.Context, account, profileID string, q event.Poll) (event.PollPage, error)
	// Confirm returns when the events that the cursor covers are settled.
	Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error)
}

func (s *Server) pullRoutes() []route {
	return []route{
		{method: http.MethodGet, path: pollPath, scope: model.ScopeEventsRead, frequent: true, handle: s.poll},
		{method: http.MethodPost, path: confirmPath, scope: model.ScopeEventsConfirm, frequent: true, handle: s.confirm},
	}
}

// puller returns the Puller once this node knows the latest state of the profile.
func (r *request) puller() (Puller, error) {
	if r.s.o.Puller == nil {
		return nil, model.Errorf(model.CodeUnavailable, "this node cannot serve pull profiles yet: try again later")
	}
	if model.CheckID(r.param("profileId")) != "" { // INV api-ids-checked
		return nil, model.Errorf(model.CodeNotFound, "there is no profile with this id")
	}
	return r.s.o.Puller, r.catchUp()
}

// poll waits for events until the time is over, the caller loses its rights, or the node
// is drained.
func (s *Server) poll(r *request) error {
	q, err := r.pollQuery()
	if err != nil {
		return err
	}
	puller, err := r.puller()
	if err != nil {
		return err
	}
	ctx, leave, err := s.polls.Acquire(r.ctx(), r.caller.account)
	if err != nil {
		return err
	}
	defer leave()
	ctx, stop := r.whileAllowed(ctx)
	defer stop()
	page, err := puller.Poll(ctx, r.caller.account, r.param("profileId"), q)
	if len(page.Events) > 0 && !s.auth.newcomers.fresh() { // it may have missed a revocation
		err = cmp.Or(err, r.catchUp())
	}
	// Reading events does not take them: those of a refused poll come with the next one.
	if err := cmp.Or(r.recheck(), err); err != nil {
		return err
	}
	return r.json(http.StatusOK, page)
}

func (r *request) pollQuery() (q event.Poll, _ error) {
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

func (s *Server) confirm(r *request) error {
	if err := r.noQuery(); err != nil {
		return err
	}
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
	puller, err := r.puller()
	if err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := r.auditReplay(ctx, account, "events.confirm", r.param("profileId")); err != nil {
		return err
	}
	done, err := puller.Confirm(ctx, account, r.param("profileId"), in.Cursor)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, done)
}
