package seal

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"strconv"

	"example.com/belfry/fsm/model"
)

const (
	// signingSalt separates signing secrets from whatever else may be derived from a
	// data key. Changing it changes the secrets of all profiles.
	signingSalt = "belfry signing secret v1"
	// signingBytes is the length of a signing secret. Standard Webhooks asks for 24 to
	// 64 bytes; this many need no padding in base64, which gets lost when people copy.
	signingBytes = 33
)

// signingKey extracts the key of an account that its signing secrets are expanded
// from, so that the data key itself is not kept.
func signingKey(dataKey []byte) []byte {
	k, err := hkdf.Extract(sha256.New, dataKey, []byte(signingSalt))
	if err != nil {
		panic("seal: derive a signing key: " + err.Error())
	}
	return k
}

// SigningSecrets returns the secrets that sign the deliveries of a profile or an
// account: those that were supplied, or derived ones in the form whsec_<base64>.
// PreviousUntil is that of the owner, whatever time it is.
//
// INV seal-signing-secret-stable: derived ones depend on the data key, the account, the
// profile, its CreatedIndex, the generation and when that began, and on nothing else:
// neither another master key nor a restored backup changes them.
func (s *Sealer) SigningSecrets(o model.SigningOwner) (out model.SigningSecrets, err error) {
	k, err := s.key(o.Account)
	if err != nil {
		return out, err
	}
	secret := func(supplied model.Sealed, generation uint64) (model.Secret, error) {
		if len(supplied) > 0 {
			return s.Open(o.Account, model.EntityProfile, o.ProfileID, model.FieldSigningSecret, supplied)
		}
		return k.signingSecret(o, generation), nil
	}
	out.Signature, out.OwnSigning = o.Signature, o.OwnSigning()
	if out.Secret, err = secret(o.Supplied, o.Generation); err == nil && !o.PreviousUntil.IsZero() && o.Generation > 0 {
		out.PreviousUntil = o.PreviousUntil
		out.Previous, err = secret(o.PreviousSupplied, o.Generation-1)
	}
	if err != nil {
		return model.SigningSecrets{}, err
	}
	return out, nil
}

func (k *dataKey) signingSecret(o model.SigningOwner, generation uint64) model.Secret {
	kind := model.EntityProfile
	if o.ProfileID == "" {
		kind = model.EntityAccount
	}
	place := additional(o.Account, string(kind), o.ProfileID, strconv.FormatUint(o.CreatedIndex, 10), strconv.FormatUint(generation, 10))
	began := o.RotatedAt
	if generation < o.Generation {
		began = o.PreviousRotatedAt
	}
	if !began.IsZero() {
		place = append(place, additional(strconv.FormatInt(began.UnixMilli(), 10))...)
	}
	b, err := hkdf.Expand(sha256.New, k.signing, string(place), signingBytes)
	if err != nil {
		panic("seal: derive a signing secret: " + err.Error())
	}
	defer clear(b)
	return model.NewSecret(model.SigningPrefix + base64.StdEncoding.EncodeToString(b))
}
