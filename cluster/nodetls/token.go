package nodetls

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"example.com/belfry/fsm/model"
)

const (
	// maxTokenAddresses is how many peer addresses a token names.
	maxTokenAddresses = 5
	// maxToken is how long the text of a token may be, in bytes.
	maxToken = 4 << 10

	tokenPrefix = "belfry-join-1-" //nolint:gosec // says what follows
	secretSize  = 16
	sumSize     = 4 // tells a mangled token from one of another cluster
)

// Token lets one new node find a cluster, know it, and be let in.
type Token struct {
	// Addresses are peer addresses of members.
	Addresses []string
	// Authority is the pin of the cluster's authority.
	Authority [sha256.Size]byte
	secret    [secretSize]byte
}

// newToken makes a token with a random secret.
func newToken(authority [sha256.Size]byte, addresses []string) Token {
	t := Token{Addresses: addresses[:min(len(addresses), maxTokenAddresses)], Authority: authority}
	_, _ = rand.Read(t.secret[:]) // never fails
	return t
}

// Secret is what the new node shows to the cluster.
func (t Token) Secret() model.Secret { return model.NewSecret(string(t.secret[:])) }

// hashSecret gives what the cluster stores of a token's secret. It is random, so a
// fast hash does.
func hashSecret(secret model.Secret) []byte {
	sum := sha256.Sum256([]byte("belfry join token" + secret.Reveal()))
	return sum[:]
}

// Encode gives the text of the token.
func (t Token) Encode() model.Secret {
	b := append(append(t.secret[:], t.Authority[:]...), strings.Join(t.Addresses, ",")...)
	sum := sha256.Sum256(b)
	return model.NewSecret(tokenPrefix + base64.RawURLEncoding.EncodeToString(append(b, sum[:sumSize]...)))
}

var errMangled = errors.New("is damaged: copy the whole token again, as one line, or create a new one with \"belfry cluster token\"")

// ParseToken reads what Encode gave. Quotes, white space and line breaks, which
// terminals and chats add, are no part of it. Errors complete a sentence that
// begins with the name of the setting.
func ParseToken(text model.Secret) (t Token, err error) {
	if len(text.Reveal()) > maxToken {
		return t, fmt.Errorf("is longer than %d bytes: it must be what \"belfry cluster token\" printed", maxToken)
	}
	s := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune("\"'`“”„«»‘’\\", r) {
			return -1
		}
		return r
	}, text.Reveal())
	enc, ok := strings.CutPrefix(s, tokenPrefix)
	if !ok {
		return t, fmt.Errorf("must begin with %s: it must be what \"belfry cluster token\" printed", tokenPrefix)
	}
	b, err := base64.RawURLEncoding.DecodeString(enc)
	if err != nil || len(b) < secretSize+sha256.Size+sumSize {
		return t, errMangled
	}
	b, given := b[:len(b)-sumSize], b[len(b)-sumSize:]
	if sum := sha256.Sum256(b); string(sum[:sumSize]) != string(given) {
		return t, errMangled
	}
	copy(t.secret[:], b)
	copy(t.Authority[:], b[secretSize:])
	if list := string(b[secretSize+sha256.Size:]); list != "" {
		t.Addresses = strings.Split(list, ",")
	}
	return t, nil
}
