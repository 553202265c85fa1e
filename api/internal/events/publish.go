package events

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

const (
	eventsPath = "/events/1/events"
	typeNDJSON = "application/x-ndjson"
)

// eventHandler serves the publishing of events, and shows single ones.
type eventHandler struct {
	reader        rest.ConfigReader
	events        rest.Events
	tracer        rest.Tracer
	intake        rest.Intake
	overrides     overrideChecker
	processors    *expr.Processors
	now           func() time.Time
	maxBody       int64
	maxEventBytes int
	maxEvents     int
	payloads      *payloadChecker
	buffers       sync.Pool // of *bytes.Buffer, for bodies
}

// maxReusedBody is the size of the largest buffer that is used again.
const maxReusedBody = 256 << 10

func (h *eventHandler) routes() []rest.Route {
	return []rest.Route{
		{
			Method: http.MethodPost, Path: eventsPath, Scope: model.ScopeEventsWrite, Account: rest.ByEvent, Delivers: true, Posts: true, MaxBody: h.maxBody,
			Media: []string{rest.TypeJSON, typeNDJSON, rest.TypeCloudEvent, rest.TypeCloudBatch}, ChecksMedia: true, Frequent: true,
			Params: []string{rest.ParamHandling}, Handle: h.publishEvents,
		},
		{Method: http.MethodGet, Path: eventsPath + "/{eventId}", Scope: model.ScopeEventsRead, Handle: h.getEvent},
	}
}

// intakeTurn is the way of one post through the Intake.
type intakeTurn struct {
	intake            rest.Intake
	entered           bool
	account           string
	bytes, deliveries int
}

func (t *intakeTurn) enter(r *rest.Request, account string, bytes int) error {
	if err := r.CountBodyFor(account); err != nil {
		return err
	}
	err := t.intake.Enter(r.Context(), account, bytes)
	t.entered, t.account, t.bytes = err == nil, account, bytes
	return err
}

// accountInTurn returns the account whose turn a post takes: the one that most of it is for, or else the caller's.
//
// INV api-own-turns: a post counts only for an account that exists, and that its caller may post for.
func accountInTurn(r *rest.Request, in *submission, body []byte) string {
	if r.Named.Selects || !r.ReachesAllAccounts() {
		return r.Caller.Account
	}
	named := r.HTTP.Header.Get(rest.HeaderCloudAccount)
	if !in.Binary {
		named = event.MainAccount(body, in.Form)
	}
	if named != "" && r.HasAccount(named) {
		return named
	}
	return r.Caller.Account
}

func (t *intakeTurn) count(receipts []event.Receipt) {
	for i := range receipts {
		if r := &receipts[i]; r.Status == event.Accepted {
			t.deliveries += r.Deliveries
		}
	}
}

func (t *intakeTurn) leave() {
	if t.entered {
		t.intake.Leave(t.account, t.bytes, t.deliveries)
	}
}

// publishEvents accepts one event, an array of events, or one event on each line. A strict post is accepted as
// a whole or not at all. A lenient post accepts all of its valid events, or none.
func (h *eventHandler) publishEvents(r *rest.Request) error {
	adopt := func([]*event.Event) {}
	if h.tracer != nil {
		adopt, r.EndSpan = h.tracer.Post(r.HTTP, r.Caller.Account)
	}
	turn := intakeTurn{intake: h.intake}
	defer turn.leave()
	in, err := h.read(r, &turn)
	if err != nil {
		return err
	}
	r.Posted = in.Valid()
	adopt(r.Posted)
	receipts, err := h.publish(r, r.Posted)
	if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeConflict && !r.Post.Lenient {
		err = in.RejectConflicts(e)
		r.ReportRejections(in.Batch, 0, len(in.Events)-len(in.Faults)) // the publisher has counted conflicts
		return err
	}
	if err != nil {
		r.Posted = in.InPlace()
		return in.Repoint(in.Place(err))
	}
	turn.count(receipts)
	rejected := len(in.Faults) // the publisher has counted conflicts
	receipts = in.Settle(receipts)
	if len(in.Faults) > 0 {
		r.ReportRejections(in.Batch, rejected, 0)
	}
	if r.Post.Lenient {
		r.Header()[rest.HeaderPreferenceApplied] = []string{rest.ParamHandling + "=" + rest.HandlingLenient}
	}
	return r.JSON(http.StatusAccepted, client.Receipts{Events: rest.NonNil(receipts)})
}

