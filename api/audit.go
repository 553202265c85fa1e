package api

import (
	"context"
	"net/http"
	"slices"
	"strconv"

	"example.com/belfry/fsm/model"
)

// AuditPeriods reads the audit log as ConfigReader and OlderLists do, within a period.
type AuditPeriods interface {
	ListAuditIn(account string, in model.Period, page, size int) (model.Page[model.AuditRecord], error)
	AuditInBefore(account string, in model.Period, before uint64, size int) (model.Part[model.AuditRecord], error)
}

// auditLog is the records that a request asks for.
type auditLog struct {
	o       *Options
	account string
	in      model.Period
}

func (r *request) auditLog() (auditLog, error) {
	var v model.Violations
	in := model.Period{From: r.timeFilter("from", &v), To: r.timeFilter("to", &v)}
	checkRange(in.From, in.To, "", &v)
	if v.Empty() && in != (model.Period{}) && r.s.o.AuditPeriods == nil {
		return auditLog{}, model.Errorf(model.CodeUnavailable, "this node cannot filter the audit log: leave from and to out")
	}
	return auditLog{&r.s.o, r.caller.account, in}, v.Err()
}

func (l auditLog) page(page, size int) (model.Page[model.AuditRecord], error) {
	if l.in == (model.Period{}) {
		return l.o.Reader.ListAudit(l.account, page, size)
	}
	return l.o.AuditPeriods.ListAuditIn(l.account, l.in, page, size)
}

func (l auditLog) older(o OlderLists, before uint64, size int) (model.Part[model.AuditRecord], error) {
	if l.in == (model.Period{}) {
		return o.AuditBefore(l.account, before, size)
	}
	return l.o.AuditPeriods.AuditInBefore(l.account, l.in, before, size)
}

func (s *Server) auditRoutes() []route {
	return []route{{
		method: http.MethodGet, path: accountPath + "/audit", scope: model.ScopeAuditRead, read: true, handle: s.listAudit,
	}}
}

// listAudit shows who changed what in an account, newest first.
func (s *Server) listAudit(r *request) error {
	log, err := r.auditLog()
	if err != nil {
		return err
	}
	if form := r.exportForm(); form != formPage {
		return s.exportAudit(r, form, log)
	}
	l, err := r.listing()
	if err != nil {
		return err
	}
	return answerList(r, l, auditWire, log.page, log.older)
}

// exportAudit sends the records of an account, a line for every member that was
// changed. Those that come meanwhile move the pages, so a record that was seen
// is passed over.
func (s *Server) exportAudit(r *request, form exportForm, log auditLog) error {
	var v model.Violations
	for _, name := range []string{"page", "size", "cursor"} {
		if r.query.Has(name) {
			v.Add(name, "cannot be combined with an export, which has up to %d rows", s.o.Limits.ExportRows)
		}
	}
	if err := v.Err(); err != nil {
		return err
	}
	number, last := 0, uint64(0)
	return r.export(export{
		form: form, name: "audit", columns: []string{"at", "index", "actor", "actorFrom", "requestId", "action", "object", "member", "before", "after"},
		next: func(_ context.Context, limit int) (out exportPart, err error) {
			p, err := log.page(number, model.MaxPageSize)
			if err != nil {
				return out, err
			}
			number++
			for _, a := range p.Items {
				if last != 0 && a.Index >= last {
					continue
				}
				if len(out.rows) == limit {
					out.more = true // it ends here
					return out, nil
				}
				last = a.Index
				out.rows = append(out.rows, exportRow{auditWire(a), auditLines(auditWire(a))})
			}
			out.more = number*model.MaxPageSize < p.Total
			return out, nil
		},
	})
}

func auditLines(a auditOut) (lines [][]string) {
	begin := []string{cellOf(a.At), strconv.FormatUint(a.Index, 10), a.Actor, a.ActorFrom, a.RequestID, a.Action, a.Object}
	for _, c := range a.Changes {
		lines = append(lines, append(slices.Clip(begin), c.Member, c.Before, c.After))
	}
	if len(lines) == 0 {
		lines = [][]string{append(begin, "", "", "")}
	}
	return lines
}
