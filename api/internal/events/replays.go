package events

import (
	"context"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const replaysPath = "/events/1/replays"

// replayHandler serves replays.
type replayHandler struct {
	reader  rest.ConfigReader
	archive rest.Archive
	audit   *rest.AccessAudit
}

func (h *replayHandler) routes() []rest.Route {
	const one, recovery = replaysPath + "/{replayId}", "/events/1/profiles/{profileId}/recover"
	return []rest.Route{
		{Method: http.MethodPost, Path: recovery, Scope: model.ScopeEventsResend, Delivers: true, NoQuery: true, Handle: h.startHandler(h.readRecovery)},
		{Method: http.MethodPost, Path: recovery + "/count", Scope: model.ScopeEventsRead, ReadOnly: true, NoQuery: true, Handle: h.countRecovery},
		{Method: http.MethodPost, Path: replaysPath, Scope: model.ScopeEventsResend, Delivers: true, NoQuery: true, Handle: h.startHandler(h.readReplay)},
		{Method: http.MethodPost, Path: replaysPath + "/count", Scope: model.ScopeEventsRead, ReadOnly: true, NoQuery: true, Handle: h.countReplay},
		{Method: http.MethodGet, Path: replaysPath, Scope: model.ScopeEventsRead, NoQuery: true, Handle: h.listReplays},
		{Method: http.MethodGet, Path: one, Scope: model.ScopeEventsRead, NoQuery: true, Handle: h.getReplay},
		{Method: http.MethodPost, Path: one + "/cancel", Scope: model.ScopeEventsResend, NoQuery: true, NoBody: true, Handle: h.cancelReplay},
	}
}

type (
	replayIn struct {
		Filter event.DeadFilter `json:"filter" api:"selector"`
		Rate   *int             `json:"rate"`
		All    bool             `json:"all"`

		sinceCreation bool // of a recovery
	}
	recoveryIn struct {
		From time.Time `json:"from"`
		To   time.Time `json:"to" api:"selector"`
		Rate *int      `json:"rate"`

		SinceCreation bool `json:"sinceCreation"`
	}
	replaysOut struct {
		Replays []event.ReplayJob `json:"replays"`
	}
)

// check completes the request and says what is wrong with it.
func (in *replayIn) check(c *model.Catalogue) error {
	var v model.Violations
	checkDeadFilter(c, &in.Filter, "filter.", &v)
	if s := in.Filter.Status; s != "" && !slices.Contains(event.ReplayStatuses(), s) {
		v.Add("filter.status", "must be DEAD, PENDING, RETRYING, DELIVERED, UNDELIVERED or ANY; dropped deliveries no longer have a destination")
	}
	if in.Filter.CatchesUp() {
		checkCatchUpFilter(&in.Filter, &v)
	}
	if in.Filter.Recover {
		v.Add("filter.recover", "cannot be set: start a recovery with POST /events/1/profiles/{profileId}/recover")
	}
	in.Filter.From, in.Filter.To = in.Filter.From.UTC(), in.Filter.To.UTC()
	switch empty := in.Filter == (event.DeadFilter{}); {
	case empty && !in.All: // a filter that was lost on the way must not select everything
		v.Add("filter", `must not be empty: to replay every dead letter, send "all": true instead`)
	case !empty && in.All:
		v.Add("all", "cannot be combined with a filter")
	}
	in.checkRate(&v)
	return v.Err()
}

func (in *replayIn) checkRate(v *model.Violations) {
	if in.Rate == nil {
		in.Rate = new(in.Filter.DefaultRate())
	}
	if *in.Rate < 1 || *in.Rate > event.MaxReplayRate {
		v.Add("rate", "must be a whole number between 1 and %d", event.MaxReplayRate)
	}
}

func checkCatchUpFilter(f *event.DeadFilter, v *model.Violations) {
	if msg := model.CheckID(f.SubscriptionID); msg != "" {
		v.Add("filter.subscriptionId", "%s", msg)
	}
	if f.Channel == "" {
		v.Add("filter.channel", "is required with a subscriptionId: set the channel of the subscription")
	}
	if f.From.IsZero() {
		v.Add("filter.from", "is required with a subscriptionId: set the time to catch up from")
	}
	if f.Status != "" {
		v.Add("filter.status", "cannot be combined with a subscriptionId: a catch-up sends the events that have no delivery to the profile")
	}
}

// checkCatchUp refuses a subscription that does not exist, and a caller who may not read what it would get.
//
// INV api-catch-up-reads: a catch-up sends payloads to a destination that was not meant to have
// them, and that the caller may have chosen.
func (h *replayHandler) checkCatchUp(r *rest.Request, f *event.DeadFilter) error {
	if !model.ScopeEventsRead.Allows(r.Caller.Scopes) {
		return model.Errorf(model.CodeForbidden, "catching up also requires the scope %s, because it sends past events to a new destination", model.ScopeEventsRead)
	}
	if err := r.CatchUp(); err != nil { // it may have been corrected through another node just now
		return err
	}
	var v model.Violations
	switch sub, err := h.reader.Subscription(r.Caller.Account, f.Channel, f.SubscriptionID); {
	case model.CodeOf(err) == model.CodeNotFound:
		v.Add("filter.subscriptionId", "there is no subscription %q in this channel: check the spelling", f.SubscriptionID)
	case err != nil:
		return err
	case f.ProfileID != "" && f.ProfileID != sub.ProfileID:
		v.Add("filter.profileId", "is not the profile of the subscription: leave it out")
	}
	return v.Err()
}

// checkReplayProfile refuses a misspelt profile. The dead letters of a deleted one can be
// replayed, which drops them.
func (h *replayHandler) checkReplayProfile(ctx context.Context, r *rest.Request, account string, f event.DeadFilter) error {
	if f.ProfileID == "" {
		return nil
	}
	_, err := h.reader.Profile(account, f.ProfileID)
	if model.CodeOf(err) == model.CodeNotFound { // it may have been created through another node just now
		if err = r.CatchUp(); err == nil {
			_, err = h.reader.Profile(account, f.ProfileID)
		}
	}
	if model.CodeOf(err) != model.CodeNotFound {
		return err
	}
	if !f.Walks() {
		page, err := h.archive.DeadLetters(ctx, account, event.DeadFilter{ProfileID: f.ProfileID}, time.Time{}, 1)
		if len(page.DeadLetters) > 0 || !page.Next.IsZero() || err != nil {
			return err
		}
	}
	var v model.Violations
	v.Add("filter.profileId", "there is no profile %q: check the spelling", f.ProfileID)
	return v.Err()
}

// readReplay reads a request to start or count a replay.
func (h *replayHandler) readReplay(r *rest.Request) (in replayIn, _ error) {
	if err := r.Decode(&in); err != nil {
		return in, err
	}
	if err := in.check(r.Catalogue()); err != nil {
		return in, err
	}
	if f := &in.Filter; r.Route.Changes() && f.Status.Includes(event.StatusDelivered) && f.From.IsZero() && f.EventID == "" {
		return in, model.Invalid("filter.from", "is required to send delivered events again: set the time to begin at, or an eventId")
	}
	if in.Filter.CatchesUp() {
		return in, h.checkCatchUp(r, &in.Filter)
	}
	return in, h.checkReplayProfile(r.Context(), r, r.Caller.Account, in.Filter)
}

// readRecovery reads a request to start or count a recovery. INV api-catch-up-reads.
func (h *replayHandler) readRecovery(r *rest.Request) (in replayIn, _ error) {
	if !model.ScopeEventsRead.Allows(r.Caller.Scopes) {
		return in, model.Errorf(model.CodeForbidden, "recovering events also requires the scope %s, because it sends past events that the endpoint never had", model.ScopeEventsRead)
	}
	var body recoveryIn
	if err := r.Decode(&body); err != nil {
		return in, err
	}
	in = replayIn{Filter: event.DeadFilter{Recover: true, ProfileID: r.Param("profileId"), From: body.From.UTC(), To: body.To.UTC()}, Rate: body.Rate}
	var v model.Violations
	if body.From.IsZero() {
		v.Add("from", "is required: set the time since when events were missed")
	}
	rest.CheckRange(body.From, body.To, "", &v)
	in.checkRate(&v)
	if v.Err() != nil {
		return in, v.Err()
	}
	if model.CheckID(in.Filter.ProfileID) != "" {
		return in, rest.ProfileNotFound()
	}
	if err := r.CatchUp(); err != nil { // it may have been repaired through another node just now
		return in, err
	}
	p, err := h.reader.Profile(r.Caller.Account, in.Filter.ProfileID)
	if err != nil {
		return in, rest.NotFoundAs(err, rest.ProfileNotFound())
	}
	in.sinceCreation = body.SinceCreation
	if body.SinceCreation && body.From.Before(p.CreatedAt) {
		in.Filter.From = p.CreatedAt.UTC()
	}
	return in, nil
}

func (h *replayHandler) countReplay(r *rest.Request) error {
	in, err := h.readReplay(r)
	if err != nil {
		return err
	}
	n, err := h.archive.CountReplay(r.Context(), r.Caller.Account, in.Filter)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, n)
}

