package accounts_test

import (
	"bytes"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
)

// INV api-deleted-audit-for-admins.
func TestAudit_ofDeletedAccounts(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) {
		o.Reader, o.DeletedAuditAge = apitest.FakeDeleted{ConfigReader: o.Reader}, 48*time.Hour
	})
	admin := apitest.ClientOf(t, h, apitest.KeyAdmin)
	for name, tc := range map[string]struct {
		c      *client.Client
		former bool
	}{
		"the account": {apitest.ClientOf(t, h, apitest.KeyFull), false}, "an admin": {admin, true}, "an admin in the account": {admin.AsAccount(apitest.Acme), false},
	} {
		p, err := tc.c.Audit(t.Context(), apitest.Acme, client.Read{})
		if err != nil || len(p.Results) == 0 || (p.Results[len(p.Results)-1].Object == "former") != tc.former {
			t.Errorf("%s reads %+v, %v", name, p.Results, err)
		}
		var csv bytes.Buffer
		err = tc.c.ExportAudit(t.Context(), apitest.Acme, client.CSV, &csv)
		for _, part := range []string{`"after","accountDeletedAt"`, "\"present\",,,,\r\n", `"former",,,,"2026-03-04T05:06:07Z"`} {
			if err != nil || strings.Contains(csv.String(), part) != tc.former {
				t.Errorf("%s exports %q, %v: look for %q", name, &csv, err, part)
			}
		}
	}
	if got := h.Must(t, http.MethodGet, apitest.AccountsPath+"/acme/audit?cursor=", apitest.KeyFull, "", http.StatusOK); strings.Contains(got, "former") {
		t.Errorf("the account walks over %s", got)
	}
	h.Must(t, http.MethodGet, apitest.DeletedAccountsPath+"/acme/audit", apitest.KeyFull, "", http.StatusForbidden)
	h.Must(t, http.MethodGet, apitest.DeletedAccountsPath+"/other/audit", apitest.KeyAdmin, "", http.StatusNotFound)
	if got := h.Must(t, http.MethodGet, apitest.DeletedAccountsPath+"?cursor=", apitest.KeyAdmin, "", http.StatusOK); !strings.Contains(got, `"keptUntil":"2026-03-06T05:06:07Z"`) {
		t.Errorf("deleted accounts: %s", got)
	}
	h.Must(t, http.MethodGet, apitest.DeletedAccountsPath+"/acme/audit?cursor=", apitest.KeyAdmin, "", http.StatusOK)
}
