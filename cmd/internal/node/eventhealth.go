package node

import (
	"context"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/query"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

// tenantHealth implements api.EventHealth.
type tenantHealth struct {
	questions *query.Service
	stats     *stats.Recorder
	tenants
}

// Refused counts a refusal.
func (t tenantHealth) Refused(account, code, reason string) {
	t.stats.Refused(t.name(account), code, reason)
}

// Health gives the accounts their ids and names, and leaves out deleted ones.
func (t tenantHealth) Health(account string, limit int) (event.Health, error) {
	if account != "" {
		account = t.name(account)
	}
	h, err := t.questions.Health(account)
	h.Truncated = h.Truncated || len(h.Webhooks) > limit || len(h.Refusals) > limit || len(h.Unmatched) > limit
	h.Webhooks = firstKept(h.Webhooks, limit, func(w *event.WebhookHealth) bool { return t.introduce(&w.Account, &w.AccountName) })
	h.Refusals = firstKept(h.Refusals, limit, func(r *event.Refusal) bool { return r.Account == "" || t.introduce(&r.Account, &r.AccountName) })
	h.Unmatched = firstKept(h.Unmatched, limit, func(u *event.Unmatching) bool { return t.introduce(&u.Account, &u.AccountName) })
	return h, err
}

// Publish implements api.Events, and tells health which of the events have matched.
func (p eventPlane) Publish(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	receipts, err := p.publisher.Publish(ctx, es)
	if err == nil {
		p.CountMatches(es, receipts)
	}
	return receipts, err
}

// introduce turns an EventName into the id and the name of its account; false: that
// was deleted.
func (t tenantHealth) introduce(account, name *string) bool {
	id := model.AccountOf(*account)
	a, err := t.config.Account(id)
	deleted := model.CodeOf(err) == model.CodeNotFound || err == nil && a.EventName() != *account
	*account, *name = id, a.Name
	return !deleted
}

// firstKept returns copies of the first entries that keep agrees to, as it left them.
func firstKept[T any](all []T, limit int, keep func(*T) bool) (kept []T) {
	for _, x := range all {
		if len(kept) < limit && keep(&x) {
			kept = append(kept, x)
		}
	}
	return kept
}
