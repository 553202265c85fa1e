package client

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/fsm/model"
)

// JoinToken lets one new node join the cluster.
type JoinToken struct {
	// TokenID identifies the token for RevokeJoinToken.
	TokenID string `json:"tokenId"`
	// Token is the secret to give to the new node. Only CreateJoinToken sets it.
	Token model.Secret `json:"-"`
	// CreatedAt is the time at which the token was created.
	CreatedAt time.Time `json:"createdAt"`
	// CreatedBy identifies who created the token.
	CreatedBy string `json:"createdBy"`
	// ExpiresAt is the time at which the token expires.
	ExpiresAt time.Time `json:"expiresAt"`
	// UsedBy is the ID of the node that joined with the token, or empty if it is unused.
	UsedBy string `json:"usedBy,omitempty"`
}

// CreateJoinToken creates a token with which one node can join the cluster within an hour.
//
// It calls POST /cluster/1/join-tokens and requires the scope admin:accounts.
func (c *Client) CreateJoinToken(ctx context.Context) (JoinToken, error) {
	var out struct {
		JoinToken
		Clear string `json:"token"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: "/cluster/1/join-tokens", out: &out})
	out.Token = model.NewSecret(out.Clear)
	return out.JoinToken, err
}

// JoinTokens returns the join tokens, newest first and without their secrets. It includes those
// that were used or expired within the last day.
//
// It calls GET /cluster/1/join-tokens and requires the scope admin:cluster.
func (c *Client) JoinTokens(ctx context.Context) ([]JoinToken, error) {
	out, err := get[struct {
		JoinTokens []JoinToken `json:"joinTokens"`
	}](ctx, c, "/cluster/1/join-tokens", nil)
	return out.JoinTokens, err
}

// RevokeJoinToken revokes a join token. A node that has already joined with it stays in the
// cluster.
//
// It calls DELETE /cluster/1/join-tokens/{tokenId} and requires the scope admin:cluster.
func (c *Client) RevokeJoinToken(ctx context.Context, tokenID string) error {
	return c.del(ctx, path("/cluster/1/join-tokens", tokenID))
}

// Authority returns, in PEM form, the certificate of the cluster's own certificate authority, which
// issues the nodes' certificates. Add it to Options.RootCAs for nodes that run with --api-tls auto.
//
// It calls GET /cluster/1/authority and requires the scope admin:cluster.
func (c *Client) Authority(ctx context.Context) (string, error) {
	out, err := get[struct {
		Certificate string `json:"certificate"`
	}](ctx, c, "/cluster/1/authority", nil)
	return out.Certificate, err
}
