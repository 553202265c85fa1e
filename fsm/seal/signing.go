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

// SigningSecrets derives the secrets that sign the deliveries of a profile or an
// account, in the form whsec_<base64>. PreviousUntil is that of the owner, whatever
// time it is.
//
// INV seal-signing-secret-stable: they depend on the data key, the account, the
// profile, its CreatedIndex, the generation and when that began, and on nothing else:
// neither another master key nor a restored backup changes them.
func (s *Sealer) SigningSecrets(o model.SigningOwner) (out model.SigningSecrets, err error) {
	k, err := s.key(o.Account)
	if err != nil {
		return out, err
	}
	out.Secret = k.signingSecret(o, o.Generation)
	if !o.PreviousUntil.IsZero() && o.Generation > 0 {
		out.Previous, out.PreviousUntil = k.signingSecret(o, o.Generation-1), o.PreviousUntil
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
