package api

import (
	"net/http"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const deletedAccountsPath = "/accounts/1/deleted-accounts"

// DeletedAccounts reads what is kept of deleted accounts: their audit logs.
type DeletedAccounts interface {
	ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error)
	DeletedAccountsBefore(before uint64, size int) (model.Part[model.DeletedAccount], error)
	QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error)
	QueryAuditBefore(q model.AuditQuery, before uint64, size int) (model.Part[model.AuditRecord], error)
}

func (h *auditHandler) deletedAccountRoutes() []route {
	const admin = model.ScopeAdminAccounts
	return []route{
		{method: http.MethodGet, path: deletedAccountsPath, scope: admin, read: true, handle: h.listDeletedAccounts},
		{method: http.MethodGet, path: deletedAccountsPath + "/{deletedId}/audit", scope: admin, read: true, handle: h.listDeletedAudit},
	}
}

func errNoDeletedAccounts() error {
	return model.Errorf(model.CodeUnavailable, "this node cannot show deleted accounts")
}

func (h *auditHandler) listDeletedAccounts(r *request) error {
	l, err := h.lists.listing(r)
	switch {
	case err != nil:
		return err
	case h.deleted == nil:
		return errNoDeletedAccounts()
	case h.level.belowThree():
		return model.Errorf(model.CodeConflict, "listing deleted accounts requires all nodes to run this version of belfry: upgrade the other nodes first")
	}
	return answerList(r, l, func(d model.DeletedAccount) client.DeletedAccount {
		return client.DeletedAccount{AccountID: d.ID, Name: d.Name, DeletedAt: d.DeletedAt, DeletedBy: d.DeletedBy, Records: d.Records, KeptUntil: d.CreatedAt.Add(h.retention)}
	}, h.deleted.ListDeletedAccounts, func(_ OlderLists, before uint64, size int) (model.Part[model.DeletedAccount], error) {
		return h.deleted.DeletedAccountsBefore(before, size)
	})
}

// listDeletedAudit shows the records of the deleted accounts that had an id.
func (h *auditHandler) listDeletedAudit(r *request) error {
	if h.deleted == nil {
		return errNoDeletedAccounts()
	}
	q := model.AuditQuery{Account: r.param("deletedId"), Of: model.AuditOfDeleted}
	kept, err := h.deleted.QueryAudit(q, 0, 1)
	if err != nil {
		return err
	}
	if kept.Total == 0 {
		return model.Errorf(model.CodeNotFound, "there is no audit log for a deleted account with this id")
	}
	return h.answerAudit(r, q)
}
