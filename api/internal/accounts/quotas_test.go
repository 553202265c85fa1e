package accounts_test

import (
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// quotaOf picks one quota out of an answer, as it is written.
func quotaOf(t *testing.T, body string, q model.Quota) string {
	t.Helper()
	var all map[model.Quota]json.RawMessage
	if err := json.Unmarshal([]byte(body), &all); err != nil {
		t.Fatal(err)
	}
	return string(all[q])
}

// What is set for an account wins over what is set for the cluster, and null gives
// either back. A customer sees the own quotas.
func TestQuotas(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const own = apitest.AccountsPath + "/acme/quotas"
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`}`, 201)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"q",`+apitest.Hook+`}`, 201)
	for _, c := range []struct{ url, body, cluster, account string }{
		{apitest.QuotasPath, `{}`, `{"limit":10,"default":true}`, `{"limit":10,"used":2,"default":true}`},
		{apitest.QuotasPath, `{"profiles":7}`, `{"limit":7,"default":false}`, `{"limit":7,"used":2,"default":true}`},
		{own, `{"profiles":2,"keys":0}`, `{"limit":7,"default":false}`, `{"limit":2,"used":2,"default":false}`},
		{own, `{"profiles":1}`, `{"limit":7,"default":false}`, `{"limit":1,"used":2,"default":false,"note":"the account is over this quota: existing objects are kept, new ones are rejected"}`},
		{own, `{"profiles":null}`, `{"limit":7,"default":false}`, `{"limit":7,"used":2,"default":true}`},
		{apitest.QuotasPath, `{"profiles":null}`, `{"limit":10,"default":true}`, `{"limit":10,"used":2,"default":true}`},
	} {
		answer := h.Must(t, "PUT", c.url, apitest.KeyAdmin, c.body, 200)
		if shown := h.Must(t, "GET", c.url, apitest.KeyAdmin, "", 200); shown != answer {
			t.Errorf("%s answers\n%s\nand is then\n%s", c.body, answer, shown)
		}
		got := []string{quotaOf(t, h.Must(t, "GET", apitest.QuotasPath, apitest.KeyAdmin, "", 200), model.QuotaProfiles), quotaOf(t, h.Must(t, "GET", own, apitest.KeyManage, "", 200), model.QuotaProfiles)}
		if d := cmp.Diff([]string{c.cluster, c.account}, got); d != "" {
			t.Errorf("%s %s (-want +got):\n%s", c.url, c.body, d)
		}
	}
	if got := quotaOf(t, h.Must(t, "GET", apitest.QuotasPath, apitest.KeyAdmin, "", 200), model.QuotaAccounts); got != `{"limit":10,"used":3,"default":true}` {
		t.Errorf("accounts: %s", got)
	}
}

func TestQuotas_refused(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const own = apitest.AccountsPath + "/acme/quotas"
	for _, c := range []struct{ url, body, at string }{
		{apitest.QuotasPath, `{"events":1}`, "/events"},
		{apitest.QuotasPath, `{"accounts":-1}`, "/accounts"},
		{apitest.QuotasPath, `{"accounts":100000001}`, "/accounts"},
		{apitest.QuotasPath, `{"accounts":1.5}`, "/accounts"},
		{apitest.QuotasPath, `{"accounts":{"limit":5}}`, "/accounts"},
		{own, `{"accounts":5}`, "/accounts"},
		{own, `{"profiles":"5"}`, "/profiles"},
		{own, `[]`, "/body"},
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "PUT", c.url, apitest.KeyAdmin, c.body, 400)); len(at) != 1 || at[c.at] == "" {
			t.Errorf("%s names %v, want %s", c.body, at, c.at)
		}
	}
	h.Must(t, "PUT", own, apitest.KeyAdmin, `{"profiles":100000000,"keys":0}`, 200)
	h.Must(t, "PUT", own, apitest.KeyManage, `{"profiles":5}`, 403)
	h.Must(t, "GET", apitest.QuotasPath, apitest.KeyManage, "", 403)
	h.Must(t, "GET", apitest.AccountsPath+"/other/quotas", apitest.KeyManage, "", 404)
	h.Must(t, "GET", apitest.AccountsPath+"/none/quotas", apitest.KeyAdmin, "", 404)
	h.Must(t, "PUT", apitest.AccountsPath+"/none/quotas", apitest.KeyAdmin, `{"keys":1}`, 404)
}

// The manual lists all quotas with their defaults.
func TestQuotas_manual(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../../../docs/reference/accounts.md")
	if err != nil {
		t.Fatal(err)
	}
	defaults := model.DefaultQuotas()
	for _, q := range model.ClusterQuotas() {
		_, row, found := strings.Cut(string(manual), "| `"+string(q)+"` | ")
		number, _, _ := strings.Cut(row, " |")
		if n, err := strconv.Atoi(strings.ReplaceAll(number, ",", "")); !found || err != nil || n != defaults[q] {
			t.Errorf("docs/reference/accounts.md says %q of %s, the default is %d", number, q, defaults[q])
		}
	}
	if s := apitest.SchemaOf(t, "QuotaLimit"); s.Max == nil || int(*s.Max) != model.MaxQuota {
		t.Errorf("the document's highest quota is not %d", model.MaxQuota)
	}
}
