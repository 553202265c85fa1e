// Package signature checks the credentials of a webhook request from the
// receiver's side: Basic, the HMAC header and the signing schemes.
package signature

import (
	"crypto/hmac"
	"crypto/md5"  //nolint:gosec // the contract offers it
	"crypto/sha1" //nolint:gosec // the contract offers it
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// DefaultHeader is the header of the HMAC signature where a security setting
// names none.
const DefaultHeader = "X-Ib-Hmac-Signature"

// HubHeader repeats DefaultHeader, unless a profile or its scheme has a header of this name.
const HubHeader = "X-Hub-Signature"

// The headers of Standard Webhooks 1.0.0.
const (
	HeaderID        = "Webhook-Id"
	HeaderSignature = "Webhook-Signature"
)

var standard, _ = scheme.Find(scheme.Standard, "")

var algorithms = map[string]struct {
	prefix string
	make   func() hash.Hash
}{
	"HMAC_MD5":     {"MD5", md5.New},
	"HMAC_SHA_1":   {"SHA1", sha1.New},
	"HMAC_SHA_224": {"SHA224", sha256.New224},
	"HMAC_SHA_256": {"SHA256", sha256.New},
	"HMAC_SHA_384": {"SHA384", sha512.New384},
	"HMAC_SHA_512": {"SHA512", sha512.New},
}

// ErrMismatch says that a signature is well formed and not that of the body
// under the given secret.
var ErrMismatch = scheme.ErrMismatch

// Basic checks Authorization: Basic.
func Basic(h http.Header, username string, password model.Secret) error {
	r := http.Request{Header: h}
	u, p, ok := r.BasicAuth()
	if !ok {
		return errors.New("the Authorization: Basic header is missing")
	}
	sameUser := subtle.ConstantTimeCompare([]byte(u), []byte(username))
	samePassword := subtle.ConstantTimeCompare([]byte(p), []byte(password.Reveal()))
	if sameUser&samePassword != 1 {
		return errors.New("the username or password does not match")
	}
	return nil
}

// IsHMAC reports whether a header's value begins like the signature of an HMAC setting.
func IsHMAC(value string) bool {
	for _, alg := range algorithms {
		if strings.HasPrefix(value, alg.prefix+"=") {
			return true
		}
	}
	return false
}

// HMAC checks "<ALG>=<signature>" over the exact body. The algorithm is the
// one of the security setting (HMAC_SHA_256); the prefix of the value must
// agree with it. Hex and base64 are told apart by the length of the value.
func HMAC(h http.Header, header, algorithm string, secret model.Secret, body []byte) error {
	alg, ok := algorithms[algorithm]
	if !ok {
		return fmt.Errorf("the algorithm %q is not one of HMAC_MD5, HMAC_SHA_1, HMAC_SHA_224, HMAC_SHA_256, HMAC_SHA_384, HMAC_SHA_512", algorithm)
	}
	value := h.Get(header)
	if value == "" {
		return fmt.Errorf("the %s header is missing", header)
	}
	prefix, sig, ok := strings.Cut(value, "=")
	if !ok || prefix != alg.prefix {
		return fmt.Errorf("%s must begin with %s=", header, alg.prefix)
	}
	mac := hmac.New(alg.make, []byte(secret.Reveal()))
	mac.Write(body)
	want := mac.Sum(nil)
	got, err := hex.DecodeString(sig)
	if len(sig) != 2*len(want) {
		got, err = base64.StdEncoding.DecodeString(sig)
	}
	if err != nil {
		return fmt.Errorf("%s is neither hex nor base64", header)
	}
	if !hmac.Equal(got, want) {
		return fmt.Errorf("%s %w", header, ErrMismatch)
	}
	return nil
}

// Standard checks the Standard Webhooks headers of a request without another scheme.
func Standard(h http.Header, secret model.Secret, body []byte, now time.Time) error {
	return Scheme(standard, h, secret, scheme.Message{Body: body}, now)
}

// Scheme checks the signature of a scheme. m has the body and, if the scheme signs it, the URL.
func Scheme(s scheme.Scheme, h http.Header, secret model.Secret, m scheme.Message, now time.Time) error {
	key, err := s.Key.Of(secret.Reveal())
	if err != nil {
		return fmt.Errorf("the secret %w", err)
	}
	return s.Verify(h, m, key, now)
}

// Beside checks the Standard Webhooks headers of a request that is signed with a scheme.
func Beside(s scheme.Scheme, h http.Header, secret model.Secret, body []byte, now time.Time) error {
	return standard.Verify(h, scheme.Message{Body: body}, s.StandardKeyOf(secret.Reveal()), now)
}
