package events

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// submission is a decoded request to publish events, with the fault of each invalid event. It words
// receipts and errors for the form in which the sender wrote the body.
type submission struct {
	event.Batch
	// Form is how the body is written, unless Binary is set.
	Form event.Form
	// Single reports whether the body is one event that is no item of a list.
	Single bool
	// Cloud reports whether the events are CloudEvents.
	Cloud bool
	// Binary reports whether it is a CloudEvent whose attributes are headers.
	Binary bool
}

// Valid returns the events that are not rejected.
func (in *submission) Valid() []*event.Event {
	if len(in.Faults) == 0 {
		return in.Events
	}
	es := make([]*event.Event, 0, len(in.Events)-len(in.Faults))
	for i, e := range in.Events {
		if in.Faults[i] == nil {
			es = append(es, e)
		}
	}
	return es
}

// RejectField rejects event i for a field. field is a pointer into belfry's own event format, also for a
// CloudEvent.
func (in *submission) RejectField(i int, field, reason string) {
	in.Reject(i, &event.Error{Pointer: in.pointer(field), Reason: reason})
}

// RejectForeign rejects an event that names another account than its request.
func (in *submission) RejectForeign(i int, reason string) {
	in.Reject(i, &event.Error{Pointer: in.pointer("/accountId"), Reason: reason, ByRequest: model.CheckID(in.Events[i].Account) == ""})
}

// Failure returns why a lenient post fails as a whole, or nil if each fault is its event's own.
func (in *submission) Failure() error {
	var foreign model.Violations
	for i := range in.Events {
		f := in.Faults[i]
		if f == nil {
			continue
		}
		at := "/" + strconv.Itoa(i) + f.Pointer
		switch {
		case f.ByCredentials: // without a field, because clients drop the event that an error points to
			return model.Errorf(model.CodeForbidden, "an event names another account than that of the credentials, which requires the scope %s: add the scope, or use other credentials", model.ScopeAdminEvents)
		case f.ByRequest:
			foreign.Add(at, "%s", f.Reason)
		}
	}
	return in.Repoint(foreign.Err())
}

// usedID is why an event is rejected whose id belongs to another one.
const usedID = "was already used for an event with different content"

// RejectConflicts rejects the events of a strict post that the publisher's refusal points to, and returns
// the error of the request.
func (in *submission) RejectConflicts(refusal *model.Error) error {
	var fields []model.FieldError
	for _, f := range refusal.Violations() {
		if i, _, ok := rest.CutPlace(f.Field); ok && i < len(in.Events) {
			in.RejectField(i, "/eventId", usedID)
			fields = append(fields, model.FieldError{Field: f.Field, Message: usedID})
		}
	}
	if len(fields) == 0 {
		return refusal
	}
	e := &model.Error{Code: model.CodeConflict, Field: fields[0].Field, Message: usedID, Fields: fields[1:min(len(fields), model.MaxViolations)]}
	if !in.Single {
		e.Message += ", so no event was accepted: give it a new id, or post with the header Prefer: handling=lenient to have the others accepted"
	}
	return in.Repoint(e)
}

// Settle merges the publisher's receipts for the valid events with the rejections, and returns one receipt for
// each event of the body. An event whose id is in conflict is rejected too.
func (in *submission) Settle(ofValid []event.Receipt) []event.Receipt {
	all := ofValid
	if len(in.Faults) > 0 {
		all = make([]event.Receipt, len(in.Events))
		for i, e := range in.Events {
			if in.Faults[i] == nil {
				all[i], ofValid = ofValid[0], ofValid[1:]
			} else if e.GivenID {
				all[i].EventID = e.ID
			}
		}
	}
	for i := range all {
		if all[i].Conflict {
			in.RejectField(i, "/eventId", usedID)
		}
		if f := in.Faults[i]; f != nil {
			all[i] = event.Receipt{EventID: all[i].EventID, Status: event.Rejected, Conflict: all[i].Conflict, TooLarge: f.TooLarge, Field: f.Pointer, Reason: f.Reason}
		}
	}
	return all
}

// Repoint makes the pointers of a refusal fit the form of the body: one
// event has no position, and a CloudEvent has other names.
func (in *submission) Repoint(err error) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || !in.Single && !in.Cloud {
		return err
	}
	return repointed(e, in.pointer)
}

// repointed returns a copy of e in which change has rewritten each JSON pointer.
func repointed(e *model.Error, change func(string) string) error {
	c := *e
	c.Field = change(c.Field)
	c.Fields = slices.Clone(c.Fields)
	for i := range c.Fields {
		c.Fields[i].Field = change(c.Fields[i].Field)
	}
	return &c
}

func (in *submission) pointer(p string) string {
	if tail, cut := strings.CutPrefix(p, "/0/"); cut && in.Single {
		p = "/" + tail
	}
	if in.Cloud {
		for member, attribute := range map[string]string{"/eventId": "/id", "/accountId": "/accountid"} {
			if head, cut := strings.CutSuffix(p, member); cut {
				return head + attribute
			}
		}
	}
	return p
}

// InPlace returns the events at their positions in the body, with nil for those that are rejected.
func (in *submission) InPlace() []*event.Event {
	if len(in.Faults) == 0 {
		return in.Events
	}
	es := slices.Clone(in.Events)
	for i := range in.Faults {
		es[i] = nil
	}
	return es
}

// Place translates the event positions in an error from the list of valid events to the request's body.
func (in *submission) Place(err error) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || len(in.Faults) == 0 {
		return err
	}
	var places []int
	for i := range in.Events {
		if in.Faults[i] == nil {
			places = append(places, i)
		}
	}
	return repointed(e, func(p string) string {
		if i, tail, ok := rest.CutPlace(p); ok && i < len(places) {
			return "/" + strconv.Itoa(places[i]) + tail
		}
		return p
	})
}

// forwardedLines drops what a forwarder of files sends besides events: the byte order mark of each file,
// and batches of blank lines, which it would repeat for ever if they failed.
func forwardedLines(body []byte) []byte {
	if len(bytes.TrimLeft(body, " \t\r\n\ufeff")) == 0 {
		return nil
	}
	if marked := []byte("\n\ufeff"); bytes.Contains(body, marked) {
		return bytes.ReplaceAll(body, marked, marked[:1])
	}
	return body
}
