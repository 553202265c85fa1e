package fsm

import (
	"fmt"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// Expired tokens are known for a day, and make room then.
func TestJoinTokens_limit(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	h := head(epoch)
	mustDo(t, s, bootstrap(), SetAuthority{h, model.Authority{ID: "ca"}})
	for i := range MaxJoinTokens {
		mustDo(t, s, CreateJoinToken{h, fmt.Sprint("j", i), []byte("h")})
	}
	full := epoch.Add(model.JoinTokenLifetime + joinTokenKept)
	if err := do(t, s, CreateJoinToken{head(full), "one-more", []byte("h")}); model.CodeOf(err) != model.CodeLimit {
		t.Errorf("one more than there may be: %v", err)
	}
	mustDo(t, s, CreateJoinToken{head(full.Add(time.Millisecond)), "next", []byte("h")})
	if ts, err := s.JoinTokens(); err != nil || len(ts) != 1 || ts[0].ID != "next" {
		t.Errorf("%d tokens are left, %v", len(ts), err)
	}
}
