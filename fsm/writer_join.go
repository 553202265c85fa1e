package fsm

import (
	"context"

	"example.com/belfry/fsm/model"
)

// SetAuthority seals the private key (PKCS#8) of the cluster's authority and stores
// both. CodeConflict: the cluster has one.
func (w *Writer) SetAuthority(ctx context.Context, by model.Actor, a model.Authority, key model.Secret) error {
	var err error
	if a.Key, err = w.o.Sealer.Seal(model.DefaultAccount, model.EntityAuthority, a.ID, model.FieldPrivateKey, key); err != nil {
		return sealError(err)
	}
	return w.propose(ctx, SetAuthority{Header: w.head(by), Authority: a}, nil)
}

// CreateJoinToken stores the hash of a new token's secret.
func (w *Writer) CreateJoinToken(ctx context.Context, by model.Actor, id string, hash []byte) (model.JoinToken, error) {
	return ask[model.JoinToken](ctx, w, CreateJoinToken{Header: w.head(by), ID: id, Hash: hash})
}

// UseJoinToken lets a node in by a token, once. CodeNotFound and CodeConflict say why
// it cannot be used.
func (w *Writer) UseJoinToken(ctx context.Context, by model.Actor, id string, hash []byte, nodeID string, nodeKey []byte) error {
	return w.propose(ctx, UseJoinToken{Header: w.head(by), ID: id, Hash: hash, NodeID: nodeID, NodeKey: nodeKey}, nil)
}

// RevokeJoinToken ends a token.
func (w *Writer) RevokeJoinToken(ctx context.Context, by model.Actor, id string) error {
	return w.propose(ctx, RevokeJoinToken{Header: w.head(by), ID: id}, nil)
}
