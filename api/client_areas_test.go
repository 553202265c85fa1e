package api_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

func clientCatalogue(t *testing.T, m tried) {
	t.Helper()
	m["Catalogue"] = true
	ctx, c := t.Context(), apitest.ClientOf(t, apitest.New(t), apitest.KeyAdmin).Catalogue()
	// More than an answer of another route may have, sent in parts.
	schema := json.RawMessage(`{"title":"` + strings.Repeat("x", model.MaxSchemaSize-12) + `"}`)
	apitest.Must(c.PutChannel(ctx, client.Channel{Name: "B", Hidden: true}))
	const parts = client.MaxAnswer/model.MaxSchemaSize + 1
	for i := range parts {
		apitest.Must(c.UpdateChannel(ctx, "B", client.ChannelUpdate{Events: []client.EventType{{EventType: model.EventType{Name: fmt.Sprint(i), Schema: schema}}}}))
	}
	if ch := apitest.Must(c.Channel(ctx, "B", client.Read{})); len(ch.Events) != parts || !ch.Hidden || len(ch.Events[0].Schema) != len(schema) {
		t.Errorf("the channel has %d events", len(ch.Events))
	}
	if ch, _ := apitest.Must(c.Load(ctx, client.Read{})).Channel("B"); !ch.Own || !ch.Has("0") {
		t.Errorf("loaded %+v", ch)
	}
	if err := c.DeleteChannel(ctx, "B"); err != nil || len(apitest.Must(c.Channels(ctx, client.Read{}))) != len(model.Channels()) {
		t.Errorf("the channel is not deleted: %v", err)
	}
}

func clientDeleted(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	if p := answerOf[client.Page[client.DeletedAccount]](t, m, "DeletedAccounts")(c.DeletedAccounts(t.Context(), client.Read{})); len(p.Results) != 1 {
		t.Errorf("DeletedAccounts: %+v", p)
	}
	p := answerOf[client.Page[client.AuditRecord]](t, m, "DeletedAudit")(c.DeletedAudit(t.Context(), apitest.Acme, model.Period{}, client.Read{}))
	if len(p.Results) != 1 || !p.Results[0].AccountDeletedAt.Equal(apitest.FormerDeletedAt) {
		t.Errorf("DeletedAudit: %+v", p)
	}
	m.ok(t, "ExportDeletedAudit", c.ExportDeletedAudit(t.Context(), apitest.Acme, model.Period{}, client.CSV, &bytes.Buffer{}))
}

func clientErasures(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	if p := answerOf[client.ErasurePreview](t, m, "PreviewErasure")(c.PreviewErasure(t.Context(), client.ErasureRequest{Before: time.Now()})); p.Events != 7 {
		t.Errorf("PreviewErasure: %+v", p)
	}
	if x := answerOf[client.Erasure](t, m, "Erase")(c.Erase(t.Context(), client.ErasureRequest{EventID: "e1"})); x.EventID != "e1" || x.State != client.ErasureRunning {
		t.Errorf("Erase: %+v", x)
	}
	answerOf[client.Erasure](t, m, "Erasure")(c.Erasure(t.Context(), "x1"))
	if p := answerOf[client.Page[client.Erasure]](t, m, "Erasures")(c.Erasures(t.Context(), client.Read{Walk: true})); len(p.Results) != 1 {
		t.Errorf("Erasures: %+v", p)
	}
}

func clientRenewal(t *testing.T, m tried) {
	t.Helper()
	h, _, _ := apitest.RenewalHarness(t)
	c := apitest.ClientOf(t, h, apitest.KeyManage)
	if got := answerOf[client.RenewalTest](t, m, "TestRenewal")(c.TestRenewal(t.Context(), "cert-1", "cert-free")); !got.Passed() || got.ETag == "" {
		t.Errorf("TestRenewal: %+v", got)
	}
	answerOf[client.Renewal](t, m, "Renew")(c.Renew(t.Context(), "cert-1", "cert-free", nil))
	if got := answerOf[client.MovedProfiles](t, m, "MoveProfiles")(c.MoveProfiles(t.Context(), "cert-free", "cert-1")); !slices.Equal(got.ProfileIDs, []string{"prof-1"}) {
		t.Errorf("MoveProfiles: %+v", got)
	}
}
