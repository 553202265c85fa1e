package tenant

import (
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/stats"
)

// Health implements the API's EventHealth.
type Health struct {
	Queries

	Recorder *stats.Recorder
}

// Refused counts a refusal.
func (t Health) Refused(account, code, reason string) {
	t.Recorder.Refused(t.name(account), code, reason)
}

// Health gives the accounts their ids and names, and leaves out deleted ones.
func (t Health) Health(account string, limit int) (event.Health, error) {
	if account != "" {
		account = t.name(account)
	}
	h, err := t.Service.Health(account)
	h.Truncated = h.Truncated || len(h.Webhooks) > limit || len(h.Refusals) > limit || len(h.Rejections) > limit || len(h.Unmatched) > limit
	h.Webhooks = firstKept(h.Webhooks, limit, func(w *event.WebhookHealth) bool { return t.identify(&w.Account, &w.AccountName) })
	h.Refusals = firstKept(h.Refusals, limit, func(r *event.Refusal) bool { return r.Account == "" || t.identify(&r.Account, &r.AccountName) })
	h.Rejections = firstKept(h.Rejections, limit, func(r *event.Rejection) bool { return r.Account == "" || t.identify(&r.Account, &r.AccountName) })
	h.Unmatched = firstKept(h.Unmatched, limit, func(u *event.Unmatching) bool { return t.identify(&u.Account, &u.AccountName) })
	return h, err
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
