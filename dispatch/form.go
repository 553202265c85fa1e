package dispatch

import (
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// formID returns the webhook-id under which delivery id is sent as a form in the given style.
func formID(id, style string) string {
	if style == "" || style == scheme.FormBrackets {
		return id + event.MarkForm
	}
	return id + "_" + strings.ToLower(style) + event.MarkForm
}

// markUnbuilt is the suffix of the stored webhook-id of a form that no attempt could build, and that therefore
// has no style yet. An id without a suffix would mean the bracket style of release 0.3 and earlier.
const markUnbuilt = "_unbuilt" + event.MarkForm

// triedAsForm reports whether the stored webhook-id of o has the suffix of a form.
func triedAsForm(o *outbox.Delivery) bool {
	marks, own := strings.CutPrefix(o.WebhookID, o.ID)
	return own && strings.Contains(marks, event.MarkForm)
}

// formStyle returns the form style in which delivery o is sent to dest. A retry has the style that gives its
// stored webhook-id again.
//
// INV dispatch-form-keeps-style: the retries of a form have its style, until the delivery is
// replayed or another transform gives it another body anyway.
func formStyle(o *outbox.Delivery, dest *webhook.Destination) string {
	if o.Attempt == o.Base {
		return dest.FormStyle
	}
	for _, style := range scheme.FormStyles() {
		if o.WebhookID == dest.Transform.WebhookID(formID(o.ID, style)) {
			return style
		}
	}
	if dest.OldForms && o.WebhookID == o.ID { // tried by release 0.3 or earlier, which stored no suffix
		return scheme.FormBrackets
	}
	return dest.FormStyle
}

// withFormStyle returns dest or, if dest takes forms, a copy of it with the form style of delivery o.
func withFormStyle(o *outbox.Delivery, dest *webhook.Destination) *webhook.Destination {
	if !model.IsForm(dest.ContentType) {
		return dest
	}
	other := *dest // the resolved one is shared
	other.FormStyle = formStyle(o, dest)
	return &other
}

// recordedID returns the webhook-id that the outbox stores after an attempt. It has a suffix only for a form
// that will be retried, so that the retry finds its style.
func recordedID(q *request, status event.Status) string {
	first := &q.deliveries[0]
	marks := q.out.formID != ""
	retry := first.Attempt > first.Base
	switch {
	case status != event.StatusRetrying:
	case marks && q.out.failure == nil:
		return q.out.formID
	case marks && !retry:
		return first.ID + markUnbuilt
	case retry && q.rendered == nil && triedAsForm(first): // this attempt had no body
		return first.WebhookID
	}
	return q.webhookID
}
