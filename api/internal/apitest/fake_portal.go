package apitest

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// The portal link that SamplePortal has, and the path of its list.
const (
	portalPrefix    = "blfp_"
	AcmeLinks       = AccountsPath + "/acme/portal-links"
	SampleLinkID    = "samplelink00"
	SampleLinkToken = portalPrefix + SampleLinkID + "_0123456789012345678901234567890123456789012"
)

// FakePortal keeps links by id, for one request at a time.
type FakePortal map[string]model.PortalLink

// SamplePortal has a link that can be used again and again, as samples are.
func SamplePortal() FakePortal {
	id, hash := api.HashKey(rest.KeyPrefix + strings.TrimPrefix(SampleLinkToken, portalPrefix))
	return FakePortal{id: {ID: id, Hash: hash, Account: Acme, Scopes: model.PortalScopes(), ExpiresAt: time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)}}
}

// PortalLink implements rest.PortalLinks.
func (f FakePortal) PortalLink(id string, now time.Time) (model.PortalLink, error) {
	if !now.Before(f[id].ExpiresAt) {
		return model.PortalLink{}, rest.Unauthorized()
	}
	return f[id], nil
}

// CreatePortalLink implements rest.PortalLinks.
func (f FakePortal) CreatePortalLink(_ context.Context, _ model.Actor, l model.PortalLink) error {
	f[l.ID] = l
	return nil
}

// UsePortalLink implements rest.PortalLinks.
func (f FakePortal) UsePortalLink(_ context.Context, _ model.Actor, _, id string) error {
	l := f[id]
	l.Used = id != SampleLinkID
	f[id] = l
	return nil
}

// RevokePortalLink implements rest.PortalLinks.
func (f FakePortal) RevokePortalLink(_ context.Context, _ model.Actor, _, id string) error {
	delete(f, id)
	return nil
}

// WithPortal gives a server the links of SamplePortal.
func WithPortal(o *api.Options) { o.PortalLinks = SamplePortal() }

// OpenPortal uses a link, and gives the Authorization header of its session.
func (h *Harness) OpenPortal(t *testing.T, token string) string {
	t.Helper()
	var out struct{ Token string }
	if err := json.Unmarshal([]byte(h.Must(t, http.MethodPost, PortalSessionPath, "", `{"token":"`+token+`"}`, 200)), &out); err != nil {
		t.Fatal(err)
	}
	return "IBSSO " + out.Token
}
