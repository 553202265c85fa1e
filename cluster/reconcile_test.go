package cluster

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/hashicorp/raft"
)

// TestNextMove: whoever has whose address, the configuration gets there, with no
// address twice on the way and in twice as many changes as there are servers at
// most. Servers that nobody has found may end up with none.
func TestNextMove(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		size := 1 + rng.IntN(6)
		have, at := make([]raft.Server, size), map[raft.ServerID]string{}
		places := rng.Perm(2 * size)
		for i := range have {
			id := raft.ServerID(fmt.Sprintf("n%d.0", i))
			have[i] = raft.Server{ID: id, Address: raft.ServerAddress(fmt.Sprintf("a:%d", i))}
			at[id] = fmt.Sprintf("a:%d", places[i])
			if rng.IntN(4) == 0 {
				at[id] = "" // down since
			}
		}
		begin := fmt.Sprint(have)
		for steps := 0; ; steps++ {
			s, to, ok := nextMove(have, func(s raft.Server) string { return at[s.ID] })
			if !ok {
				break
			}
			if steps == 2*size {
				t.Fatalf("%s to %v: still not there after %d changes: %v", begin, at, steps, have)
			}
			for i := range have {
				if have[i].Address == to {
					t.Fatalf("%s to %v: address %s twice", begin, at, to)
				}
				if have[i].ID == s.ID {
					have[i].Address = to
				}
			}
		}
		for _, s := range have {
			if at[s.ID] != "" && at[s.ID] != string(s.Address) {
				t.Fatalf("%s to %v: ended as %v", begin, at, have)
			}
		}
	}
}

// TestNextMove_bothThere: two servers that are said to be at one address change
// nothing: it stays with the one that has it.
func TestNextMove_bothThere(t *testing.T) {
	t.Parallel()
	have := []raft.Server{{ID: "n1.0", Address: "a:1"}, {ID: "n2.0", Address: "a:2"}}
	if s, to, ok := nextMove(have, func(raft.Server) string { return "a:1" }); ok {
		t.Errorf("%s is moved to %s", s.ID, to)
	}
}
