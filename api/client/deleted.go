package client

import (
	"context"
	"io"

	"example.com/belfry/fsm/model"
)

const deletedAccountsPath = "/accounts/1/deleted-accounts"

// DeletedAccounts lists the deleted accounts whose audit logs are kept. It needs the scope
// admin:accounts.
func (c *Client) DeletedAccounts(ctx context.Context, r Read) (Page[DeletedAccount], error) {
	return get[Page[DeletedAccount]](ctx, c, deletedAccountsPath, r.query())
}

// DeletedAudit is AuditIn for the deleted accounts that had an id. It needs the scope
// admin:accounts.
func (c *Client) DeletedAudit(ctx context.Context, account string, in model.Period, r Read) (Page[AuditRecord], error) {
	return get[Page[AuditRecord]](ctx, c, path(deletedAccountsPath, account, "audit"), merge(r.query(), periodQuery(in)))
}

// ExportDeletedAudit is ExportAuditIn for the records of DeletedAudit.
func (c *Client) ExportDeletedAudit(ctx context.Context, account string, in model.Period, form ExportForm, w io.Writer) error {
	return c.export(ctx, path(deletedAccountsPath, account, "audit"), periodQuery(in), form, w)
}
