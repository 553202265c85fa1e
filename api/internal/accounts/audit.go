package accounts

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// auditLog is the records that a request asks for.
type auditLog struct {
	h *auditHandler
	q model.AuditQuery
}

func (l auditLog) page(page, size int) (model.Page[model.AuditRecord], error) {
	return l.h.reader.QueryAudit(l.q, page, size)
}

func (l auditLog) older(before uint64, size int) (model.Part[model.AuditRecord], error) {
	return l.h.reader.QueryAuditBefore(l.q, before, size)
}

// hasDeleted reports whether there are records of deleted accounts among them.
func (l auditLog) hasDeleted() (bool, error) {
	if l.q.Of == model.AuditOfCurrent {
		return false, nil
	}
	l.q.Of, l.q.In = model.AuditOfDeleted, model.Period{}
	p, err := l.page(0, 1)
	return p.Total > 0, err
}

// auditHandler serves audit logs and deleted accounts.
type auditHandler struct {
	reader    rest.ConfigReader
	named     bool // there is an identity provider, so CSV files get a last column with the names of its users
	retention time.Duration
	lists     *rest.Lister
	exports   *rest.Exporter
}

func (h *auditHandler) routes() []rest.Route {
	return []rest.Route{{
		Method: http.MethodGet, Path: accountPath + "/audit", Scope: model.ScopeAuditRead, Linearize: true, Handle: h.listAudit,
	}}
}

// listAudit shows who changed what in an account, newest first. Whoever acts in the account
// sees its own records only.
//
// INV api-deleted-audit-for-admins: the records of a deleted account need admin:accounts.
func (h *auditHandler) listAudit(r *rest.Request) error {
	q := model.AuditQuery{Account: r.Caller.Account}
	if model.ScopeAdminAccounts.Allows(r.Caller.Scopes) && r.HTTP.Header.Get(rest.HeaderAccount) == "" {
		q.Of = model.AuditOfAll
	}
	return h.answerAudit(r, q)
}

// answerAudit answers with those records of q that the request asks for.
func (h *auditHandler) answerAudit(r *rest.Request, q model.AuditQuery) error {
	var v model.Violations
	q.In = model.Period{From: r.TimeFilter("from", &v), To: r.TimeFilter("to", &v)}
	rest.CheckRange(q.In.From, q.In.To, "", &v)
	if err := v.Err(); err != nil {
		return err
	}
	log := auditLog{h, q}
	if form := r.ExportForm(); form != rest.FormPage {
		return h.exportAudit(r, form, log)
	}
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	return rest.RespondList(r, l, auditWire, log.page, log.older)
}

// exportAudit sends the records of an account, a line for every member that was
// changed. Those that come meanwhile move the pages, so a record that was seen
// is passed over.
func (h *auditHandler) exportAudit(r *rest.Request, form rest.ExportForm, log auditLog) error {
	var v model.Violations
	for _, name := range []string{"page", "size", "cursor"} {
		if r.Query.Has(name) {
			v.Add(name, "cannot be used with an export, which returns up to %d rows", h.exports.MaxRows)
		}
	}
	if err := v.Err(); err != nil {
		return err
	}
	marked, err := log.hasDeleted()
	if err != nil {
		return err
	}
	columns := []string{"at", "index", "actor", "actorFrom", "requestId", "action", "object", "member", "before", "after"}
	if marked {
		columns = append(columns, "accountDeletedAt")
	}
	if h.named {
		columns = append(columns, "actorName")
	}
	number, seen := 0, map[[2]uint64]bool{} // every account numbers its own records
	return h.exports.Send(r, rest.Export{
		Form: form, Name: "audit", Columns: columns,
		Next: func(_ context.Context, limit int) (out rest.ExportPart, err error) {
			p, err := log.page(number, model.MaxPageSize)
			if err != nil {
				return out, err
			}
			number++
			for _, a := range p.Items {
				id := [2]uint64{a.Index, uint64(a.AccountDeletedAt.UnixMilli())}
				if seen[id] {
					continue
				}
				if len(out.Rows) == limit {
					out.More = true // it ends here
					return out, nil
				}
				seen[id] = true
				out.Rows = append(out.Rows, rest.ExportRow{JSON: auditWire(a), Lines: auditLines(auditWire(a), marked, h.named)})
			}
			out.More = number*model.MaxPageSize < p.Total
			return out, nil
		},
	})
}

func auditLines(a client.AuditRecord, marked, named bool) (lines [][]string) {
	begin := []string{rest.TimeCell(a.At), strconv.FormatUint(a.Index, 10), a.Actor, a.ActorFrom, a.RequestID, a.Action, a.Object}
	for _, c := range a.Changes {
		lines = append(lines, append(slices.Clip(begin), c.Member, c.Before, c.After))
	}
	if len(lines) == 0 {
		lines = [][]string{append(begin, "", "", "")}
	}
	if marked {
		for i := range lines {
			lines[i] = append(lines[i], rest.TimeCell(a.AccountDeletedAt))
		}
	}
	if named {
		for i := range lines {
			lines[i] = append(lines[i], a.ActorName)
		}
	}
	return lines
}
