package nodetls

import (
	"context"
	"fmt"

	"example.com/belfry/fsm/model"
)

// Store reads the cluster's CA and join tokens from the local state, as fsm.Store does.
type Store interface {
	// Authority fails with CodeNotFound if the cluster has no CA.
	Authority() (model.Authority, error)
	JoinTokens() ([]model.JoinToken, error)
}

// Writer changes the cluster's CA and join tokens, as fsm.Writer does.
type Writer interface {
	SetAuthority(ctx context.Context, by model.Actor, a model.Authority, key model.Secret) error
	CreateJoinToken(ctx context.Context, by model.Actor, id string, hash []byte) (model.JoinToken, error)
	UseJoinToken(ctx context.Context, by model.Actor, id string, hash []byte, nodeID string, nodeKey []byte) error
	RevokeJoinToken(ctx context.Context, by model.Actor, id string) error
}

// Sealer decrypts a stored secret with the master keys, as seal.Sealer does.
type Sealer interface {
	Open(account string, kind model.Entity, id string, field model.SecretField, sealed model.Sealed) (model.Secret, error)
}

// openCA decrypts the CA of the cluster from the local state.
func openCA(store Store, sealer Sealer) (*Authority, error) {
	a, err := store.Authority()
	if err != nil {
		return nil, err
	}
	key, err := sealer.Open(model.DefaultAccount, model.EntityAuthority, a.ID, model.FieldPrivateKey, a.Key)
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt the key of the cluster's CA: %w", err)
	}
	return OpenAuthority(a.Certificate, key)
}
