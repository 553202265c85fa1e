package dispatch

import (
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

func formID(id, style string) string {
	if style == "" || style == scheme.FormBrackets {
		return id + event.MarkForm
	}
	return id + "_" + strings.ToLower(style) + event.MarkForm
}

// markUnbuilt follows the id on record of a form that no attempt could build, so it has no style yet.
const markUnbuilt = "_unbuilt" + event.MarkForm

// triedAsForm reports whether the webhook-id that o has on record is that of a form.
func triedAsForm(o *outbox.Delivery) bool {
	marks, own := strings.CutPrefix(o.WebhookID, o.ID)
	return own && strings.Contains(marks, event.MarkForm)
}

// formStyle is the style in which o goes to dest.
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
	if dest.OldForms && o.WebhookID == o.ID { // tried below level four, which records no marks
		return scheme.FormBrackets
	}
	return dest.FormStyle
}

// withFormStyle returns dest with the style of forms that o has.
func withFormStyle(o *outbox.Delivery, dest *webhook.Destination) *webhook.Destination {
	if !model.IsForm(dest.ContentType) {
		return dest
	}
	other := *dest // the resolved one is shared
	other.FormStyle = formStyle(o, dest)
	return &other
}

// recordedID is the webhook-id that an attempt leaves on record. Only a form that will be
// retried has its marks there.
func (d *Dispatcher) recordedID(q *request, status event.Status) string {
	first := &q.deliveries[0]
	marks, retry := q.out.formID != "" && d.opts.Groups.Store(first.Group).Level() >= model.LevelFour, first.Attempt > first.Base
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
