package api

import (
	"bytes"
	"errors"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

const (
	noEvents       = "this node does not accept events yet: try again, or use another node"
	eventsPath     = "/events/1/events"
	typeNDJSON     = "application/x-ndjson"
	typeCloudEvent = "application/cloudevents+json"
	typeCloudBatch = "application/cloudevents-batch+json"
)

// eventHandler serves the publishing of events, and shows single ones.
type eventHandler struct {
	reader        ConfigReader
	events        Events
	tracer        Tracer
	intake        Intake
	urls          URLPolicy
	processors    *expr.Processors
	now           func() time.Time
	maxBody       int64
	maxEventBytes int
	maxEvents     int
	payloads      payloadChecker
	buffers       sync.Pool // of *bytes.Buffer, for bodies
}

// maxReusedBody is the size of the largest buffer that is used again.
const maxReusedBody = 256 << 10

func (h *eventHandler) routes() []route {
	return requires(h.events, noEvents, []route{
		{
			method: http.MethodPost, path: eventsPath, scope: model.ScopeEventsWrite, account: byEvent, delivers: true, maxBody: h.maxBody,
			media: []string{typeJSON, typeNDJSON, typeCloudEvent, typeCloudBatch}, checksMedia: true, frequent: true, handle: h.publishEvents,
		},
		{method: http.MethodGet, path: eventsPath + "/{eventId}", scope: model.ScopeEventsRead, handle: h.getEvent},
	})
}

// submission is a request to publish, taken apart.
type submission struct {
	events []*event.Event
	single bool // one event that is no item of a list
	cloud  bool // CloudEvents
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

// publishEvents takes one event, an array or lines of them: all or none, but
// for those of a list whose id belongs to another event.
func (h *eventHandler) publishEvents(r *request) error {
	adopt := func([]*event.Event) {}
	if h.tracer != nil {
		adopt, r.endSpan = h.tracer.Post(r.http, r.caller.account)
	}
	turn := intakeTurn{intake: h.intake}
	defer turn.leave()
	in, err := h.submission(r, &turn)
	if err != nil {
		return err
	}
	adopt(in.events)
	if err := r.admit(in.events); err != nil {
		return in.publishError(err)
	}
	r.posted = in.events
	if err := r.checkOverrides(h.urls, in.events, in.single); err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	receipts, err := h.events.Publish(ctx, in.events)
	if err != nil {
		return in.publishError(err)
	}
	turn.count(receipts)
	if in.single && len(receipts) == 1 && receipts[0].Conflict {
		return in.publishError(&model.Error{Code: model.CodeConflict, Field: "/0/eventId", Message: "was already used for an event with different content"})
	}
	return r.json(http.StatusAccepted, client.Receipts{Events: listOf(receipts)})
}

// submission reads the body in the form that the headers tell.
func (h *eventHandler) submission(r *request, turn *intakeTurn) (submission, error) {
	media := r.http.Header.Get("Content-Type")
	t := mediaType(media)
	var form event.Form
	in, binary := submission{}, false
	switch {
	case t == typeCloudEvent:
		form, in.single, in.cloud = event.FormCloudEvent, true, true
	case t == typeCloudBatch:
		form, in.cloud = event.FormCloudBatch, true
	case event.Binary(r.http.Header): // its attributes are headers, and the Content-Type is that of its data
		if media != "" && (!event.JSONMedia(media) || strings.HasPrefix(strings.ToLower(media), "application/cloudevents")) {
			return submission{}, model.Errorf(codeMediaType, "the Content-Type of a CloudEvent in binary mode must be application/json or end in +json")
		}
		binary, in.single, in.cloud = true, true, true
	case t == typeNDJSON:
		form = event.FormNDJSON
	case t == typeJSON || r.http.ContentLength == 0: // an empty body is complained about as such
		form = event.FormJSON
	default:
		return submission{}, r.badMedia()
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
	b, err := readBody(r, buf)
	if err == nil { // only now: its size is known, and a client that is still sending would miss the refusal
		err = turn.enter(r, len(b))
	}
	if err != nil {
		return submission{}, err
	}
	if form == event.FormJSON && !binary {
		in.single = bytes.HasPrefix(bytes.TrimLeft(b, " \t\r\n"), []byte{'{'})
	}
	o := event.Options{
		Account: r.caller.account, AnyAccount: r.anyAccount(), IsAccount: r.meansOurs, ReceivedAt: h.now().UTC(), MaxEventBytes: h.maxEventBytes, MaxEvents: h.maxEvents,
		CheckPayload: h.payloads.check, NewID: newEventID, Traces: h.tracer != nil,
	}
	if known, ok := h.events.(RepeatFinder); ok {
		o.Repeats = known.Repeats
	}
	in.events, err = decodeCurrent(r, func(c *model.Catalogue) ([]*event.Event, error) {
		if o.Catalogue = c; binary {
			return event.DecodeBinary(r.http.Header, b, o)
		}
		return event.Decode(b, form, o)
	})
	return in, err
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

// checkOverrides asks the policy about the URLs that came with the events. The
// dialer asks again, after DNS. An older node would send a form as JSON.
func (r *request) checkOverrides(urls URLPolicy, es []*event.Event, single bool) error {
	for i, e := range es {
		if e.Webhook == nil {
			continue
		}
		at := "/webhook/"
		if !single {
			at = "/" + strconv.Itoa(i) + at
		}
		if model.IsForm(e.Webhook.ContentType) && featureLevel(r.s.o.FeatureLevel).belowThree() {
			return &model.Error{Code: model.CodeConflict, Field: at + "contentType", Message: needsUpgrade}
		}
		if urls == nil || e.Webhook.URL == "" {
			continue
		}
		err := urls.CheckURL(e.Webhook.URL)
		if err == nil {
			continue
		}
		if me, ok := errors.AsType[*model.Error](err); ok && me.Code == model.CodeInvalid {
			return model.Invalid(at+"url", "%s", me.Message)
		}
		return err
	}
	return nil
}

// publishError makes the pointers of a refusal fit the form of the body: one
// event has no position, and a CloudEvent has other names.
func (in submission) publishError(err error) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || !in.single && !in.cloud {
		return err
	}
	c := *e
	c.Field = in.pointer(c.Field)
	c.Fields = slices.Clone(c.Fields)
	for i := range c.Fields {
		c.Fields[i].Field = in.pointer(c.Fields[i].Field)
	}
	return &c
}

func (in submission) pointer(p string) string {
	if rest, cut := strings.CutPrefix(p, "/0/"); cut && in.single {
		p = "/" + rest
	}
	if in.cloud {
		for member, attribute := range map[string]string{"/eventId": "/id", "/accountId": "/accountid"} {
			if head, cut := strings.CutSuffix(p, member); cut {
				return head + attribute
			}
		}
	}
	return p
}

// getEvent shows an event with its deliveries and their attempts.
func (h *eventHandler) getEvent(r *request) error {
	id := r.param("eventId")
	if msg := event.CheckID(id); msg != "" {
		return model.Invalid("eventId", "%s", msg)
	}
	account := r.caller.account
	rec, err := h.events.Event(r.ctx(), account, id)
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