func (h *eventHandler) publish(r *rest.Request, es []*event.Event) ([]event.Receipt, error) {
	if len(es) == 0 {
		return nil, nil
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if r.Post.Lenient {
		return h.events.PublishInParts(ctx, es)
	}
	return h.events.Publish(ctx, es)
}

// formOf finds the format of a post's body in its headers and query.
func formOf(r *rest.Request) (in submission, _ error) {
	if vs := r.Query[rest.ParamHandling]; len(vs) > 1 || len(vs) == 1 && vs[0] != rest.HandlingLenient && vs[0] != "strict" {
		return in, model.Invalid(rest.ParamHandling, "must be strict or lenient")
	}
	media := r.HTTP.Header.Get("Content-Type")
	switch t := rest.MediaType(media); {
	case t == rest.TypeCloudEvent:
		in.Form, in.Single, in.Cloud = event.FormCloudEvent, true, true
	case t == rest.TypeCloudBatch:
		in.Form, in.Cloud = event.FormCloudBatch, true
	case event.Binary(r.HTTP.Header): // its attributes are headers, and the Content-Type is that of its data
		if media != "" && (!event.JSONMedia(media) || strings.HasPrefix(strings.ToLower(media), "application/cloudevents")) {
			return in, model.Errorf(rest.CodeMediaType, "the Content-Type of a CloudEvent in binary mode must be application/json or end in +json")
		}
		in.Binary, in.Single, in.Cloud = true, true, true
	case t == typeNDJSON:
		in.Form = event.FormNDJSON
	case t == rest.TypeJSON || r.HTTP.ContentLength == 0: // an empty body is complained about as such
		in.Form = event.FormJSON
	default:
		return in, r.UnsupportedMedia()
	}
	return in, nil
}

// read reads the body in the form that the headers tell, and checks its events.
func (h *eventHandler) read(r *rest.Request, turn *intakeTurn) (submission, error) {
	in, err := formOf(r)
	if err != nil {
		return in, err
	}
	buf, ok := h.buffers.Get().(*bytes.Buffer)
	if !ok {
		buf = new(bytes.Buffer)
	}
	defer func() { // INV event-holds-no-body
		buf.Reset()
		if buf.Cap() <= maxReusedBody {
			h.buffers.Put(buf)
		}
	}()
	b, err := r.ReadBody(buf)
	if err == nil { // only now: its size is known, and a client that is still sending would miss the refusal
		err = turn.enter(r, accountInTurn(r, &in, b), len(b))
	}
	if err != nil {
		return in, err
	}
	if in.Form == event.FormJSON && !in.Binary {
		in.Single = bytes.HasPrefix(bytes.TrimLeft(b, " \t\r\n"), []byte{'{'})
	}
	if r.Post.Lenient {
		err = h.checkLeniently(r, &in, b)
	} else {
		err = h.checkStrictly(r, &in, b)
	}
	return in, err
}

func (h *eventHandler) options(r *rest.Request) event.Options {
	return event.Options{
		Account: r.Caller.Account, AnyAccount: r.ReachesAllAccounts(), IsAccount: r.IsOurAccount, ReceivedAt: h.now().UTC(), MaxEventBytes: h.maxEventBytes, MaxEvents: h.maxEvents,
		CheckPayload: h.payloads.check, NewID: newEventID, Traces: h.tracer != nil, Repeats: h.events.Repeats,
	}
}

// checkStrictly checks a strict post, and returns its first fault. Metrics, health and the log get all of its
// faults.
func (h *eventHandler) checkStrictly(r *rest.Request, in *submission, body []byte) (err error) {
	o := h.options(r)
	in.Events, err = decodeCurrent(r, func(c *model.Catalogue) ([]*event.Event, error) {
		o.Catalogue = c
		if in.Binary {
			return event.DecodeBinary(r.HTTP.Header, body, o)
		}
		return event.Decode(body, in.Form, o)
	})
	if err == nil {
		err = in.Repoint(r.CheckEventAccounts(in.Events))
	}
	if err == nil {
		err = h.overrides.checkAll(in.Events, in.Single)
	}
	if !rest.IsRejection(err) && model.CodeOf(err) != model.CodeConflict {
		return err
	}
	r.Post.Reported = true // never with err itself, which may quote a payload
	whole := h.checkEach(&rest.AccountLookup{Request: r, Current: true}, in, body)
	if e, ok := errors.AsType[*model.Error](whole); ok && rest.IsRejection(e) {
		r.ReportRejectedRequest(e)
	} else if whole == nil {
		r.ReportRejections(in.Batch, len(in.Faults), len(in.Events)-len(in.Faults))
	}
	return err
}

// checkLeniently checks a lenient post, and marks the events that have a fault. It returns an error only if
// the request as a whole must fail.
//
// INV api-rejected-for-good: the sender drops a rejected event, so none is rejected by a state that
// lacks an answered change, or for the credentials or account of its request.
func (h *eventHandler) checkLeniently(r *rest.Request, in *submission, body []byte) error {
	if err := r.Refresh(); err != nil {
		return err
	}
	if in.Form == event.FormNDJSON {
		if body = forwardedLines(body); len(body) == 0 {
			return nil
		}
	}
	look := rest.AccountLookup{Request: r}
	err := h.checkEach(&look, in, body)
	if err == nil && len(in.Faults) > 0 && !r.Post.Fresh {
		// Not refresh, which leaves it to the publisher to refuse when there is no leader.
		if err := r.CatchUp(); err != nil {
			return err
		}
		if err := r.Identify(); err != nil { // the scopes may have changed too
			return err
		}
		look.Current = true
		err = h.checkEach(&look, in, body)
	}
	if err != nil {
		return err
	}
	err = in.Failure()
	if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeForbidden {
		r.ReportRejectedRequest(e) // the forwarder stands still until somebody notices
	}
	return err
}

// checkEach decodes the body and finds the fault of each event.
func (h *eventHandler) checkEach(look *rest.AccountLookup, in *submission, body []byte) (err error) {
	r := look.Request
	o := h.options(r)
	o.Catalogue = r.Catalogue()
	if in.Binary {
		in.Batch = event.DecodeEachBinary(r.HTTP.Header, body, o)
	} else if in.Batch, err = event.DecodeEach(body, in.Form, o); err != nil {
		return eventError(err)
	}
	wrong := map[string]string{r.Caller.Account: ""}
	if r.Post.Lenient {
		if wrong[r.Caller.Account], err = look.CheckNamed(); err != nil {
			return err
		}
	}
	for i, e := range in.Events {
		if in.Faults[i] != nil {
			continue
		}
		msg, known := wrong[e.Account]
		if !known {
			if msg, err = look.Check(e.Account); err != nil {
				return err
			}
			wrong[e.Account] = msg
		}
		if r.Named.Selects && e.Account != r.Caller.Account {
			in.RejectForeign(i, msg)
		} else if msg != "" && !isRepeat(r, o, e) {
			in.RejectField(i, "/accountId", msg)
		} else if fault, err := h.overrides.check(e); err != nil {
			return err
		} else if fault != nil {
			in.Reject(i, fault)
		}
	}
	return nil
}

// isRepeat reports whether an event of a lenient post was accepted before its account was disabled. Its
// receipt must not say that it is lost.
func isRepeat(r *rest.Request, o event.Options, e *event.Event) bool {
	return r.Post.Lenient && e.GivenID && o.Repeats(e)
}

// newEventID makes an id that sorts by time.
func newEventID() string {
	return uuid.Must(uuid.NewV7()).String() // fails only without randomness, which never happens
}

// eventError turns a complaint of the decoder into ours.
func eventError(err error) error {
	e, ok := errors.AsType[*event.Error](err)
	if !ok {
		return err
	}
	code := model.CodeInvalid
	if e.TooLarge {
		code = model.CodeTooLarge
	}
	if e.Pointer == "" {
		return model.Errorf(code, "%s", e.Error())
	}
	return &model.Error{Code: code, Field: e.Pointer, Message: e.Reason}
}
