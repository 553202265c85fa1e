package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/model"
)

// A founder that lost its disk while all others were down makes a cluster, as it
// cannot know better. When a member of the old one is back, it stops, and it does
// not serve again as long as that member runs.
func TestFounder_othersDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var n1 cluster.Options
		s := newSim(t, 3, changed(func(o *cluster.Options) {
			o.DataDir = filepath.Join(dir, o.NodeID)
			if err := os.MkdirAll(o.DataDir, 0o700); err != nil {
				t.Fatal(err)
			}
			if o.NodeID == "n1" {
				alone(o)
				n1 = *o
			}
		}))
		for _, id := range s.Running() {
			s.Crash(id)
		}
		s.Wipe("n1")
		if err := os.RemoveAll(n1.DataDir); err != nil {
			t.Fatal(err)
		}
		s.Start("n1")
		s.WaitVoters(1)
		s.propose("n1", "config", "second cluster")

		s.Start("n2")
		err := s.Ended("n1")
		if model.CodeOf(err) != model.CodeConflict || !strings.Contains(err.Error(), "created a new one, but node n2 at n2:1 still belongs to the earlier one") {
			t.Errorf("the founder ended with %v", err)
		}
		_, _ = s.Over("n1")
		s.Crash("n1")
		again := func() error {
			n1.Network = s.Net.Host("n1")
			n, err := cluster.Open(t.Context(), n1)
			if err == nil {
				err = n.Close()
			}
			return err
		}
		for range 3 {
			if err := again(); model.CodeOf(err) != model.CodeConflict {
				t.Errorf("started again beside the old cluster: %v", err)
			}
		}
		s.Crash("n2")
		time.Sleep(time.Second)
		if err := again(); err != nil {
			t.Errorf("started again when the old cluster is gone: %v", err)
		}
		s.Close()
	})
}

// A founder whose cluster has grown goes on when a member of an earlier one calls.
//
//test:long
func TestFounder_grown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := newSim(t, 4, changed(func(o *cluster.Options) {
			o.DataDir = filepath.Join(dir, o.NodeID)
			if err := os.MkdirAll(o.DataDir, 0o700); err != nil {
				t.Fatal(err)
			}
			if o.NodeID == "n1" {
				alone(o)
			}
		}))
		for _, id := range s.Running() {
			s.Crash(id)
			if id != "n4" {
				s.Wipe(id)
				if err := os.RemoveAll(filepath.Join(dir, id)); err != nil {
					t.Fatal(err)
				}
			}
		}
		for _, id := range []string{"n1", "n2", "n3"} {
			s.Start(id)
		}
		s.WaitVoters(3)
		s.Start("n4")
		time.Sleep(time.Minute)
		if over, err := s.Over("n1"); over {
			t.Errorf("the founder ended: %v", err)
		}
		s.propose("n1", "config", "x")
		s.Close()
	})
}
