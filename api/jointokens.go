package api

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	authorityPath  = "/cluster/1/authority"
	joinTokensPath = "/cluster/1/join-tokens" //nolint:gosec // a path
)

// JoinTokens lets nodes into the cluster, and shows the authority that issues their
// certificates.
type JoinTokens interface {
	// CreateJoinToken gives a token for one node. CodeConflict: the nodes of this
	// cluster have certificates of another authority.
	CreateJoinToken(ctx context.Context, by model.Actor) (model.JoinToken, model.Secret, error)
	JoinTokens() ([]model.JoinToken, error)
	// RevokeJoinToken ends a token. CodeNotFound: there is none.
	RevokeJoinToken(ctx context.Context, by model.Actor, id string) error
	// Authority is the certificate of the cluster's authority, in PEM form.
	// CodeNotFound: it has none.
	Authority() (string, error)
}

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
type joinTokenHandler struct{ tokens JoinTokens }

func (h *joinTokenHandler) routes() []route {
	const admin = model.ScopeAdminCluster
	return requires(h.tokens, "join tokens are not available on this node yet: try again later", []route{
		{method: http.MethodGet, path: authorityPath, scope: admin, read: true, handle: h.showAuthority},
		{method: http.MethodGet, path: joinTokensPath, scope: admin, read: true, handle: h.listJoinTokens},
		{method: http.MethodPost, path: joinTokensPath, scope: model.ScopeAdminAccounts, noBody: true, handle: h.createJoinToken},
		{method: http.MethodDelete, path: joinTokensPath + "/{tokenId}", scope: admin, handle: h.revokeJoinToken},
	})
}

func (h *joinTokenHandler) showAuthority(r *request) error {
	pem, err := h.tokens.Authority()
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, map[string]string{"certificate": pem})
}

func (h *joinTokenHandler) listJoinTokens(r *request) error {
	ts, err := h.tokens.JoinTokens()
	if err != nil {
		return err
	}
	out := make([]wireJoinToken, len(ts))
	for i, t := range ts {
		out[i] = joinTokenToWire(t)
	}
	return r.json(http.StatusOK, map[string][]wireJoinToken{"joinTokens": out})
}

// createJoinToken answers with a token. A node gets the master keys with it, which
// open everything: so does model.ScopeAdminAccounts.
func (h *joinTokenHandler) createJoinToken(r *request) error {
	ctx, cancel := r.writeCtx()
	defer cancel()
	t, secret, err := h.tokens.CreateJoinToken(ctx, r.caller.actor)
	if err != nil {
		return err
	}
	out := joinTokenToWire(t)
	out.Token = secret.Reveal()
	return r.json(http.StatusCreated, out)
}

func (h *joinTokenHandler) revokeJoinToken(r *request) error {
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.tokens.RevokeJoinToken(ctx, r.caller.actor, r.param("tokenId")); err != nil {
		return err
	}
	return r.empty()
}
