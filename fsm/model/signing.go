package model

import "time"

// MaxSigningOverlap is for how long a signing secret that was replaced may go on
// signing.
const MaxSigningOverlap = 90 * 24 * time.Hour

// Signing says which signing secret a profile or an account has. Unless they are
// supplied, the secrets are derived from the account's data key and stored nowhere.
type Signing struct {
	// Generation rises with every rotation.
	Generation uint64 `json:"generation,omitempty"`
	// RotatedAt is when the generation began, from feature level 3 on. The secret depends
	// on it, because a restored backup takes the generation back. PreviousRotatedAt is that
	// of the generation before, while that signs too.
	RotatedAt         time.Time `json:"rotatedAt,omitzero"`
	PreviousRotatedAt time.Time `json:"previousRotatedAt,omitzero"`
	// PreviousUntil is when the secret of the generation before stops being used for
	// a second signature; zero: it is not used.
	PreviousUntil time.Time `json:"previousUntil,omitzero"`
}

// SigningSecrets are the secrets that sign deliveries in webhook-signature.
type SigningSecrets struct {
	Secret        Secret
	Previous      Secret // signs too until PreviousUntil; zero: there is none
	PreviousUntil time.Time
	// Signature and OwnSigning are those of the owner.
	Signature  SigningScheme
	OwnSigning bool
}

// SigningOwner identifies what a signing secret belongs to: a profile, or without
// one the account itself, whose secret signs deliveries to the webhook.url of events.
type SigningOwner struct {
	Account, ProfileID string
	// CreatedIndex is that of the profile or account: one that is created again with
	// the same id has another secret.
	CreatedIndex uint64
	Signing
	// Signature is the scheme of a profile, with its defaults.
	Signature SigningScheme
	// Supplied and PreviousSupplied stand in for the derived secrets.
	Supplied, PreviousSupplied Sealed
}

// SigningOwner is a as the owner of its own secret.
func (a Account) SigningOwner() SigningOwner {
	return SigningOwner{Account: a.ID, CreatedIndex: a.CreatedIndex, Signing: a.Signing, Supplied: a.SigningSecret.Sealed, PreviousSupplied: a.PreviousSigningSecret}
}

// SigningOwner is p as the owner of its secret.
func (p Profile) SigningOwner() SigningOwner {
	return SigningOwner{
		Account: p.Account, ProfileID: p.ID, CreatedIndex: p.CreatedIndex, Signing: p.Signing,
		Signature: p.Effective().Signature, Supplied: p.SigningSecret.Sealed, PreviousSupplied: p.PreviousSigningSecret,
	}
}

// MaxRevealedSecrets is the number of profiles whose signing secrets one request can read.
const MaxRevealedSecrets = 1000
