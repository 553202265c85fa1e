package credential

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/crypto/argon2"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// Parameters of argon2id for new passwords (OWASP's second choice), and bounds
// on what a stored hash may ask for.
const (
	argonTime, argonMemoryKiB, argonThreads = 2, 19 << 10, 1
	argonKeyLength, argonSaltLength         = 32, 16
	maxArgonTime, maxArgonMemoryKiB         = 16, 256 << 10
)

// HashPassword hashes a password with argon2id and returns the PHC string.
func HashPassword(password string) string {
	var salt [argonSaltLength]byte
	_, _ = rand.Read(salt[:]) // never fails
	sum := argon2.IDKey([]byte(password), salt[:], argonTime, argonMemoryKiB, argonThreads, argonKeyLength)
	return formatHash(salt[:], sum)
}

// formatHash writes the PHC string with the parameters of new passwords.
func formatHash(salt, sum []byte) string {
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version, argonMemoryKiB, argonTime, argonThreads,
		base64.RawStdEncoding.EncodeToString(salt), base64.RawStdEncoding.EncodeToString(sum))
}

var errHash = errors.New("not an argon2id hash in PHC form")

func verifyPassword(stored, password string) (bool, error) {
	parts := strings.Split(stored, "$")
	if len(parts) != 6 || parts[0] != "" || parts[1] != "argon2id" || parts[2] != fmt.Sprintf("v=%d", argon2.Version) {
		return false, errHash
	}
	var m, t uint32
	var p uint8
	if _, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=%d", &m, &t, &p); err != nil {
		return false, errHash
	}
	salt, err1 := base64.RawStdEncoding.DecodeString(parts[4])
	sum, err2 := base64.RawStdEncoding.DecodeString(parts[5])
	if err1 != nil || err2 != nil || len(sum) < 16 || len(sum) > 64 || len(salt) < 8 ||
		t == 0 || t > maxArgonTime || m == 0 || m > maxArgonMemoryKiB || p == 0 {
		return false, errHash
	}
	got := argon2.IDKey([]byte(password), salt, t, m, p, uint32(len(sum))) //nolint:gosec // bounded above
	return subtle.ConstantTimeCompare(got, sum) == 1, nil
}

const (
	cacheSize = 4096
	// PasswordCacheTTL is how long a verified password is not hashed again.
	PasswordCacheTTL = 5 * time.Minute
	// PasswordQueueSize is how many callers may compute or wait for a hash.
	PasswordQueueSize = 64
)

// Passwords verifies passwords: it limits concurrent hashes, and
// caches a success for a while.
type Passwords struct {
	dummy string // hash that unknown users are checked against
	key   []byte
	slots *model.Turns
	queue *fairshare.Slots // callers that compute or wait
	now   func() time.Time
	seen  *lru.Cache[[32]byte, time.Time] // verified passwords, until when
}

// dummyHash is a stored hash that no password fits: its sum is random. Checking
// against it costs what checking against any other does.
func dummyHash() string {
	var salt [argonSaltLength]byte
	var sum [argonKeyLength]byte
	_, _ = rand.Read(salt[:]) // never fails
	_, _ = rand.Read(sum[:])
	return formatHash(salt[:], sum[:])
}

// NewPasswords returns Passwords that compute at most n hashes at a time.
func NewPasswords(n int, now func() time.Time) (*Passwords, error) {
	if n < 1 {
		return nil, errors.New("password hashes at once must be at least 1")
	}
	seen, _ := lru.New[[32]byte, time.Time](cacheSize) // fails only for a size below 1
	return &Passwords{
		dummy: dummyHash(), key: []byte(rand.Text()), slots: model.NewTurns(n), queue: fairshare.NewSlots("sign-in", "", PasswordQueueSize, PasswordQueueSize), now: now, seen: seen,
	}, nil
}

// Check reports whether password fits stored. An empty stored hash stands for
// an unknown user: it costs the same and is never right. by is as for Acquire.
func (c *Passwords) Check(ctx context.Context, by, username, password, stored string) (bool, error) {
	unknown := stored == ""
	if unknown {
		stored = c.dummy
	}
	k := c.cacheKey(username, password, stored)
	if !unknown && c.cached(k) {
		return true, nil
	}
	done, err := c.Acquire(ctx, by)
	if err != nil {
		return false, err
	}
	defer done()
	ok, err := verifyPassword(stored, password)
	if err != nil {
		return false, fmt.Errorf("stored password hash: %w", err)
	}
	if ok = ok && !unknown; ok {
		c.remember(k)
	}
	return ok, nil
}

// Acquire waits for one of the slots; done gives it back. by is a network that signs
// in, or an account that sets passwords: each has its share of the queue and its
// turns, so that none of them keeps the others from signing in.
func (c *Passwords) Acquire(ctx context.Context, by string) (done func(), err error) {
	waiting, release, err := c.queue.Acquire(ctx, by)
	if err != nil {
		return nil, errTooMany()
	}
	if c.slots.Take(waiting, by) == nil {
		return func() { c.slots.Give(); release() }, nil
	}
	defer release()
	if errors.Is(context.Cause(waiting), fairshare.ErrPreempted) {
		return nil, errTooMany()
	}
	return nil, model.Errorf(model.CodeUnavailable, "this node is busy with other sign-ins: try again")
}

func errTooMany() error { return model.Errorf(model.CodeLimit, "too many sign-ins at once") }

// cacheKey is keyed per process, so that a memory dump gives no fast hash of a
// password that another process could test.
func (c *Passwords) cacheKey(parts ...string) (k [32]byte) {
	m := hmac.New(sha256.New, c.key)
	for _, p := range parts {
		fmt.Fprintf(m, "%d:%s", len(p), p)
	}
	m.Sum(k[:0])
	return k
}

func (c *Passwords) cached(k [32]byte) bool {
	until, ok := c.seen.Get(k)
	return ok && c.now().Before(until)
}

func (c *Passwords) remember(k [32]byte) { c.seen.Add(k, c.now().Add(PasswordCacheTTL)) }

// Hash makes the stored form of a new password in the same bounded queue as
// checks of passwords.
func (c *Passwords) Hash(ctx context.Context, by, password string) (string, error) {
	done, err := c.Acquire(ctx, by)
	if err != nil {
		return "", err
	}
	defer done()
	return HashPassword(password), nil
}
