package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/submission"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

const (
	noEvents   = "this node does not accept events yet: try again, or use another node"
	eventsPath = "/events/1/events"
	typeNDJSON = "application/x-ndjson"
)

// eventHandler serves the publishing of events, and shows single ones.
type eventHandler struct {
	reader        ConfigReader
	events        Events
	dated         DatedEvents  // may be nil
	repeats       RepeatFinder // may be nil
	batches       Batches
	tracer        Tracer
	intake        Intake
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

func (h *eventHandler) routes() []route {
	return requires(h.events, noEvents, []route{
		{
			method: http.MethodPost, path: eventsPath, scope: model.ScopeEventsWrite, account: byEvent, delivers: true, posts: true, maxBody: h.maxBody,
			media: []string{typeJSON, typeNDJSON, typeCloudEvent, typeCloudBatch}, checksMedia: true, frequent: true,
			params: []string{paramHandling}, handle: h.publishEvents,
		},
		{method: http.MethodGet, path: eventsPath + "/{eventId}", scope: model.ScopeEventsRead, handle: h.getEvent},
	})
}

// The media types of CloudEvents, and the preference of RFC 7240 that a post may have, also as a query parameter.
const (
	typeCloudEvent          = "application/cloudevents+json"
	typeCloudBatch          = "application/cloudevents-batch+json"
	paramHandling           = "handling"
	lenient                 = "lenient"
	headerPreferenceApplied = "Preference-Applied"
)

// posting is what the chain knows of a post of events. It is zero for other requests.
type posting struct {
	// lenient: events are rejected one by one, also those of a disabled account that the request names.
	lenient bool
	// fresh: the node had every change that was answered before the credentials were read.
	fresh bool
	// told: what was rejected is in metrics, health and log.
	told bool
}

func (r *request) postingOf() posting {
	if !r.route.posts {
		return posting{}
	}
	handling := cmp.Or(r.query.Get(paramHandling), submission.Preference(r.http.Header["Prefer"], paramHandling))
	if !strings.EqualFold(handling, lenient) {
		return posting{}
	}
	return posting{lenient: true, fresh: r.fresh()}
}

// intakeTurn is the way of one post through the Intake.
type intakeTurn struct {
	intake            Intake
	entered           bool
	bytes, deliveries int
}

func (t *intakeTurn) enter(r *request, bytes int) error {
	if t.intake == nil {
		return nil
	}
	err := t.intake.Enter(r.ctx(), r.caller.account, bytes)
	t.entered, t.bytes = err == nil, bytes
	return err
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
		t.intake.Leave(t.bytes, t.deliveries)
	}
}

// publishEvents takes one event, an array or lines of them: all or none, but for those of a list whose
// id belongs to another event. A lenient post takes all that are valid, or none.
func (h *eventHandler) publishEvents(r *request) error {
	adopt := func([]*event.Event) {}
	if h.tracer != nil {
		adopt, r.endSpan = h.tracer.Post(r.http, r.caller.account)
	}
	turn := intakeTurn{intake: h.intake}
	defer turn.leave()
	in, err := h.read(r, &turn)
	if err != nil {
		return err
	}
	r.posted = in.Valid()
	adopt(r.posted)
	receipts, err := h.publish(r, r.posted)
	if err != nil {
		r.posted = in.InPlace()
		return in.Repoint(in.Place(err))
	}
	turn.count(receipts)
	rejected := len(in.Faults) // the publisher has counted conflicts
	if receipts = in.Settle(receipts, r.post.lenient); len(in.Faults) > 0 {
		r.tellRejections(in.Batch, rejected, 0)
	}
	if r.post.lenient {
		r.header()[headerPreferenceApplied] = []string{paramHandling + "=" + lenient}
	} else if in.Single && len(in.Faults) > 0 {
		return in.Repoint(&model.Error{Code: model.CodeConflict, Field: "/0/eventId", Message: submission.UsedID})
	}
	return r.json(http.StatusAccepted, client.Receipts{Events: listOf(receipts)})
}

