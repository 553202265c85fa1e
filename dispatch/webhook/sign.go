package webhook

import (
	"crypto/hmac"
	"crypto/md5"  //nolint:gosec // the contract offers it
	"crypto/sha1" //nolint:gosec // the contract offers it
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"time"

	"example.com/belfry/fsm/model"
)

// The encodings of the HMAC signature.
const (
	encodingHex    = "hex"
	encodingBase64 = "base64"
)

// hashOf returns the hash of an algorithm of the contract and the name it has
// in the header's value.
func hashOf(a model.HMACAlgorithm) (name string, newHash func() hash.Hash) {
	switch a {
	case model.HMACMD5:
		return "MD5", md5.New
	case model.HMACSHA1:
		return "SHA1", sha1.New
	case model.HMACSHA224:
		return "SHA224", sha256.New224
	case model.HMACSHA256:
		return "SHA256", sha256.New
	case model.HMACSHA384:
		return "SHA384", sha512.New384
	case model.HMACSHA512:
		return "SHA512", sha512.New
	}
	return "", nil
}

// bodySignature is "<ALG>=<signature>" over the exact body, under the bytes of
// the secret as it was configured.
//
// INV webhook-signs-sent-bytes: what is signed is the slice that is sent.
func bodySignature(a model.HMACAlgorithm, encoding string, secret model.Secret, body []byte) (string, *failure) {
	name, newHash := hashOf(a)
	if newHash == nil {
		return "", failed(ClassAuth, "the HMAC algorithm in the authentication settings is not supported")
	}
	mac := hmac.New(newHash, []byte(secret.Reveal()))
	mac.Write(body)
	sum := mac.Sum(nil)
	switch encoding {
	case encodingHex:
		return name + "=" + hex.EncodeToString(sum), nil
	case encodingBase64:
		return name + "=" + base64.StdEncoding.EncodeToString(sum), nil
	}
	return "", failed(ClassAuth, "the HMAC encoding in the authentication settings is not supported")
}

// hmacKeys are the keys with which an HMAC setting signs webhook-signature.
func hmacKeys(a *Auth, at time.Time) ([][]byte, *failure) {
	key, problem := model.SigningKey(a.SecretKey)
	if problem != "" {
		return nil, failed(ClassAuth, "the secret key in the authentication settings %s", problem)
	}
	// A previous one that does not decode could not have signed anything before.
	previous, _ := model.SigningKey(a.PreviousSecretKey)
	return keyPair{key, previous}.at(nil, at, a.PreviousUntil), nil
}
