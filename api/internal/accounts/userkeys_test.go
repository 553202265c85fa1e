package accounts_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// createdByAna stores n keys of an account in her name.
func createdByAna(t *testing.T, h *apitest.Harness, account string, n int) {
	t.Helper()
	for i := range n {
		if _, err := h.Config.CreateKey(t.Context(), model.Actor{Name: "user:ana"}, model.Key{Account: account, ID: fmt.Sprint(account, "-", i)}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestUserKeys_onlyAdministratorsSeeOtherAccounts(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	createdByAna(t, h, apitest.Acme, 2)
	createdByAna(t, h, apitest.Other, 1)
	res := h.Do(t, apitest.Scenario{Method: "DELETE", URL: apitest.AcmeUsers + "/ana", Key: apitest.KeyFull})
	if warning := res.Header().Get("Belfry-Warning"); res.Code != 204 || !strings.HasSuffix(warning, ": acme-1 in account acme, acme-0 in account acme") {
		t.Errorf("%d, with the warning %q", res.Code, warning)
	}
	for key, want := range map[string]int{apitest.KeyFull: 2, apitest.KeyAdmin: 3} {
		p := parsed[client.Page[client.Key]](t, h.Must(t, "GET", apitest.AcmeUsers+"/ana/keys", key, "", 200))
		if len(p.Results) != want || p.Results[0].CreatedBy != "user:ana" {
			t.Errorf("%s sees %+v", key, p.Results)
		}
	}
}

func TestUserKeys_disablingWarns(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]string{0: "", accounts.MaxWarnedKeys: "acme-0 in account acme", accounts.MaxWarnedKeys + 1: "acme-1 in account acme, and 1 more"} {
		h := apitest.UserHarness(t)
		createdByAna(t, h, apitest.Acme, n)
		got := h.Do(t, apitest.Scenario{Method: "PUT", URL: apitest.AcmeUsers + "/ana", Key: apitest.KeyFull, Body: `{"disabled":true}`}).Header().Get("Belfry-Warning")
		if !strings.HasSuffix(got, want) || (got == "") != (n == 0) {
			t.Errorf("with %d keys: %q", n, got)
		}
	}
}
