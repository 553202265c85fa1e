package rest

import (
	"strconv"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestSignOuts_limit(t *testing.T) {
	t.Parallel()
	named := func(id string) signOut { return signOut{SignOut: SignOut{Token: model.RevokedToken{ID: id}}} }
	s := &SignOuts{waiting: map[string]signOut{}}
	for i := range maxSignOuts {
		if !s.add(named(strconv.Itoa(i))) {
			t.Fatalf("sign-out %d is refused", i)
		}
	}
	if s.add(named("one more")) || !s.add(named("0")) {
		t.Error("the limit does not hold, or refuses one that waits already")
	}
}
