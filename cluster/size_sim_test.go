package cluster_test

import (
	"bytes"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/clustertest"
)

// sharedLog is a log that a test reads while nodes write it.
type sharedLog struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *sharedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

func (l *sharedLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}

// What a number of voters costs is said once when it becomes so, whoever leads, and
// not while a cluster is built.
//
//test:long
func TestSizeAdvice(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log sharedLog
		s := newSim(t, 3, func(o *clustertest.Options) {
			o.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Warn})
		})
		said := func(text string, want int) {
			t.Helper()
			time.Sleep(time.Minute)
			if got := strings.Count(log.String(), text); got != want {
				t.Errorf("%q is in the log %d times, want %d:\n%s", text, got, want, log.String())
			}
		}
		said("voters", 0)
		s.Add("n4")
		s.WaitVoters(4)
		said("the cluster has 4 voters, which tolerate no more node failures than 3 would", 1)
		if err := s.Node(s.WaitLeader("config")).TransferLeadership(t.Context(), "config"); err != nil {
			t.Fatal(err)
		}
		said("the cluster has 4 voters", 1)
		s.Add("n5")
		s.WaitVoters(5)
		said("the cluster has 5 voters", 0)
		s.Add("n6")
		s.WaitVoters(6)
		said("the cluster has 6 voters, and every change waits for 4 of them", 1)
		s.Close()
	})
}

// Why a node cannot join is logged once for each reason, and is what readiness says.
func TestJoin_saysWhy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log sharedLog
		s := newSim(t, 3, func(o *clustertest.Options) {
			o.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Info})
			o.Change = func(o *cluster.Options) {
				if o.NodeID == "n4" {
					o.Join = []string{"n2:1"}
				}
			}
		})
		s.Crash("n2")
		s.Add("n4")
		expect := func(text string) {
			t.Helper()
			time.Sleep(time.Minute)
			if err := s.Node("n4").Ready(t.Context()); err == nil || !strings.Contains(err.Error(), "n2:1: "+text) {
				t.Errorf("readiness says %v, want %q", err, text)
			}
			if got := strings.Count(log.String(), "n4: this node does not belong to a cluster yet: through=n2:1 reason=\""+text); got != 1 {
				t.Errorf("%q is in the log %d times", text, got)
			}
		}
		expect("the peer at n2:1 cannot be reached")
		s.Crash("n1")
		s.Crash("n3")
		s.Start("n2")
		expect("no leader is known")
		s.Start("n1")
		s.WaitVoters(3)
		s.Close()
	})
}
