package events

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	matchPath     = "/events/1/match"
	testEventPath = "/events/1/profiles/{profileId}/test"
	statsPath     = "/events/1/stats"
	seriesPath    = statsPath + "/series"
)

// The window of GET /events/1/stats.
const (
	defaultStatsWindow  = 5 * time.Minute
	minStatsWindow      = time.Minute
	defaultSeriesWindow = time.Hour
)

// watchHandler serves match previews, test events and statistics.
type watchHandler struct {
	watcher       rest.Watcher
	overrides     overrideChecker
	now           func() time.Time
	maxEventBytes int
	rates         *rest.RateLimits
	payloads      *payloadChecker
	stats         fairshare.Answers[statsKey, event.Stats]
	series        fairshare.Answers[statsKey, event.Series]
}

// statsKey is the key under which concurrent requests for statistics share a result. The statistics of one
// profile come with the account's total, so only the key of a series names a profile.
type statsKey struct {
	profileID string
	window    time.Duration
}

func (h *watchHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodPost, Path: matchPath, Scope: model.ScopeEventsRead, Account: rest.ByEvent, ReadOnly: true, NoQuery: true, Handle: h.matchEvent},
		{Method: http.MethodPost, Path: testEventPath, Scope: model.ScopeEventsTest, ReadOnly: true, Delivers: true, NoQuery: true, Handle: h.testProfile},
		{Method: http.MethodGet, Path: statsPath, Scope: model.ScopeEventsRead, Handle: h.showStats},
		{Method: http.MethodGet, Path: seriesPath, Scope: model.ScopeEventsRead, Frequent: true, Handle: h.showSeries},
	}
}

type (
	testEventIn struct {
		Channel string `json:"channel" api:"required"`
		Event   string `json:"event"   api:"required"`
	}
)

// matchEvent says which deliveries an event would have, without publishing it.
func (h *watchHandler) matchEvent(r *rest.Request) error {
	b, err := r.Body()
	if err != nil {
		return err
	}
	e, err := h.decodeMatch(r, b)
	if err != nil {
		return err
	}
	rep, err := h.watcher.Match(r.Context(), e)
	if err != nil {
		return err
	}
	out := client.MatchReport{Matched: rest.NonNil(rep.Matched), Unmatched: make([]event.UnmatchedSubscription, len(rep.Unmatched)), More: rep.More}
	for i, u := range rep.Unmatched {
		u.Reasons = rest.NonNil(u.Reasons)
		out.Unmatched[i] = u
	}
	return r.JSON(http.StatusOK, out)
}

// decodeMatch reads one event by the rules of publishing. Only filters and keywords depend
// on its payload, so it may be left out.
func (h *watchHandler) decodeMatch(r *rest.Request, b []byte) (*event.Event, error) {
	tree, err := strictjson.Parse(b, strictjson.MaxValues)
	if err != nil {
		return nil, err
	}
	o, ok := tree.(*strictjson.Object)
	if !ok {
		return nil, model.Invalid("body", "must be an object")
	}
	catalogue, check := r.ShownCatalogue(), h.payloads.check
	if node, given := o.Values["payload"]; node == nil {
		if !given {
			o.Names = append(o.Names, "payload")
		}
		o.Values["payload"], check = &strictjson.Object{}, nil
	}
	es, err := event.Decode(strictjson.Encode(o), event.FormJSON, event.Options{
		Account: r.Caller.Account, AnyAccount: r.ReachesAllAccounts(), ReceivedAt: h.now().UTC(), MaxEventBytes: h.maxEventBytes, NewID: newEventID,
		Catalogue: catalogue, CheckPayload: check, Known: knownToMatch(catalogue),
	})
	if err != nil {
		return nil, eventError(err)
	}
	if err := r.CheckEventAccounts(es); err != nil {
		return nil, (&submission{Single: true}).Repoint(err)
	}
	return es[0], h.overrides.checkAll(es, true)
}

// knownToMatch knows the reserved channel too: who subscribes to it may ask
// what they would get, though nobody can publish to it.
func knownToMatch(c *model.Catalogue) func(channel, name string) event.Knowledge {
	return func(channel, name string) event.Knowledge {
		if k := event.KnowledgeOf(c, channel, name); k != event.ReservedChannel {
			return k
		}
		return event.KnownEvent
	}
}

// testProfile makes one attempt to deliver a sample, and reports it whatever
// came of it.
func (h *watchHandler) testProfile(r *rest.Request) error {
	var in testEventIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	if in.Channel == "" {
		v.Add("channel", "must not be empty")
	}
	if in.Event == "" {
		v.Add("event", "must not be empty")
	}
	if v.Empty() {
		r.ChannelWith(in.Channel, in.Event) // catches up if they are unknown
		rest.CheckCatalogue(r.ShownCatalogue(), in.Channel, in.Event, "", &v)
	}
	if err := v.Err(); err != nil {
		return err
	}
	id := r.Param("profileId")
	if model.CheckID(id) != "" {
		return rest.ProfileNotFound()
	}
	if err := h.rates.AllowTest(r.Header(), r.Caller); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), event.MaxTestTime)
	defer cancel()
	rep, err := h.watcher.TestProfile(ctx, r.Caller.Account, id, in.Channel, in.Event)
	if err != nil {
		return rest.NotFoundAs(err, rest.ProfileNotFound())
	}
	if rep.Attempt.Error != "" && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		rep.Attempt.Error += fmt.Sprintf(": a test ends after %.0f s, but deliveries wait as long as the profile's timeouts allow", event.MaxTestTime.Seconds())
	}
	if len(bytes.TrimSpace(rep.Payload)) == 0 {
		rep.Payload = []byte("null")
	}
	rep.URL = model.MaskURL(rep.URL)
	return r.JSON(http.StatusOK, rep)
}

// showStats gives figures of an account's deliveries.
func (h *watchHandler) showStats(r *rest.Request) error {
	p := r.StrictQuery()
	window := p.Window("window", defaultStatsWindow, minStatsWindow, event.MaxStatsWindow)
	chosen := statsChoiceOf(p)
	account, err := accountOrProfile(p)
	if err != nil {
		return err
	}
	st, err := h.stats.Get(r.Context(), account, statsKey{window: window}, func(ctx context.Context) (event.Stats, error) {
		return h.watcher.Stats(ctx, account, window)
	})
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, chosen.of(st))
}

// profileStatsWire leaves the map of outcomes in place.
func profileStatsWire(ps event.ProfileStats) event.ProfileStats {
	if ps.Outcomes = maps.Clone(ps.Outcomes); ps.Outcomes == nil {
		ps.Outcomes = map[string]int64{}
	}
	return ps
}

// showSeries gives the same figures step by step.
func (h *watchHandler) showSeries(r *rest.Request) error {
	p := r.StrictQuery()
	window := p.Window("window", defaultSeriesWindow, minStatsWindow, event.MaxStatsWindow)
	profile := p.Text("profileId")
	account, err := accountOrProfile(p)
	if err != nil {
		return err
	}
	series, err := h.series.Get(r.Context(), account, statsKey{profile, window}, func(ctx context.Context) (event.Series, error) {
		return h.watcher.Series(ctx, account, profile, window)
	})
	if err != nil {
		return err
	}
	series.Points = rest.NonNil(series.Points)
	return r.JSON(http.StatusOK, series)
}
