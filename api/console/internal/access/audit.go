package access

import (
	"cmp"
	"io"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func auditScreens() []web.Screen {
	return []web.Screen{{
		Path: "/audit", File: "audit.html", Title: "Audit log", Scope: model.ScopeAuditRead, Get: listAudit,
	}, {
		Path: "/deleted-accounts", File: "deleted_accounts.html", Title: "Deleted accounts", Scope: model.ScopeAdminAccounts, Get: listDeletedAccounts,
	}, {
		Path: "/deleted-accounts/{id}", File: "audit.html", Title: "Deleted account audit log", Scope: model.ScopeAdminAccounts, Get: listAudit,
	}, {
		Path: "/export/audit", Scope: model.ScopeAuditRead, Get: exportAudit,
	}}
}

type deletedView struct {
	Accounts []client.DeletedAccount
	Pager    web.Pager
}

func listDeletedAccounts(v *web.Visit) (*web.Answer, error) {
	p, err := v.API.DeletedAccounts(v.Ctx(), v.ListPage())
	if err != nil {
		return nil, err
	}
	return v.Show(deletedView{p.Results, web.PagerOf(p)}).Under("Accounts", web.At("/accounts")), nil
}

// deletionTime is the layout of the time that distinguishes deleted accounts with the same ID.
const deletionTime = "2 January 2006 at 15:04:05 UTC"

// auditNames are the filters of the audit log.
var auditNames = []string{"account", "within", "from", "to"}

type auditView struct {
	owned
	// Deleted is the account ID if the page shows the records of deleted accounts. Several of them may
	// have had that ID.
	Deleted string
	Form    *web.Form
	Within  []web.Option
	Days    []auditDay
	Pager   web.Pager
	// Export has the links that download the log.
	Export []web.ExportLink
}

// auditDay holds the records of one day in UTC.
type auditDay struct {
	Day string
	// Deleted is when the account of the records was deleted, if it was.
	Deleted string
	Records []AuditRow
}

// AuditRow is an audit record prepared for display.
type AuditRow struct {
	client.AuditRecord
	// What is the action in words, such as "key create", and Tone is its colour.
	What, Tone string
	// Who and Kind are the parts of an actor of the form "kind:who". Kind is empty for other actors.
	Who, Kind string
	// Groups holds the changes, grouped by the object that was changed.
	Groups []auditGroup
}

// auditGroup holds the changed fields of one object.
type auditGroup struct {
	Object  string
	Changes []client.AuditChange
}

// verbTones maps the verb of an audit action to its colour.
var verbTones = map[string]string{"create": "ok", "update": "info", "delete": "bad", "reveal": "warn"}

// customerNames has the portal's names for those kinds of objects and fields that it calls otherwise
// than the API.
var customerNames = map[string]string{"profile": "endpoint", "profileId": "endpoint", "maxBucketSize": "batch size"}

// forCustomer returns r with the kinds of objects, the channels and the fields named as in the portal.
// IDs and values stay as they were recorded.
func forCustomer(r client.AuditRecord) client.AuditRecord {
	name := func(s string) string { return cmp.Or(customerNames[s], s) }
	id := func(kind, s string) string {
		if channel, rest, ok := strings.Cut(s, "/"); ok && kind == "subscription" {
			return web.ChannelName(channel) + "/" + rest
		}
		return s
	}
	if kind, verb, ok := strings.Cut(r.Action, "."); ok {
		r.Action, r.Object = name(kind)+"."+verb, id(kind, r.Object)
	}
	r.Changes = slices.Clone(r.Changes)
	for i, c := range r.Changes {
		if kind, rest, ok := strings.Cut(c.Object, " "); ok {
			r.Changes[i].Object = name(kind) + " " + id(kind, rest)
		}
		r.Changes[i].Member = name(c.Member)
	}
	return r
}

// AuditRowOf returns the row for an audit record, in the portal's words if inPortal is set.
func AuditRowOf(r client.AuditRecord, inPortal bool) AuditRow {
	if inPortal {
		r = forCustomer(r)
	}
	row := AuditRow{AuditRecord: r, What: r.Action, Who: r.Actor}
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

func listAudit(v *web.Visit) (*web.Answer, error) {
	o := ownedBy(v)
	f := v.Filters(auditNames...)
	view := auditView{owned: o, Form: f, Deleted: v.Param("id"), Within: web.WithinOptions}
	from, to := v.TimeRange(f, "from", "to")
	if f.Failed() {
		return v.Show(view).With(http.StatusUnprocessableEntity), nil
	}
	read, account := v.API.AuditIn, o.Account
	if view.Deleted != "" {
		read, account = v.API.DeletedAudit, view.Deleted
		f.Set("deleted", account)
	}
	p, err := read(v.Ctx(), account, model.Period{From: from, To: to}, v.ListPage())
	if err != nil {
		return v.BadFilter(view, f, err, auditNames...)
	}
	view.Pager, view.Export = web.PagerOf(p), web.ExportLinks("audit", f, append([]string{"deleted"}, auditNames...))
	for _, r := range p.Results {
		day := auditDay{Day: r.At.UTC().Format("Monday, 2 January 2006")}
		if !r.AccountDeletedAt.IsZero() {
			day.Deleted = r.AccountDeletedAt.UTC().Format(deletionTime)
		}
		if n := len(view.Days); n == 0 || view.Days[n-1].Day != day.Day || view.Days[n-1].Deleted != day.Deleted {
			view.Days = append(view.Days, day)
		}
		d := &view.Days[len(view.Days)-1]
		d.Records = append(d.Records, AuditRowOf(r, v.InPortal()))
	}
	if view.Deleted != "" {
		return v.Show(view).Titled("%s", view.Deleted).Under("Accounts", web.At("/accounts")).Under("Deleted accounts", web.At("/deleted-accounts")), nil
	}
	return o.above(v.Show(view), "", ""), nil
}

func exportAudit(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(auditNames...)
	from, to := v.TimeRange(f, "from", "to")
	if f.Failed() {
		return v.Redirect(web.Address(web.At("/audit"), v.Request.URL.Query())), nil
	}
	return v.Export("audit", func(form client.ExportForm, w io.Writer) error {
		if id := v.Query("deleted"); id != "" {
			return v.API.ExportDeletedAudit(v.Ctx(), id, model.Period{From: from, To: to}, form, w)
		}
		return v.API.ExportAuditIn(v.Ctx(), ownedBy(v).Account, model.Period{From: from, To: to}, form, w)
	})
}
