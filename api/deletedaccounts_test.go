package api

import (
	"bytes"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// fakeDeleted has one record of acme, and one of a deleted account that had its id.
type fakeDeleted struct{}

var formerDeletedAt = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)

func (fakeDeleted) ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error) {
	d := model.DeletedAccount{ID: accAcme, DeletedAt: formerDeletedAt, Records: 1, Meta: model.Meta{CreatedAt: formerDeletedAt}}
	return model.Page[model.DeletedAccount]{Items: []model.DeletedAccount{d}, Page: page, Size: size, Total: 1}, nil
}

func (f fakeDeleted) DeletedAccountsBefore(_ uint64, size int) (model.Part[model.DeletedAccount], error) {
	p, err := f.ListDeletedAccounts(0, size)
	return model.Part[model.DeletedAccount]{Items: p.Items, Total: p.Total}, err
}

func (fakeDeleted) QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error) {
	p := model.Page[model.AuditRecord]{Page: page, Size: size}
	if q.Of != model.AuditOfDeleted {
		p.Items = append(p.Items, model.AuditRecord{Index: 1, At: formerDeletedAt.Add(time.Hour), Actor: "system", Action: "user.delete", Object: "present"})
	}
	if q.Of != model.AuditOfCurrent && q.Account == accAcme {
		p.Items = append(p.Items, model.AuditRecord{Index: 1, At: formerDeletedAt, Actor: "system", Action: "user.create", Object: "former", AccountDeletedAt: formerDeletedAt})
	}
	p.Total = len(p.Items)
	return p, nil
}

func (f fakeDeleted) QueryAuditBefore(q model.AuditQuery, _ uint64, size int) (model.Part[model.AuditRecord], error) {
	p, err := f.QueryAudit(q, 0, size)
	return model.Part[model.AuditRecord]{Items: p.Items, Total: p.Total}, err
}

func clientDeleted(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	if p := answerOf[client.Page[client.DeletedAccount]](t, m, "DeletedAccounts")(c.DeletedAccounts(t.Context(), client.Read{})); len(p.Results) != 1 {
		t.Errorf("DeletedAccounts: %+v", p)
	}
	p := answerOf[client.Page[client.AuditRecord]](t, m, "DeletedAudit")(c.DeletedAudit(t.Context(), accAcme, model.Period{}, client.Read{}))
	if len(p.Results) != 1 || !p.Results[0].AccountDeletedAt.Equal(formerDeletedAt) {
		t.Errorf("DeletedAudit: %+v", p)
	}
	m.ok(t, "ExportDeletedAudit", c.ExportDeletedAudit(t.Context(), accAcme, model.Period{}, client.CSV, &bytes.Buffer{}))
}

// INV api-deleted-audit-for-admins.
func TestAudit_ofDeletedAccounts(t *testing.T) {
	t.Parallel()
	level := model.LevelThree
	h := newHarness(t, func(o *Options) {
		o.DeletedAccounts, o.DeletedAuditAge, o.FeatureLevel = fakeDeleted{}, 48*time.Hour, func() uint64 { return level }
	})
	admin := clientOf(t, h, keyAdmin)
	for name, tc := range map[string]struct {
		c      *client.Client
		former bool
	}{
		"the account": {clientOf(t, h, keyFull), false}, "an admin": {admin, true}, "an admin in the account": {admin.AsAccount(accAcme), false},
	} {
		p, err := tc.c.Audit(t.Context(), accAcme, client.Read{})
		if err != nil || len(p.Results) == 0 || (p.Results[len(p.Results)-1].Object == "former") != tc.former {
			t.Errorf("%s reads %+v, %v", name, p.Results, err)
		}
		var csv bytes.Buffer
		err = tc.c.ExportAudit(t.Context(), accAcme, client.CSV, &csv)
		for _, part := range []string{`"after","accountDeletedAt"`, "\"present\",,,,\r\n", `"former",,,,"2026-03-04T05:06:07Z"`} {
			if err != nil || strings.Contains(csv.String(), part) != tc.former {
				t.Errorf("%s exports %q, %v: look for %q", name, &csv, err, part)
			}
		}
	}
	if got := h.must(t, http.MethodGet, accountsPath+"/acme/audit?cursor=", keyFull, "", http.StatusOK); strings.Contains(got, "former") {
		t.Errorf("the account walks over %s", got)
	}
	h.must(t, http.MethodGet, deletedAccountsPath+"/acme/audit", keyFull, "", http.StatusForbidden)
	h.must(t, http.MethodGet, deletedAccountsPath+"/other/audit", keyAdmin, "", http.StatusNotFound)
	if got := h.must(t, http.MethodGet, deletedAccountsPath+"?cursor=", keyAdmin, "", http.StatusOK); !strings.Contains(got, `"keptUntil":"2026-03-06T05:06:07Z"`) {
		t.Errorf("deleted accounts: %s", got)
	}
	level = model.LevelTwo
	h.must(t, http.MethodGet, deletedAccountsPath, keyAdmin, "", http.StatusConflict)
	h.must(t, http.MethodGet, deletedAccountsPath+"/acme/audit?cursor=", keyAdmin, "", http.StatusOK)
}
