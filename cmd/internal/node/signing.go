package node

import (
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// signingSecrets shows the secrets that sign deliveries, and replaces them.
type signingSecrets struct {
	*fsm.Writer
	store  *fsm.Store
	sealer *seal.Sealer
}

// SigningSecrets implements the API's SigningSecrets.
func (s signingSecrets) SigningSecrets(account, profileID string) (model.SigningSecrets, error) {
	o, err := s.store.SigningOwner(account, profileID)
	if err != nil {
		return model.SigningSecrets{}, err
	}
	return s.sealer.SigningSecrets(o)
}