func (h *replayHandler) countRecovery(r *rest.Request) error {
	in, err := h.readRecovery(r)
	if err != nil {
		return err
	}
	n, err := h.archive.CountReplay(r.Context(), r.Caller.Account, in.Filter)
	if err != nil {
		return err
	}
	out := client.RecoveryCount{
		Recovery: n.Kinds, Count: n.Count, Unrecoverable: n.Skipped.Total(), Skipped: n.Skipped, Earlier: n.Earlier, More: n.More, MayRepeat: n.MayRepeat, Coverage: n.Coverage,
	}
	if in.sinceCreation {
		out.From = in.Filter.From
	}
	return r.JSON(http.StatusOK, out)
}

// startHandler returns a handler that decodes a job with read, and starts it.
func (h *replayHandler) startHandler(read func(*rest.Request) (replayIn, error)) func(*rest.Request) error {
	return func(r *rest.Request) error {
		in, err := read(r)
		if err != nil {
			return err
		}
		return h.startReplay(r, &in)
	}
}

// startReplay makes a job that sends deliveries again, catches a subscription up, or recovers a profile's events.
func (h *replayHandler) startReplay(r *rest.Request, in *replayIn) (err error) {
	ctx, cancel := r.WriteContext()
	defer cancel()
	account, id := r.Caller.Account, newEventID()
	switch f := &in.Filter; { // the first two also in the caller's own account: they decide who gets events
	case f.CatchesUp():
		err = h.audit.Record(ctx, r, account, "subscription.catch-up", f.Channel+"/"+f.SubscriptionID)
	case f.Recover:
		err = h.audit.Record(ctx, r, account, "profile.recover", f.ProfileID)
	default:
		err = h.audit.RecordInOtherAccount(ctx, r, account, "replay.start", id)
	}
	if err != nil {
		return err
	}
	job, err := h.archive.StartReplay(ctx, event.ReplayJob{
		Account: account, ID: id, Filter: in.Filter, Rate: *in.Rate, CreatedBy: r.Caller.Actor.Name,
	})
	if err != nil {
		return err
	}
	r.Header().Set("Location", replaysPath+"/"+job.ID)
	return r.JSON(http.StatusAccepted, job)
}

