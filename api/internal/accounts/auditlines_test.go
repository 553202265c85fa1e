package accounts_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// A line has the fields of the API, and stays one line whatever users have typed.
func TestLogAuditRecord(t *testing.T) {
	t.Parallel()
	record := model.AuditRecord{
		Index: 7, Account: "acme", Actor: "user:oidc:1", ActorName: "ana", ActorFrom: "192.0.2.1", RequestID: "r", Action: "profile.update", Object: "p",
		Changes: []model.AuditChange{{Object: "profile p", Member: "url", After: "a\n[INFO] forged"}}, ChangesCut: true,
	}
	var text, lines bytes.Buffer
	api.LogAuditRecord(hclog.New(&hclog.LoggerOptions{Output: &text}), record)
	if strings.Count(text.String(), "\n") != 1 || !strings.Contains(text.String(), "forged") {
		t.Errorf("as text:\n%s", &text)
	}
	api.LogAuditRecord(hclog.New(&hclog.LoggerOptions{Output: &lines, JSONFormat: true}), record)
	want := client.AuditRecord{
		Index: 7, Actor: "user:oidc:1", ActorName: "ana", ActorFrom: "192.0.2.1", RequestID: "r", Action: "profile.update", Object: "p",
		Changes: []client.AuditChange{{Object: "profile p", Member: "webhook.notifyUrl", After: "a\n[INFO] forged"}}, MoreChanges: true,
	}
	if diff := cmp.Diff(want, parsed[client.AuditRecord](t, lines.String())); diff != "" || !strings.Contains(lines.String(), `"account":"acme"`) {
		t.Errorf("%s\n%s", &lines, diff)
	}
}
