package cluster

import (
	"net/http"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	authorityPath  = "/cluster/1/authority"
	joinTokensPath = "/cluster/1/join-tokens" //nolint:gosec // a path
)

// wireJoinToken is a join token in answers. Token is there when it is created only.
type wireJoinToken struct {
	TokenID   string    `json:"tokenId"`
	Token     string    `json:"token,omitempty"`
	CreatedAt time.Time `json:"createdAt"`
	CreatedBy string    `json:"createdBy"`
	ExpiresAt time.Time `json:"expiresAt"`
	UsedBy    string    `json:"usedBy,omitempty"`
}

func joinTokenToWire(t model.JoinToken) wireJoinToken {
	return wireJoinToken{TokenID: t.ID, CreatedAt: t.CreatedAt, CreatedBy: t.CreatedBy, ExpiresAt: t.ExpiresAt, UsedBy: t.UsedBy}
}

// joinTokenHandler serves join tokens.
type joinTokenHandler struct{ tokens rest.JoinTokens }

func (h *joinTokenHandler) routes() []rest.Route {
	const admin = model.ScopeAdminCluster
	return []rest.Route{
		{Method: http.MethodGet, Path: authorityPath, Scope: admin, Linearize: true, Handle: h.showAuthority},
		{Method: http.MethodGet, Path: joinTokensPath, Scope: admin, Linearize: true, Handle: h.listJoinTokens},
		{Method: http.MethodPost, Path: joinTokensPath, Scope: model.ScopeAdminAccounts, NoBody: true, Handle: h.createJoinToken},
		{Method: http.MethodDelete, Path: joinTokensPath + "/{tokenId}", Scope: admin, Handle: h.revokeJoinToken},
	}
}

func (h *joinTokenHandler) showAuthority(r *rest.Request) error {
	pem, err := h.tokens.Authority()
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, map[string]string{"certificate": pem})
}

func (h *joinTokenHandler) listJoinTokens(r *rest.Request) error {
	ts, err := h.tokens.JoinTokens()
	if err != nil {
		return err
	}
	out := make([]wireJoinToken, len(ts))
	for i, t := range ts {
		out[i] = joinTokenToWire(t)
	}
	return r.JSON(http.StatusOK, map[string][]wireJoinToken{"joinTokens": out})
}

// createJoinToken answers with a token. A node gets the master keys with it, which
// open everything: so does model.ScopeAdminAccounts.
func (h *joinTokenHandler) createJoinToken(r *rest.Request) error {
	ctx, cancel := r.WriteContext()
	defer cancel()
	t, secret, err := h.tokens.CreateJoinToken(ctx, r.Caller.Actor)
	if err != nil {
		return err
	}
	out := joinTokenToWire(t)
	out.Token = secret.Reveal()
	return r.JSON(http.StatusCreated, out)
}

func (h *joinTokenHandler) revokeJoinToken(r *rest.Request) error {
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.tokens.RevokeJoinToken(ctx, r.Caller.Actor, r.Param("tokenId")); err != nil {
		return err
	}
	return r.NoContent()
}
