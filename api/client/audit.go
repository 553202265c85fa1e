package client

import (
	"context"
	"io"
	"net/url"
	"time"

	"example.com/belfry/fsm/model"
)

// AuditRecord is one entry in an account's audit log. It records a change, or a sensitive read such
// as revealing a secret.
type AuditRecord struct {
	// Index is the record's number in the account's log. Later records have higher numbers.
	Index uint64 `json:"index"`
	// At is the time of the action.
	At time.Time `json:"at"`
	// Actor is "key:<id>", "user:<name>", "portal:<link>", or "system" for belfry itself.
	Actor string `json:"actor"`
	// ActorName is the actor's display name, if they are a user of the identity provider.
	ActorName string `json:"actorName,omitempty"`
	// ActorFrom is the client address of the request.
	ActorFrom string `json:"actorFrom,omitempty"`
	// RequestID is the ID of the API request.
	RequestID string `json:"requestId,omitempty"`
	// Action names the operation, such as "profile.update".
	Action string `json:"action"`
	// Object is the ID of the affected object.
	Object string `json:"object"`
	// Changes lists the fields whose values changed.
	Changes []AuditChange `json:"changes,omitempty"`
	// MoreChanges reports whether Changes is truncated.
	MoreChanges bool `json:"moreChanges,omitempty"`
	// AccountDeletedAt is the time at which the record's account was deleted, or zero if it still
	// exists.
	AccountDeletedAt time.Time `json:"accountDeletedAt,omitzero"`
}

// AuditChange holds the old and new value of one field in an [AuditRecord]. Values are text, with
// objects and lists as JSON, cut at 200 characters. Secrets are shown as dots.
type AuditChange struct {
	// Object is the kind and ID of the changed object, such as "profile orders".
	Object string `json:"object"`
	// Member is the name of the field.
	Member string `json:"member"`
	// Before is the old value, or empty if there was none.
	Before string `json:"before,omitempty"`
	// After is the new value, or empty if there is none.
	After string `json:"after,omitempty"`
}

// Audit returns a page of an account's audit log, newest first.
//
// It calls GET /accounts/1/accounts/{accountId}/audit and requires the scope audit:read.
func (c *Client) Audit(ctx context.Context, account string, r Read) (Page[AuditRecord], error) {
	return get[Page[AuditRecord]](ctx, c, path(accountsPath, account, "audit"), r.query())
}

// AuditIn is like [Client.Audit], but returns only the records of the given period.
func (c *Client) AuditIn(ctx context.Context, account string, in model.Period, r Read) (Page[AuditRecord], error) {
	return get[Page[AuditRecord]](ctx, c, path(accountsPath, account, "audit"), merge(r.query(), periodQuery(in)))
}

// DeletedAudit is like [Client.AuditIn] for a deleted account. If several deleted accounts had the
// ID, AccountDeletedAt tells their records apart.
//
// It calls GET /accounts/1/deleted-accounts/{deletedId}/audit and requires the scope
// admin:accounts.
func (c *Client) DeletedAudit(ctx context.Context, account string, in model.Period, r Read) (Page[AuditRecord], error) {
	return get[Page[AuditRecord]](ctx, c, path(deletedAccountsPath, account, "audit"), merge(r.query(), periodQuery(in)))
}

// ExportAudit streams the newest 10,000 records of an account's audit log to w, as
// [Client.ExportEvents] does for events. It requires the scope audit:read.
func (c *Client) ExportAudit(ctx context.Context, account string, form ExportForm, w io.Writer) error {
	return c.export(ctx, path(accountsPath, account, "audit"), nil, form, w)
}

// ExportAuditIn is like [Client.ExportAudit], but writes only the records of the given period.
func (c *Client) ExportAuditIn(ctx context.Context, account string, in model.Period, form ExportForm, w io.Writer) error {
	return c.export(ctx, path(accountsPath, account, "audit"), periodQuery(in), form, w)
}

// ExportDeletedAudit is like [Client.ExportAuditIn] for a deleted account. It requires the scope
// admin:accounts.
func (c *Client) ExportDeletedAudit(ctx context.Context, account string, in model.Period, form ExportForm, w io.Writer) error {
	return c.export(ctx, path(deletedAccountsPath, account, "audit"), periodQuery(in), form, w)
}

func periodQuery(in model.Period) url.Values {
	q := url.Values{}
	for name, t := range map[string]time.Time{"from": in.From, "to": in.To} {
		if !t.IsZero() {
			q.Set(name, t.UTC().Format(time.RFC3339Nano))
		}
	}
	return q
}
