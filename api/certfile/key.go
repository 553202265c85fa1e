package certfile

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"
	"unicode/utf8"

	"example.com/belfry/fsm/model"
)

// encrypted reports whether a block cannot be read without a passphrase.
func encrypted(b *pem.Block) bool {
	return b.Type == typeEncryptedKey || x509.IsEncryptedPEMBlock(b) //nolint:staticcheck // customers still have such files; we re-encrypt at once
}

// parseKey reads PKCS#1, SEC1 and PKCS#8 keys, the latter also encrypted, and
// the old form with a Proc-Type header. go-pkcs12 gives a key only with a certificate, any one.
func parseKey(b *pem.Block, passphrase []byte, cert *x509.Certificate) (any, error) {
	switch {
	case encrypted(b) && len(passphrase) == 0:
		return nil, model.Invalid(MemberPassphrase, "is required because the private key is encrypted")
	case len(b.Bytes) > maxKeyBytes:
		return nil, refuse("contains a private key of more than %d bytes", maxKeyBytes)
	case !encrypted(b):
		return parsePlainKey(b.Bytes)
	}
	wrong := wrongPassphrase("the private key", passphrase)
	var der []byte
	var err error
	if b.Type == typeEncryptedKey {
		var s sealed
		if s, err = sealedKey(b.Bytes); err != nil {
			return nil, err
		}
		if s.derive == nil {
			key, err := openOldKey(b.Bytes, cert, string(passphrase))
			if errors.Is(err, errPassphrase) {
				return nil, wrong
			}
			return key, err
		}
		der, err = s.decrypt(string(passphrase))
	} else {
		der, err = x509.DecryptPEMBlock(b, passphrase) //nolint:staticcheck // see above
	}
	if err != nil {
		return nil, wrong
	}
	key, err := parsePlainKey(der)
	if err != nil {
		return nil, wrong // a wrong passphrase can pass the padding check
	}
	return key, nil
}

// wrongPassphrase also says what usually went wrong on the passphrase's way.
func wrongPassphrase(what string, passphrase []byte) error {
	hint := ""
	switch {
	case !utf8.Valid(passphrase):
		hint = ": it is not valid UTF-8; the API expects it in Base64"
	case strings.TrimSpace(string(passphrase)) != string(passphrase):
		hint = ": it begins or ends with a space or a line break"
	}
	return model.Invalid(MemberPassphrase, "does not decrypt %s%s", what, hint)
}

func parsePlainKey(der []byte) (any, error) {
	if k, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return k, nil
	}
	if k, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return k, nil
	}
	if k, err := x509.ParseECPrivateKey(der); err == nil {
		return k, nil
	}
	return nil, refuse("contains a private key that cannot be read")
}

// checkKey refuses keys that are too weak or of another kind.
func checkKey(key any) (crypto.Signer, error) {
	switch k := key.(type) {
	case *rsa.PrivateKey:
		if n := k.N.BitLen(); n < minRSABits || n > maxRSABits {
			return nil, refuse("contains an RSA key of %d bits: use one of %d to %d bits", n, minRSABits, maxRSABits)
		}
		return k, nil
	case *ecdsa.PrivateKey:
		if k.Curve == elliptic.P224() {
			return nil, refuse("contains an EC key of less than 256 bits: use a larger one")
		}
		return k, nil
	case ed25519.PrivateKey:
		return k, nil
	default:
		return nil, refuse("contains a private key that is not RSA, ECDSA or Ed25519: use one of those")
	}
}
