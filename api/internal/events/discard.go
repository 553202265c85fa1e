package events

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// discardHandler removes dead letters without sending them.
type discardHandler struct {
	room  rest.Room
	audit *rest.AccessAudit
}

func (h *discardHandler) routes() []rest.Route {
	return []rest.Route{{
		Method: http.MethodDelete, Path: deadLettersPath, Scope: model.ScopeEventsErase, Params: []string{"profileId", "origin", "all", "to"}, Handle: h.discardDeadLetters,
	}}
}

// readDiscard reads the query of a request to discard.
//
// INV api-discard-no-more-than-asked: a filter that is lost, empty or not supported selects nothing.
func readDiscard(r *rest.Request) (client.DiscardRequest, error) {
	p := r.StrictQuery()
	in := client.DiscardRequest{ProfileID: p.Text("profileId"), Origin: p.Text("origin"), All: rest.Choice(p, "all", "true") == "true", To: p.Time("to")}
	for _, name := range []string{"channel", "event", "eventId", "from"} {
		if _, given := p.One(name); given {
			p.Violations.Add(name, "is not supported when discarding: select by profileId or origin, and to")
		}
	}
	if in.Origin != "" && !isOrigin(in.Origin) {
		p.Violations.Add("origin", "must be a scheme and a host without a path, such as https://example.com:8443; it selects all URLs of that host")
	}
	if r.Query.Has("to") && in.To.IsZero() && p.Violations.Empty() {
		p.Violations.Add("to", "must be a time after the year 1")
	}
	if err := p.Err(); err != nil {
		return in, err
	}
	switch one := in.ProfileID != "" || in.Origin != ""; {
	case r.HTTP.ContentLength != 0:
		return in, model.Errorf(model.CodeInvalid, "this request takes no body: give profileId, origin, all and to in the query")
	case in.ProfileID != "" && in.Origin != "":
		p.Violations.Add("origin", "cannot be combined with profileId: give one of them")
	case one && in.All:
		p.Violations.Add("all", "cannot be combined with profileId or origin: give one of them")
	case !one && !in.All:
		p.Violations.Add("profileId", "is required, unless origin selects the events' own URLs of one host, or all=true every dead letter of the account")
	}
	return in, p.Violations.Err()
}

func isOrigin(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "" && strings.EqualFold(strings.TrimSuffix(s, "/"), u.Scheme+"://"+u.Host)
}

func (h *discardHandler) discardDeadLetters(r *rest.Request) error {
	in, err := readDiscard(r)
	if err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	what := cmp.Or(in.ProfileID, in.Origin, "*")
	if !in.To.IsZero() {
		what += " before " + in.To.UTC().Format(time.RFC3339)
	}
	if err := h.audit.Record(ctx, r, r.Caller.Account, "deadletter.discard", what); err != nil {
		return err
	}
	n, more, err := h.room.Discard(ctx, r.Caller.Account, in.ProfileID, in.Origin, in.To)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, client.Discarded{Count: n, More: more})
}
