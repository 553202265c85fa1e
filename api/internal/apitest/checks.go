package apitest

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/fsm/model"
)

// Authorization is how a key comes with the sample.
func (h *Harness) Authorization(t *testing.T, s Sample, key string) string {
	t.Helper()
	if !s.Token {
		return "App " + key
	}
	id, _ := api.HashKey(key)
	row, err := h.Config.Key(id)
	if err != nil {
		t.Fatal(err)
	}
	token := Issue(h.Router.Tokens, credential.Bearer, "key:"+id, row.CreatedIndex, time.Hour)
	return "Bearer " + token
}

// Marks are parts of what account acme owns.
var Marks = []string{"acme.example", Canary, "cert-1.", "sub-1"}

// WantRefusal wants a status and nothing of what acme owns.
func WantRefusal(t *testing.T, name string, res *httptest.ResponseRecorder, status int) {
	t.Helper()
	if res.Code != status {
		t.Errorf("%s: %d, want %d\n%s", name, res.Code, status, res.Body)
	}
	for _, m := range Marks {
		if strings.Contains(res.Body.String(), m) {
			t.Errorf("%s: sees %s in\n%s", name, m, res.Body)
		}
	}
}

// AuditOf is the audit log of an account, oldest first.
func (f *FakeConfig) AuditOf(account string) (log []model.AuditRecord) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	for _, a := range f.Audit {
		if a.Account == account {
			log = append(log, a)
		}
	}
	return log
}

// OwnedByAcme sums up what acme owns.
func (f *FakeConfig) OwnedByAcme() string {
	keys, _ := f.ListKeys(Acme, 0, 0)
	return fmt.Sprintf("%d audit records, %d keys", len(f.AuditOf(Acme)), keys.Total)
}
