package transport

import (
	"testing"

	"example.com/belfry/fsm/model"
)

// INV transport-answered-by-named-node: a restored copy may have both the name and the address of a node.
func TestCall_otherCluster(t *testing.T) {
	t.Parallel()
	of := func(id string) func(*Options) { return func(o *Options) { o.Cluster = func() string { return id } } }
	for ids, want := range map[[2]string]model.Code{{"x", "x"}: "", {"", "x"}: "", {"x", ""}: "", {"x", "y"}: model.CodeUnavailable} {
		b := newBook()
		from, to := b.open(t, "a", of(ids[0])), b.open(t, "b", of(ids[1]))
		to.Handle("echo", echo)
		_, err := from.Call(t.Context(), "b", "echo", nil)
		wantCode(t, ids[0]+" to "+ids[1], err, want)
		_, err = from.QueryAddr(t.Context(), to.Addr(), "echo", nil)
		wantCode(t, "by address", err, "")
	}
}