// listReplays shows the jobs of the account, newest first. There are at most
// event.MaxReplays of them.
func (h *replayHandler) listReplays(r *rest.Request) error {
	jobs, err := h.archive.Replays(r.Context(), r.Caller.Account)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, replaysOut{Replays: rest.NonNil(jobs)})
}

func (h *replayHandler) getReplay(r *rest.Request) error {
	id := r.Param("replayId")
	if model.CheckID(id) != "" {
		return errNoReplay()
	}
	job, err := h.archive.ReplayJob(r.Context(), r.Caller.Account, id)
	return h.replayJob(r, job, err)
}

// cancelReplay ends a job; one that is over stays as it is.
func (h *replayHandler) cancelReplay(r *rest.Request) error {
	account := r.Caller.Account
	id := r.Param("replayId")
	if model.CheckID(id) != "" {
		return errNoReplay()
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if account != r.Caller.OwnAccount() { // what is not there or over leaves no record
		if job, err := h.archive.ReplayJob(ctx, account, id); err != nil || job.State != event.ReplayRunning {
			return h.replayJob(r, job, err)
		}
	}
	if err := h.audit.RecordInOtherAccount(ctx, r, account, "replay.cancel", id); err != nil {
		return err
	}
	job, err := h.archive.CancelReplay(ctx, account, id)
	return h.replayJob(r, job, err)
}

// replayJob answers with a job.
func (h *replayHandler) replayJob(r *rest.Request, job event.ReplayJob, err error) error {
	if err != nil {
		return rest.NotFoundAs(err, errNoReplay())
	}
	return r.JSON(http.StatusOK, job)
}

func errNoReplay() error {
	return model.Errorf(model.CodeNotFound, "there is no such replay, or it is no longer kept")
}
