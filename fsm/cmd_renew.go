package fsm

import (
	"context"

	"example.com/belfry/fsm/model"
)

// RenewToken records which node is using the refresh token of a setting, or that it has
// finished and the result. It needs feature level two.
//
// INV fsm-refresh-token-one-user: a refresh token is reserved for one node at a time, and
// only a node that has seen the reservation can change it.
type RenewToken struct {
	Header
	Account string `json:"account"`
	ID      string `json:"id"`
	// IfUpdatedIndex is the index of the last change that the node knows:
	// CodeConflict when it is another one.
	IfUpdatedIndex uint64 `json:"ifUpdatedIndex"`
	// Node uses the refresh token from now on; empty: no node does.
	Node string `json:"node,omitempty"`
	// RefreshToken replaces the one there is; empty: that stays.
	RefreshToken model.Sealed `json:"refreshToken,omitempty"`
}

func (RenewToken) tag() tag { return tagRenewToken }

// record leaves none: tokens are renewed every few minutes, without anybody deciding it.
func (RenewToken) record() (account, action, object string) { return "", "", "" }

func (c RenewToken) apply(t *txn) (any, error) {
	s, err := securities.need(t.tx, c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	if c.IfUpdatedIndex != s.UpdatedIndex || s.Type != model.CredentialsOAuth || s.GrantType != model.GrantRefreshToken {
		return nil, model.Errorf(model.CodeConflict, "the authentication setting %s was changed by another request", c.ID)
	}
	s.Renewing = c.Node
	if len(c.RefreshToken) > 0 {
		t.spend(&s)
		s.Secrets[model.FieldRefreshToken] = c.RefreshToken
	}
	revise(t, securities, &s, s.Meta, s.Version())
	return s.Meta, nil
}

// RenewToken notes that node is about to use the refresh token of a setting, or
// with an empty one that it is done, and stores next, if there is one, in the place
// of the refresh token. It returns the new UpdatedIndex. CodeConflict: the setting
// was changed since ifUpdated, and nothing is stored.
func (w *Writer) RenewToken(ctx context.Context, by model.Actor, account, id string, ifUpdated uint64, node string, next model.Secret) (uint64, error) {
	var sealed model.Sealed
	if !next.IsZero() {
		var err error
		if sealed, err = w.o.Sealer.Seal(account, model.EntitySecurity, id, model.FieldRefreshToken, next); err != nil {
			return 0, sealError(err)
		}
	}
	m, err := ask[model.Meta](ctx, w, RenewToken{Header: w.head(by), Account: account, ID: id, IfUpdatedIndex: ifUpdated, Node: node, RefreshToken: sealed})
	return m.UpdatedIndex, err
}
