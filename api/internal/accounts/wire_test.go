package accounts

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// The audit log names members as the API does.
func TestAudit_changes(t *testing.T) {
	t.Parallel()
	got := auditWire(model.AuditRecord{ChangesCut: true, Changes: []model.AuditChange{
		{Object: "profile orders", Member: "url", Before: "a", After: "b"}, {Object: "user ana", Member: "passwordHash", After: model.AuditMask}, {Object: "profile orders", Member: "rateLimit", After: "5"},
	}})
	want := []client.AuditChange{
		{Object: "profile orders", Member: "webhook.notifyUrl", Before: "a", After: "b"},
		{Object: "user ana", Member: "password", After: model.AuditMask},
		{Object: "profile orders", Member: "rateLimit", After: "5"},
	}
	if diff := cmp.Diff(want, got.Changes); diff != "" || !got.MoreChanges {
		t.Errorf("more %t\n%s", got.MoreChanges, diff)
	}
}
