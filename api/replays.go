package api

import (
	"context"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	replaysPath = "/events/1/replays"
	// maxProfilePages is how many pages of dead letters are searched for a profile that does
	// not exist. If there are more, its replay is accepted.
	maxProfilePages = 100
)

// ReplayAudit writes to the audit log of an account what callers of other accounts
// do about its dead letters.
type ReplayAudit interface {
	// AuditReplay returns when the record is committed. id is that of the replay or
	// the delivery.
	AuditReplay(ctx context.Context, by model.Actor, account, action, id string) error
}

// ReplayCounter counts what a replay would send. An Archive may implement it; otherwise counts answer 503.
type ReplayCounter interface {
	// CountReplay refuses a filter for the reasons that StartReplay would.
	CountReplay(ctx context.Context, account string, f event.DeadFilter) (event.ReplayCount, error)
}

// replayHandler serves replays.
type replayHandler struct {
	reader  ConfigReader
	archive Archive
	counter ReplayCounter // may be nil
	audit   *views
}

func (h *replayHandler) routes() []route {
	const one, recovery = replaysPath + "/{replayId}", "/events/1/profiles/{profileId}/recover"
	return requires(h.archive, noArchive, []route{
		{method: http.MethodPost, path: recovery, scope: model.ScopeEventsResend, delivers: true, noQuery: true, handle: h.starts(h.readRecovery)},
		{method: http.MethodPost, path: recovery + "/count", scope: model.ScopeEventsRead, looks: true, noQuery: true, handle: h.countRecovery},
		{method: http.MethodPost, path: replaysPath, scope: model.ScopeEventsResend, delivers: true, noQuery: true, handle: h.starts(h.readReplay)},
		{method: http.MethodPost, path: replaysPath + "/count", scope: model.ScopeEventsRead, looks: true, noQuery: true, handle: h.countReplay},
		{method: http.MethodGet, path: replaysPath, scope: model.ScopeEventsRead, noQuery: true, handle: h.listReplays},
		{method: http.MethodGet, path: one, scope: model.ScopeEventsRead, noQuery: true, handle: h.getReplay},
		{method: http.MethodPost, path: one + "/cancel", scope: model.ScopeEventsResend, noQuery: true, noBody: true, handle: h.cancelReplay},
	})
}

