package accounts

import (
	"net/http"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const deletedAccountsPath = "/accounts/1/deleted-accounts"

func (h *auditHandler) deletedAccountRoutes() []rest.Route {
	const admin = model.ScopeAdminAccounts
	return []rest.Route{
		{Method: http.MethodGet, Path: deletedAccountsPath, Scope: admin, Linearize: true, Handle: h.listDeletedAccounts},
		{Method: http.MethodGet, Path: deletedAccountsPath + "/{deletedId}/audit", Scope: admin, Linearize: true, Handle: h.listDeletedAudit},
	}
}

func (h *auditHandler) listDeletedAccounts(r *rest.Request) error {
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	return rest.RespondList(r, l, func(d model.DeletedAccount) client.DeletedAccount {
		return client.DeletedAccount{AccountID: d.ID, Name: d.Name, DeletedAt: d.DeletedAt, DeletedBy: d.DeletedBy, Records: d.Records, KeptUntil: d.CreatedAt.Add(h.retention)}
	}, h.reader.ListDeletedAccounts, h.reader.DeletedAccountsBefore)
}

// listDeletedAudit shows the records of the deleted accounts that had an id.
func (h *auditHandler) listDeletedAudit(r *rest.Request) error {
	q := model.AuditQuery{Account: r.Param("deletedId"), Of: model.AuditOfDeleted}
	kept, err := h.reader.QueryAudit(q, 0, 1)
	if err != nil {
		return err
	}
	if kept.Total == 0 {
		return model.Errorf(model.CodeNotFound, "there is no audit log for a deleted account with this id")
	}
	return h.answerAudit(r, q)
}
