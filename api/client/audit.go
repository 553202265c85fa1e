package client

import (
	"context"
	"io"
	"net/url"
	"time"

	"example.com/belfry/fsm/model"
)

// AuditRecord says who changed what.
type AuditRecord struct {
	Index     uint64        `json:"index"`
	At        time.Time     `json:"at"`
	Actor     string        `json:"actor"`
	ActorFrom string        `json:"actorFrom,omitempty"`
	RequestID string        `json:"requestId,omitempty"`
	Action    string        `json:"action"`
	Object    string        `json:"object"`
	Changes   []AuditChange `json:"changes,omitempty"`
	// MoreChanges: more was changed than Changes lists.
	MoreChanges bool `json:"moreChanges,omitempty"`
	// AccountDeletedAt is set on the records of an account that was deleted.
	AccountDeletedAt time.Time `json:"accountDeletedAt,omitzero"`
}

// AuditChange is the old and new value of a field; empty means that it had none.
// Secrets are shown as dots.
type AuditChange struct {
	Object string `json:"object"` // kind and id
	Member string `json:"member"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// Audit lists who changed what in an account, newest first.
func (c *Client) Audit(ctx context.Context, account string, r Read) (Page[AuditRecord], error) {
	return get[Page[AuditRecord]](ctx, c, path(accountsPath, account, "audit"), r.query())
}

// AuditIn is Audit for the records of a period.
func (c *Client) AuditIn(ctx context.Context, account string, in model.Period, r Read) (Page[AuditRecord], error) {
	return get[Page[AuditRecord]](ctx, c, path(accountsPath, account, "audit"), merge(r.query(), periodQuery(in)))
}

// DeletedAudit is AuditIn for the deleted accounts that had an id. It needs the scope
// admin:accounts.
func (c *Client) DeletedAudit(ctx context.Context, account string, in model.Period, r Read) (Page[AuditRecord], error) {
	return get[Page[AuditRecord]](ctx, c, path(deletedAccountsPath, account, "audit"), merge(r.query(), periodQuery(in)))
}

// ExportAudit writes the newest records of an account's audit log, as
// ExportEvents does.
func (c *Client) ExportAudit(ctx context.Context, account string, form ExportForm, w io.Writer) error {
	return c.export(ctx, path(accountsPath, account, "audit"), nil, form, w)
}

// ExportAuditIn is ExportAudit for the records of a period.
func (c *Client) ExportAuditIn(ctx context.Context, account string, in model.Period, form ExportForm, w io.Writer) error {
	return c.export(ctx, path(accountsPath, account, "audit"), periodQuery(in), form, w)
}

// ExportDeletedAudit is ExportAuditIn for the records of DeletedAudit.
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