type (
	replayIn struct {
		Filter event.DeadFilter `json:"filter"`
		Rate   *int             `json:"rate"`
		All    bool             `json:"all"`

		sinceCreation bool // of a recovery
	}
	recoveryIn struct {
		From time.Time `json:"from"`
		To   time.Time `json:"to"`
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
		in.Rate = new(event.DefaultReplayRate)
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
func (h *replayHandler) checkCatchUp(r *request, f *event.DeadFilter) error {
	if !model.ScopeEventsRead.Allows(r.caller.scopes) {
		return model.Errorf(model.CodeForbidden, "catching up also requires the scope %s, because it sends past events to a new destination", model.ScopeEventsRead)
	}
	if err := r.catchUp(); err != nil { // it may have been corrected through another node just now
		return err
	}
	var v model.Violations
	switch sub, err := h.reader.Subscription(r.caller.account, f.Channel, f.SubscriptionID); {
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
func (h *replayHandler) checkReplayProfile(ctx context.Context, r *request, account string, f event.DeadFilter) error {
	if f.ProfileID == "" {
		return nil
	}
	_, err := h.reader.Profile(account, f.ProfileID)
	if model.CodeOf(err) == model.CodeNotFound { // it may have been created through another node just now
		if err = r.catchUp(); err == nil {
			_, err = h.reader.Profile(account, f.ProfileID)
		}
	}
	if model.CodeOf(err) != model.CodeNotFound {
		return err
	}
	if !f.Walks() {
		if may, err := mayHaveDeadLetters(ctx, h.archive, account, f.ProfileID); may || err != nil {
			return err
		}
	}
	var v model.Violations
	v.Add("filter.profileId", "there is no profile %q: check the spelling", f.ProfileID)
	return v.Err()
}

// mayHaveDeadLetters reports false if a profile is known to have none. An empty page does
// not show that: it may have covered only the dead letters of other profiles.
func mayHaveDeadLetters(ctx context.Context, archive Archive, account, profileID string) (bool, error) {
	var before time.Time
	for range maxProfilePages {
		page, err := archive.DeadLetters(ctx, account, event.DeadFilter{ProfileID: profileID}, before, 1)
		if found := len(page.DeadLetters) > 0; found || err != nil || page.Next.IsZero() {
			return found, err
		}
		before = page.Next
	}
	return true, nil
}

// readReplay reads a request to start or count a replay.
func (h *replayHandler) readReplay(r *request) (in replayIn, _ error) {
	if err := r.decode(&in); err != nil {
		return in, err
	}
	if err := in.check(r.catalogue()); err != nil {
		return in, err
	}
	if in.Filter.CatchesUp() {
		return in, h.checkCatchUp(r, &in.Filter)
	}
	return in, h.checkReplayProfile(r.ctx(), r, r.caller.account, in.Filter)
}

// readRecovery reads a request to start or count a recovery. INV api-catch-up-reads.
func (h *replayHandler) readRecovery(r *request) (in replayIn, _ error) {
	if !model.ScopeEventsRead.Allows(r.caller.scopes) {
		return in, model.Errorf(model.CodeForbidden, "recovering events also requires the scope %s, because it sends past events that the endpoint never had", model.ScopeEventsRead)
	}
	var body recoveryIn
	if err := r.decode(&body); err != nil {
		return in, err
	}
	in = replayIn{Filter: event.DeadFilter{Recover: true, ProfileID: r.param("profileId"), From: body.From.UTC(), To: body.To.UTC()}, Rate: body.Rate}
	var v model.Violations
	if body.From.IsZero() {
		v.Add("from", "is required: set the time since when events were missed")
	}
	checkRange(body.From, body.To, "", &v)
	if in.checkRate(&v); v.Err() != nil {
		return in, v.Err()
	}
	if model.CheckID(in.Filter.ProfileID) != "" {
		return in, errNoProfile()
	}
	if err := r.catchUp(); err != nil { // it may have been repaired through another node just now
		return in, err
	}
	p, err := h.reader.Profile(r.caller.account, in.Filter.ProfileID)
	if err != nil {
		return in, notFoundAs(err, errNoProfile())
	}
	if in.sinceCreation = body.SinceCreation; body.SinceCreation && body.From.Before(p.CreatedAt) {
		in.Filter.From = p.CreatedAt.UTC()
	}
	return in, nil
}

// count counts the job of a request.
func (h *replayHandler) count(r *request, in *replayIn) (n event.ReplayCount, _ error) {
	if h.counter == nil {
		return n, model.Errorf(model.CodeUnavailable, "this node cannot count replays")
	}
	return h.counter.CountReplay(r.ctx(), r.caller.account, in.Filter)
}

func (h *replayHandler) countReplay(r *request) error {
	in, err := h.readReplay(r)
	if err != nil {
		return err
	}
	n, err := h.count(r, &in)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, n)
}

func (h *replayHandler) countRecovery(r *request) error {
	in, err := h.readRecovery(r)
	if err != nil {
		return err
	}
	n, err := h.count(r, &in)
	if err != nil {
		return err
	}
	out := client.RecoveryCount{
		Recovery: n.Kinds, Count: n.Count, Unrecoverable: n.Skipped.Total(), Skipped: n.Skipped, Earlier: n.Earlier, More: n.More, MayRepeat: n.MayRepeat, Coverage: n.Coverage,
	}
	if in.sinceCreation {
		out.From = in.Filter.From
	}
	return r.json(http.StatusOK, out)
}

// starts returns a handler that starts the job which read finds in a request.
func (h *replayHandler) starts(read func(*request) (replayIn, error)) func(*request) error {
	return func(r *request) error {
		in, err := read(r)
		if err != nil {
			return err
		}
		return h.startReplay(r, &in)
	}
}

// startReplay makes a job that sends deliveries again, catches a subscription up, or recovers a profile's events.
func (h *replayHandler) startReplay(r *request, in *replayIn) (err error) {
	ctx, cancel := r.writeCtx()
	defer cancel()
	account, id := r.caller.account, newEventID()
	switch f := &in.Filter; { // the first two also in the caller's own account: they decide who gets events
	case f.CatchesUp():
		err = h.audit.auditAction(ctx, r, account, "subscription.catch-up", f.Channel+"/"+f.SubscriptionID)
	case f.Recover:
		err = h.audit.auditAction(ctx, r, account, "profile.recover", f.ProfileID)
	default:
		err = h.audit.auditReplay(ctx, r, account, "replay.start", id)
	}
	if err != nil {
		return err
	}
	job, err := h.archive.StartReplay(ctx, event.ReplayJob{
		Account: account, ID: id, Filter: in.Filter, Rate: *in.Rate, CreatedBy: r.caller.actor.Name,
	})
	if err != nil {
		return err
	}
	r.header().Set("Location", replaysPath+"/"+job.ID)
	return r.json(http.StatusAccepted, job)
}

// listReplays shows the jobs of the account, newest first. There are at most
// event.MaxReplays of them.
func (h *replayHandler) listReplays(r *request) error {
	jobs, err := h.archive.Replays(r.ctx(), r.caller.account)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, replaysOut{Replays: listOf(jobs)})
}

func (h *replayHandler) getReplay(r *request) error {
	id := r.param("replayId")
	if model.CheckID(id) != "" {
		return errNoReplay()
	}
	job, err := h.archive.ReplayJob(r.ctx(), r.caller.account, id)
	return h.replayJob(r, job, err)
}

// cancelReplay ends a job; one that is over stays as it is.
func (h *replayHandler) cancelReplay(r *request) error {
	account := r.caller.account
	id := r.param("replayId")
	if model.CheckID(id) != "" {
		return errNoReplay()
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if account != r.caller.own() { // what is not there or over leaves no record
		if job, err := h.archive.ReplayJob(ctx, account, id); err != nil || job.State != event.ReplayRunning {
			return h.replayJob(r, job, err)
		}
	}
	if err := h.audit.auditReplay(ctx, r, account, "replay.cancel", id); err != nil {
		return err
	}
	job, err := h.archive.CancelReplay(ctx, account, id)
	return h.replayJob(r, job, err)
}

// replayJob answers with a job.
func (h *replayHandler) replayJob(r *request, job event.ReplayJob, err error) error {
	if err != nil {
		return notFoundAs(err, errNoReplay())
	}
	return r.json(http.StatusOK, job)
}

func errNoReplay() error {
	return model.Errorf(model.CodeNotFound, "there is no such replay, or it is no longer kept")
}
