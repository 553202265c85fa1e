package api

import (
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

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
	h := newHarness(t)
	const own = accountsPath + "/acme/quotas"
	h.must(t, "POST", profiles, keyManage, `{"profileId":"p",`+hook+`}`, 201)
	h.must(t, "POST", profiles, keyManage, `{"profileId":"q",`+hook+`}`, 201)
	for _, c := range []struct{ url, body, cluster, account string }{
		{quotasPath, `{}`, `{"limit":10,"default":true}`, `{"limit":10,"used":2,"default":true}`},
		{quotasPath, `{"profiles":7}`, `{"limit":7,"default":false}`, `{"limit":7,"used":2,"default":true}`},
		{own, `{"profiles":2,"keys":0}`, `{"limit":7,"default":false}`, `{"limit":2,"used":2,"default":false}`},
		{own, `{"profiles":1}`, `{"limit":7,"default":false}`, `{"limit":1,"used":2,"default":false,"note":"the account is over this quota: existing objects are kept, new ones are rejected"}`},
		{own, `{"profiles":null}`, `{"limit":7,"default":false}`, `{"limit":7,"used":2,"default":true}`},
		{quotasPath, `{"profiles":null}`, `{"limit":10,"default":true}`, `{"limit":10,"used":2,"default":true}`},
	} {
		answer := h.must(t, "PUT", c.url, keyAdmin, c.body, 200)
		if shown := h.must(t, "GET", c.url, keyAdmin, "", 200); shown != answer {
			t.Errorf("%s answers\n%s\nand is then\n%s", c.body, answer, shown)
		}
		got := []string{quotaOf(t, h.must(t, "GET", quotasPath, keyAdmin, "", 200), model.QuotaProfiles), quotaOf(t, h.must(t, "GET", own, keyManage, "", 200), model.QuotaProfiles)}
		if d := cmp.Diff([]string{c.cluster, c.account}, got); d != "" {
			t.Errorf("%s %s (-want +got):\n%s", c.url, c.body, d)
		}
	}
	if got := quotaOf(t, h.must(t, "GET", quotasPath, keyAdmin, "", 200), model.QuotaAccounts); got != `{"limit":10,"used":3,"default":true}` {
		t.Errorf("accounts: %s", got)
	}
}

func TestQuotas_refused(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	const own = accountsPath + "/acme/quotas"
	for _, c := range []struct{ url, body, at string }{
		{quotasPath, `{"events":1}`, "/events"},
		{quotasPath, `{"accounts":-1}`, "/accounts"},
		{quotasPath, `{"accounts":100000001}`, "/accounts"},
		{quotasPath, `{"accounts":1.5}`, "/accounts"},
		{quotasPath, `{"accounts":{"limit":5}}`, "/accounts"},
		{own, `{"accounts":5}`, "/accounts"},
		{own, `{"profiles":"5"}`, "/profiles"},
		{own, `[]`, "/body"},
	} {
		if _, at := refusal(t, h.must(t, "PUT", c.url, keyAdmin, c.body, 400)); len(at) != 1 || at[c.at] == "" {
			t.Errorf("%s names %v, want %s", c.body, at, c.at)
		}
	}
	h.must(t, "PUT", own, keyAdmin, `{"profiles":100000000,"keys":0}`, 200)
	h.must(t, "PUT", own, keyManage, `{"profiles":5}`, 403)
	h.must(t, "GET", quotasPath, keyManage, "", 403)
	h.must(t, "GET", accountsPath+"/other/quotas", keyManage, "", 404)
	h.must(t, "GET", accountsPath+"/none/quotas", keyAdmin, "", 404)
	h.must(t, "PUT", accountsPath+"/none/quotas", keyAdmin, `{"keys":1}`, 404)
	h.config.fail = model.Errorf(model.CodeConflict, "upgrade the others first")
	if got := h.must(t, "PUT", own, keyAdmin, `{"profiles":5}`, 409); !strings.Contains(got, "upgrade the others first") {
		t.Errorf("with older nodes: %s", got)
	}
	without := newHarness(t, func(o *Options) { o.Quotas = nil })
	without.must(t, "GET", own, keyManage, "", 503)
}

// The manual lists all quotas with their defaults.
func TestQuotas_manual(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../docs/accounts.md")
	if err != nil {
		t.Fatal(err)
	}
	defaults := model.DefaultQuotas()
	for _, q := range model.ClusterQuotas() {
		_, row, found := strings.Cut(string(manual), "| `"+string(q)+"` | ")
		number, _, _ := strings.Cut(row, " |")
		if n, err := strconv.Atoi(strings.ReplaceAll(number, ",", "")); !found || err != nil || n != defaults[q] {
			t.Errorf("docs/accounts.md says %q of %s, the default is %d", number, q, defaults[q])
		}
	}
	if s := schemaOf(t, "QuotaLimit"); s.Max == nil || int(*s.Max) != model.MaxQuota {
		t.Errorf("the document's highest quota is not %d", model.MaxQuota)
	}
}
