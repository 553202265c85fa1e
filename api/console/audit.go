package console

import (
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func auditScreens() []screen {
	return []screen{{
		path: "/audit", file: "audit.html", title: "Audit log", scope: model.ScopeAuditRead, get: listAudit,
		nav: &navItem{group: navAccess, label: "Audit log", icon: "audit", key: 'l', order: 4},
	}, {
		path: "/deleted-accounts", file: "deleted_accounts.html", title: "Deleted accounts", scope: model.ScopeAdminAccounts, get: listDeletedAccounts,
	}, {
		path: "/deleted-accounts/{id}", file: "audit.html", title: "Deleted account audit log", scope: model.ScopeAdminAccounts, get: listAudit,
	}}
}

type deletedView struct {
	Accounts []client.DeletedAccount
	Pager    pager
}

func listDeletedAccounts(v *visit) (*answer, error) {
	p, err := v.api.DeletedAccounts(v.ctx(), v.read())
	if err != nil {
		return nil, err
	}
	return v.show(deletedView{p.Results, pagerOf(p)}).under("Accounts", at("/accounts")), nil
}

// deletionTime tells apart the deleted accounts that had one id.
const deletionTime = "2 January 2006 at 15:04:05 UTC"

// auditNames are the filters of the audit log.
var auditNames = []string{"account", "within", "from", "to"}

type auditView struct {
	owned
	// Deleted is the id of the deleted accounts whose records these are.
	Deleted string
	Form    *form
	Within  []option
	Days    []auditDay
	Pager   pager
	// Export writes the log into a file.
	Export []exportLink
}

// auditDay are the records of one day in UTC.
type auditDay struct {
	Day string
	// Deleted is when the account of the records was deleted, if it was.
	Deleted string
	Records []auditRow
}

type auditRow struct {
	client.AuditRecord
	// What was done, in words, and how it is coloured.
	What, Tone string
	// Who did it, without the kind, and the kind.
	Who, Kind string
	// Groups are the changes by the object that they were made to.
	Groups []auditGroup
}

// auditGroup are the members of one object that a change gave other values.
type auditGroup struct {
	Object  string
	Changes []client.AuditChange
}

// verbTones colours what a record says: made, changed, destroyed or seen.
var verbTones = map[string]string{"create": "ok", "update": "info", "delete": "bad", "reveal": "warn"}

func newAuditRow(r client.AuditRecord, inPortal bool) auditRow {
	if inPortal {
		r = auditForCustomer(r)
	}
	row := auditRow{AuditRecord: r, What: r.Action, Who: r.Actor}
	if object, verb, ok := strings.Cut(r.Action, "."); ok {
		row.What, row.Tone = object+" "+verb, verbTones[verb]
	}
	if kind, who, ok := strings.Cut(r.Actor, ":"); ok {
		row.Kind, row.Who = kind, who
	}
	for _, c := range r.Changes {
		if n := len(row.Groups); n == 0 || row.Groups[n-1].Object != c.Object {
			row.Groups = append(row.Groups, auditGroup{Object: c.Object})
		}
		g := &row.Groups[len(row.Groups)-1]
		g.Changes = append(g.Changes, c)
	}
	return row
}

func listAudit(v *visit) (*answer, error) {
	o := v.owned()
	f := v.filters(auditNames...)
	view := auditView{owned: o, Form: f, Deleted: v.param("id"), Within: withinOptions}
	from, to := v.timeRange(f, "from", "to")
	if f.Failed() {
		return v.show(view).with(problems[model.CodeInvalid].status), nil
	}
	read, account := v.api.AuditIn, o.Account
	if view.Deleted != "" {
		read, account = v.api.DeletedAudit, view.Deleted
		f.set("deleted", account)
	}
	p, err := read(v.ctx(), account, model.Period{From: from, To: to}, v.read())
	if err != nil {
		return v.badFilter(view, f, err, auditNames...)
	}
	view.Pager, view.Export = pagerOf(p), exportLinks("audit", f, append([]string{"deleted"}, auditNames...))
	for _, r := range p.Results {
		day := auditDay{Day: r.At.UTC().Format("Monday, 2 January 2006")}
		if !r.AccountDeletedAt.IsZero() {
			day.Deleted = r.AccountDeletedAt.UTC().Format(deletionTime)
		}
		if n := len(view.Days); n == 0 || view.Days[n-1].Day != day.Day || view.Days[n-1].Deleted != day.Deleted {
			view.Days = append(view.Days, day)
		}
		d := &view.Days[len(view.Days)-1]
		d.Records = append(d.Records, newAuditRow(r, v.inPortal()))
	}
	if view.Deleted != "" {
		return v.show(view).titled("%s", view.Deleted).under("Accounts", at("/accounts")).under("Deleted accounts", at("/deleted-accounts")), nil
	}
	return o.above(v.show(view), "", ""), nil
}
