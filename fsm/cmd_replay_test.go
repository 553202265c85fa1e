package fsm

import (
	"testing"

	"example.com/belfry/fsm/model"
)

// What is done to the events of an account stands in its own audit log.
func TestWriter_auditReplay(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	s := l.s
	by := model.Actor{Name: "key:root", From: "192.0.2.1", RequestID: "q"}
	mustDo(t, s, CreateAccount{head(epoch), testAccount("a")})
	if err := w.AuditReplay(t.Context(), by, "a", "replay.start", "r"); err != nil {
		t.Fatal(err)
	}
	page, err := s.ListAudit("a", 0, 1)
	if err != nil || len(page.Items) != 1 {
		t.Fatalf("the log of the account: %+v, %v", page, err)
	}
	if r := page.Items[0]; r.Action != "replay.start" || r.Object != "r" || r.Actor != by.Name || r.ActorFrom != by.From || r.RequestID != by.RequestID || len(r.Changes) > 0 {
		t.Errorf("the record is %+v", r)
	}
}
