package credential

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/fsm/model"
)

const password, hashesAtOnce = "a long enough password", 2

var stored = sync.OnceValue(func() string { return HashPassword(password) })

func newChecker(t *testing.T) *Passwords {
	t.Helper()
	c, err := NewPasswords(hashesAtOnce, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func signIn(ctx context.Context, c *Passwords) error {
	ok, err := c.Check(ctx, "network", "ana", password, stored())
	if err == nil && !ok {
		return errors.New("the right password is rejected")
	}
	return err
}

// Who waits for a turn goes when the request ends.
func TestPasswords_turn(t *testing.T) {
	t.Parallel()
	c := newChecker(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range hashesAtOnce {
		if err := c.slots.Take(t.Context(), "greedy"); err != nil {
			t.Fatal(err)
		}
	}
	if err := signIn(ctx, c); model.CodeOf(err) != model.CodeUnavailable {
		t.Errorf("without a turn: %v", err)
	}
	if n := c.queue.Len(); n > 0 {
		t.Errorf("%d still wait", n)
	}
	c.slots.Give()
	if err := signIn(t.Context(), c); err != nil {
		t.Error(err)
	}
}

// An account that fills the queue with passwords to set keeps nobody from signing in.
func TestPasswords_greedyAccount(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newChecker(t)
		for range hashesAtOnce {
			if err := c.slots.Take(t.Context(), "greedy"); err != nil {
				t.Fatal(err)
			}
		}
		refused := make(chan error, PasswordQueueSize)
		for range PasswordQueueSize {
			go func() {
				done, err := c.Acquire(t.Context(), "greedy")
				refused <- err
				if err == nil {
					done()
				}
			}()
		}
		synctest.Wait()
		signedIn := make(chan error)
		go func() {
			err := signIn(t.Context(), c)
			signedIn <- err
		}()
		synctest.Wait()
		if err := <-refused; model.CodeOf(err) != model.CodeLimit || len(refused) > 0 {
			t.Errorf("greedy is told %v, and %d more", err, len(refused))
		}
		c.slots.Give()
		c.slots.Give()
		if err := <-signedIn; err != nil {
			t.Error(err)
		}
	})
}

// Remembered passwords are bounded, and each is forgotten after its time.
func TestPasswords_remembered(t *testing.T) {
	t.Parallel()
	now := time.Unix(0, 0)
	c, err := NewPasswords(1, func() time.Time { return now })
	if err != nil {
		t.Fatal(err)
	}
	for i := range cacheSize + 1 {
		c.remember(c.cacheKey(strconv.Itoa(i)))
		if n := c.seen.Len(); n > cacheSize {
			t.Fatalf("%d are remembered, the limit is %d", n, cacheSize)
		}
	}
	last := c.cacheKey(strconv.Itoa(cacheSize))
	now = now.Add(PasswordCacheTTL - 1)
	if !c.cached(last) || c.cached(c.cacheKey("0")) {
		t.Error("the last must be remembered and the first not")
	}
	if !c.cached(c.cacheKey("1")) {
		t.Error("a full cache has lost more than its oldest entry")
	}
	now = now.Add(1)
	if c.cached(last) {
		t.Error("the last is never forgotten")
	}
	if c.cacheKey("a", "bc") == c.cacheKey("ab", "c") {
		t.Error("parts of a key run into each other")
	}
	if _, err := NewPasswords(0, time.Now); err == nil {
		t.Error("a checker without a turn is made")
	}
}

// A stored hash that is none, or that asks for too much work, is an error and
// never right.
func TestVerifyPassword(t *testing.T) {
	t.Parallel()
	good := stored()
	if ok, err := verifyPassword(good, password); !ok || err != nil {
		t.Fatalf("the right password: %t, %v", ok, err)
	}
	if ok, err := verifyPassword(good, password+"x"); ok || err != nil {
		t.Errorf("a wrong password: %t, %v", ok, err)
	}
	for _, c := range [][2]string{
		{"argon2id", "argon2i"}, {"v=19", "v=18"}, {"m=19456", "m=262145"}, {"m=19456", "m=0"}, {"t=2", "t=17"}, {"t=2", "t=0"}, {"p=1", "p=0"}, {"p=1", "p=x"}, {"$m", "$$m"}, {good[len(good)-30:], ""},
	} {
		if bad := strings.Replace(good, c[0], c[1], 1); bad == good {
			t.Errorf("%s is not in the hash", c[0])
		} else if ok, err := verifyPassword(bad, password); ok || err == nil {
			t.Errorf("%s for %s: %t, %v", c[1], c[0], ok, err)
		}
	}
}
