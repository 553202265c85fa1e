//go:build drill

package drill

import (
	"fmt"
	"os"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	m.Run() // its code becomes the exit code
	if err := belfry.Close(); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
}

// TestDrill_lostNode: a node dies for good and is replaced by an empty one of
// the same name, as docs/operations/recovery.md says.
func TestDrill_lostNode(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)
	ns[2].Kill()
	ns[2].Wipe()
	s.For(time.Second)
	ns[2].Start()
	s.Voters(ns...)
	load.Settled(hook, other)
}
