package outbox

import (
	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// The flags of a stored event.
const (
	flagGivenID = 1
	flagTrace   = 2 // a trace follows; from feature level 2 on
	flagCounted = 4 // from feature level 3 on
	flagCloudID = 8 // the id of a CloudEvent follows, behind a trace; from feature level 3 on
	// Types are declared from level 3 of the config group on. Every member can read these
	// two by then, even if the outbox has yet to be raised.
	flagDeclared   = 16
	flagBatched    = 32
	flagRevisedXML = 64  // likewise from level 4 of the config group on
	flagIndex      = 128 // the config index follows, after the id of a CloudEvent; from feature level 4 on
)

// AppendEvent appends the binary form of an event, payload included.
func AppendEvent(b []byte, e *event.Event) []byte {
	for _, s := range [...]string{
		e.Account, e.ID, e.Channel, e.Name, e.Format, e.ApplicationID, e.EntityID,
		e.CallsConfigurationID, e.Resource, e.User, e.OrderingKey,
	} {
		b = codec.AppendString(b, s)
	}
	var flags int
	if e.GivenID {
		flags = flagGivenID
	}
	if e.Counted {
		flags |= flagCounted
	}
	if e.CloudEventID != "" {
		flags |= flagCloudID
	}
	if e.Declared {
		flags |= flagDeclared
	}
	if e.Batched {
		flags |= flagBatched
	}
	if e.RevisedXML {
		flags |= flagRevisedXML
	}
	if e.ConfigIndex != 0 {
		flags |= flagIndex
	}
	if e.Trace.Parent == "" {
		b = codec.AppendCount(b, flags)
	} else {
		b = codec.AppendString(codec.AppendString(codec.AppendCount(b, flags|flagTrace), e.Trace.Parent), e.Trace.State)
	}
	if e.CloudEventID != "" {
		b = codec.AppendString(b, e.CloudEventID)
	}
	if e.ConfigIndex != 0 {
		b = codec.AppendUint(b, e.ConfigIndex)
	}
	b = codec.AppendTime(b, e.OccurredAt)
	b = codec.AppendTime(b, e.ReceivedAt)
	b = codec.AppendBool(b, e.Webhook != nil)
	if w := e.Webhook; w != nil {
		b = codec.AppendString(b, w.URL)
		b = codec.AppendString(b, w.ContentType)
		b = codec.AppendBool(b, w.Notify != nil)
		if w.Notify != nil {
			b = codec.AppendBool(b, *w.Notify)
		}
	}
	return codec.AppendBytes(b, e.Payload)
}

// ReadEvent is the inverse of AppendEvent. The payload is copied once.
func ReadEvent(r *codec.Reader) event.Event {
	e := readEnvelope(r)
	e.Payload = r.Bytes(maxPayload)
	return e
}

// readEnvelope reads an event up to its payload.
func readEnvelope(r *codec.Reader) (e event.Event) {
	for _, s := range [...]*string{
		&e.Account, &e.ID, &e.Channel, &e.Name, &e.Format, &e.ApplicationID, &e.EntityID,
		&e.CallsConfigurationID, &e.Resource, &e.User, &e.OrderingKey,
	} {
		*s = r.String(maxString)
	}
	flags := r.Int(flagGivenID | flagTrace | flagCounted | flagCloudID | flagDeclared | flagBatched | flagRevisedXML | flagIndex)
	e.GivenID, e.Counted = flags&flagGivenID != 0, flags&flagCounted != 0
	e.Declared, e.Batched, e.RevisedXML = flags&flagDeclared != 0, flags&flagBatched != 0, flags&flagRevisedXML != 0
	if flags&flagTrace != 0 {
		if e.Trace = (event.Trace{Parent: r.String(maxString), State: r.String(maxString)}); e.Trace.Parent == "" {
			r.Fail()
		}
	}
	if flags&flagCloudID != 0 {
		if e.CloudEventID = r.String(maxString); e.CloudEventID == "" {
			r.Fail()
		}
	}
	if flags&flagIndex != 0 {
		if e.ConfigIndex = r.Uint(); e.ConfigIndex == 0 {
			r.Fail()
		}
	}
	e.OccurredAt = r.Time()
	e.ReceivedAt = r.Time()
	if r.Bool() {
		w := &event.Webhook{URL: r.String(maxString), ContentType: r.String(maxString)}
		if r.Bool() {
			notify := r.Bool()
			w.Notify = &notify
		}
		e.Webhook = w
	}
	return e
}