func (h *eventHandler) publish(r *request, es []*event.Event) ([]event.Receipt, error) {
	if len(es) == 0 {
		return nil, nil
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if r.post.lenient && h.batches != nil {
		return h.batches.PublishInParts(ctx, es)
	}
	return h.events.Publish(ctx, es)
}

// binaryMode reports whether a request is a CloudEvent whose attributes are headers.
func binaryMode(h http.Header) bool {
	t := mediaType(h.Get("Content-Type"))
	return t != typeCloudEvent && t != typeCloudBatch && event.Binary(h)
}

// formOf reads from headers and query how a body is to be taken.
func formOf(r *request) (in submission.Post, _ error) {
	if vs := r.query[paramHandling]; len(vs) > 1 || len(vs) == 1 && vs[0] != lenient && vs[0] != "strict" {
		return in, model.Invalid(paramHandling, "must be strict or lenient")
	}
	media := r.http.Header.Get("Content-Type")
	switch t := mediaType(media); {
	case t == typeCloudEvent:
		in.Form, in.Single, in.Cloud = event.FormCloudEvent, true, true
	case t == typeCloudBatch:
		in.Form, in.Cloud = event.FormCloudBatch, true
	case event.Binary(r.http.Header): // its attributes are headers, and the Content-Type is that of its data
		if media != "" && (!event.JSONMedia(media) || strings.HasPrefix(strings.ToLower(media), "application/cloudevents")) {
			return in, model.Errorf(codeMediaType, "the Content-Type of a CloudEvent in binary mode must be application/json or end in +json")
		}
		in.Binary, in.Single, in.Cloud = true, true, true
	case t == typeNDJSON:
		in.Form = event.FormNDJSON
	case t == typeJSON || r.http.ContentLength == 0: // an empty body is complained about as such
		in.Form = event.FormJSON
	default:
		return in, r.badMedia()
	}
	return in, nil
}

// read reads the body in the form that the headers tell, and checks its events.
func (h *eventHandler) read(r *request, turn *intakeTurn) (submission.Post, error) {
	in, err := formOf(r)
	if err != nil {
		return in, err
	}
	buf, ok := h.buffers.Get().(*bytes.Buffer)
	if !ok {
		buf = new(bytes.Buffer)
	}
	defer func() { // INV event-holds-no-body
		if buf.Reset(); buf.Cap() <= maxReusedBody {
			h.buffers.Put(buf)
		}
	}()
	b, err := r.readBody(buf)
	if err == nil { // only now: its size is known, and a client that is still sending would miss the refusal
		err = turn.enter(r, len(b))
	}
	if err != nil {
		return in, err
	}
	if in.Form == event.FormJSON && !in.Binary {
		in.Single = bytes.HasPrefix(bytes.TrimLeft(b, " \t\r\n"), []byte{'{'})
	}
	if r.post.lenient {
		err = h.checkLeniently(r, &in, b)
	} else {
		err = h.checkStrictly(r, &in, b)
	}
	return in, err
}

func (h *eventHandler) options(r *request) event.Options {
	o := event.Options{
		Account: r.caller.account, AnyAccount: r.anyAccount(), IsAccount: r.meansOurs, ReceivedAt: h.now().UTC(), MaxEventBytes: h.maxEventBytes, MaxEvents: h.maxEvents,
		CheckPayload: h.payloads.check, NewID: newEventID, Traces: h.tracer != nil,
	}
	if h.repeats != nil {
		o.Repeats = h.repeats.Repeats
	}
	return o
}

// checkStrictly fails at the first fault. Whoever looks at metrics, health or log learns of all.
func (h *eventHandler) checkStrictly(r *request, in *submission.Post, body []byte) (err error) {
	o := h.options(r)
	in.Events, err = decodeCurrent(r, func(c *model.Catalogue) ([]*event.Event, error) {
		if o.Catalogue = c; in.Binary {
			return event.DecodeBinary(r.http.Header, body, o)
		}
		return event.Decode(body, in.Form, o)
	})
	if err == nil {
		err = in.Repoint(r.admit(in.Events))
	}
	if err == nil {
		err = h.overrides.checkAll(in.Events, in.Single)
	}
	if !isRejection(err) && model.CodeOf(err) != model.CodeConflict {
		return err
	}
	r.post.told = true // never with err itself, which may quote a payload
	whole := h.checkEach(&accounts{r: r, current: true}, in, body)
	if e, ok := errors.AsType[*model.Error](whole); ok && isRejection(e) {
		r.tellRejectedRequest(e)
	} else if whole == nil {
		r.tellRejections(in.Batch, len(in.Faults), len(in.Events)-len(in.Faults))
	}
	return err
}

// checkLeniently fails for whatever is not the fault of an event.
//
// INV api-rejected-for-good: the sender drops a rejected event, so none is rejected by a state that
// lacks an answered change, for what an upgrade will bring, or for the credentials or account of its request.
func (h *eventHandler) checkLeniently(r *request, in *submission.Post, body []byte) error {
	if err := r.refresh(); err != nil {
		return err
	}
	if in.Form == event.FormNDJSON {
		if body = submission.ForwardedLines(body); len(body) == 0 {
			return nil
		}
	}
	look := accounts{r: r}
	err := h.checkEach(&look, in, body)
	if err == nil && len(in.Faults) > 0 && !r.post.fresh {
		// Not refresh, which leaves it to the publisher to refuse when there is no leader.
		if err := r.catchUp(); err != nil {
			return err
		}
		if err := r.identify(); err != nil { // the scopes may have changed too
			return err
		}
		look.current = true
		err = h.checkEach(&look, in, body)
	}
	if err != nil {
		return err
	}
	err = in.Failure()
	if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeForbidden {
		r.tellRejectedRequest(e) // the forwarder stands still until somebody notices
	}
	return err
}

// checkEach decodes the body and finds the fault of each event.
func (h *eventHandler) checkEach(look *accounts, in *submission.Post, body []byte) (err error) {
	r := look.r
	o := h.options(r)
	if o.Catalogue = r.catalogue(); in.Binary {
		in.Batch = event.DecodeEachBinary(r.http.Header, body, o)
	} else if in.Batch, err = event.DecodeEach(body, in.Form, o); err != nil {
		return eventError(err)
	}
	wrong := map[string]string{r.caller.account: ""}
	if r.post.lenient {
		if wrong[r.caller.account], err = look.admitNamed(); err != nil {
			return err
		}
	}
	for i, e := range in.Events {
		if in.Faults[i] != nil {
			continue
		}
		msg, known := wrong[e.Account]
		if !known {
			if msg, err = look.admit(e.Account); err != nil {
				return err
			}
			wrong[e.Account] = msg
		}
		if r.named.taken && e.Account != r.caller.account {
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
func isRepeat(r *request, o event.Options, e *event.Event) bool {
	return r.post.lenient && e.GivenID && o.Repeats != nil && o.Repeats(e)
}

// mediaType is a Content-Type without its parameters; empty: it is malformed.
func mediaType(contentType string) string {
	if contentType == typeJSON {
		return typeJSON
	}
	t, _, err := mime.ParseMediaType(contentType)
	if err != nil {
		return ""
	}
	return t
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

// overrideChecker checks the webhooks that events bring along.
type overrideChecker struct {
	urls  URLPolicy // nil: only the shape of a URL is checked
	level featureLevel
}

// checkAll refuses events at the first fault that check finds.
func (c overrideChecker) checkAll(es []*event.Event, single bool) error {
	for i, e := range es {
		fault, err := c.check(e)
		if err != nil {
			return err
		}
		if fault == nil {
			continue
		}
		refusal := &model.Error{Code: model.CodeInvalid, Field: fault.Pointer, Message: fault.Reason}
		if fault.Awaited {
			refusal.Code = model.CodeConflict
		}
		if !single {
			refusal.Field = "/" + strconv.Itoa(i) + fault.Pointer
		}
		return refusal
	}
	return nil
}

// check asks the policy about the URL that came with an event. The
// dialer asks again, after DNS. An older node would send a form as JSON.
func (c overrideChecker) check(e *event.Event) (*event.Error, error) {
	switch {
	case e.Webhook == nil:
	case model.IsForm(e.Webhook.ContentType) && c.level.belowThree():
		return &event.Error{Pointer: "/webhook/contentType", Reason: model.NeedsUpgrade, Awaited: true}, nil
	case c.urls != nil && e.Webhook.URL != "":
		err := c.urls.CheckURL(e.Webhook.URL)
		if me, ok := errors.AsType[*model.Error](err); ok && me.Code == model.CodeInvalid {
			return &event.Error{Pointer: "/webhook/url", Reason: me.Message}, nil
		}
		return nil, err
	}
	return nil, nil
}

// DatedEvents tells events with the same id apart. An Events may implement it; otherwise an id has one event.
type DatedEvents interface {
	// EventAt is Events.Event for the event that was accepted at a time; zero: any.
	EventAt(ctx context.Context, account string, at event.Ref) (event.Record, error)
}

func eventAt(ctx context.Context, events Events, dated DatedEvents, account string, at event.Ref) (event.Record, error) {
	if dated != nil {
		return dated.EventAt(ctx, account, at)
	}
	return events.Event(ctx, account, at.EventID)
}

// getEvent shows an event with its deliveries and their attempts.
func (h *eventHandler) getEvent(r *request) error {
	id := r.param("eventId")
	if msg := event.CheckID(id); msg != "" {
		return model.Invalid("eventId", "%s", msg)
	}
	var v model.Violations
	at := event.Ref{EventID: id, AcceptedAt: r.timeFilter("acceptedAt", &v)}
	if err := v.Err(); err != nil {
		return err
	}
	account := r.caller.account
	rec, err := eventAt(r.ctx(), h.events, h.dated, account, at)
	if _, explained := errors.AsType[*event.NotInHistoryError](err); explained {
		return err
	} else if err != nil {
		return notFoundAs(err, model.Errorf(model.CodeNotFound, "there is no such event, or it is no longer kept"))
	}
	if rec = recordWire(rec); rec.Erased {
		rec.Payload = []byte("{}") // generated clients require an object
	} else if rec, err = h.withFilterErrors(r, account, rec); err != nil {
		return err
	}
	return r.json(http.StatusOK, rec)
}

// recordWire leaves lists in place and drops the time of a next attempt that
// will not come.
func recordWire(rec event.Record) event.Record {
	ds := make([]event.Delivery, len(rec.Deliveries))
	for i, d := range rec.Deliveries {
		if d.Status.Final() {
			d.NextAttemptAt = nil
		}
		d.Attempts = listOf(d.Attempts)
		ds[i] = d
	}
	rec.Deliveries = ds
	return rec
}
