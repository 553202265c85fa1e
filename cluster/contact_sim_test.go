package cluster_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster/clustertest"
)

// TestContacts: a node that is down for a minute costs the whole cluster one line
// when it goes and one when it is back, also while commands come, and a node that
// only restarts costs none.
func TestContacts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := &lines{}
		s := newSim(t, 3, func(o *clustertest.Options) {
			o.Logger = hclog.New(&hclog.LoggerOptions{Output: log, Level: hclog.Info})
		})
		s.leads("n1", "config")
		s.leads("n1", "events")
		for _, c := range []struct {
			away time.Duration
			want []string
		}{{time.Second / 2, nil}, {time.Minute, []string{"is not responding to the leader: node=n3 for=1", "is responding to the leader again: node=n3 after="}}} {
			log.clear()
			s.Crash("n3")
			for begin := time.Now(); time.Since(begin) < c.away; time.Sleep(c.away / 50) {
				s.propose("n1", "events", "x")
			}
			bad := append(log.with("[WARN]"), log.with("[ERROR]")...)
			if len(bad) != min(1, len(c.want)) {
				t.Errorf("away for %s: the leader warned %d times: %s", c.away, len(bad), strings.Join(bad, ""))
			}
			s.Start("n3")
			s.WaitVoters(3)
			got := log.with("the leader")
			for i, want := range c.want {
				if len(got) != len(c.want) || !strings.Contains(got[i], want) {
					t.Errorf("away for %s: got %q, want %q", c.away, got, c.want)
				}
			}
			if c.want == nil && got != nil {
				t.Errorf("away for %s: got %q", c.away, got)
			}
		}
		s.Close()
	})
}
