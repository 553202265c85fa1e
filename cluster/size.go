package cluster

import (
	"context"
	"fmt"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// adviceAfter is how long a number of voters must last before a warning: a cluster
	// that is being set up passes through all of them.
	adviceAfter = 10 * time.Second
	adviceCheck = time.Second
	// enoughVoters survive the failure of two nodes.
	enoughVoters = 5
)

// watchSize has the leader warn about a number of voters that costs more than it gains,
// once for each such number.
func (n *Node) watchSize(ctx context.Context) {
	said := len(votersIn(n.groups[0].servers()))
	now, since := said, time.Now()
	for job.Sleep(ctx, adviceCheck) {
		if v := len(votersIn(n.groups[0].servers())); v != now {
			now, since = v, time.Now()
		}
		if now == said || time.Since(since) < adviceAfter {
			continue
		}
		said = now
		if advice := sizeAdvice(now); advice != "" && n.groups[0].IsLeader() {
			n.log.Warn(advice, "voters", now)
		}
	}
}

// sizeAdvice returns what is wrong with a number of voters, or "".
func sizeAdvice(voters int) string {
	switch {
	case voters > enoughVoters:
		return fmt.Sprintf("the cluster has %d voters, and every change waits for %d of them: %d are enough to survive the failure of two, so remove the others", voters, voters/2+1, enoughVoters)
	case voters > 0 && voters%2 == 0:
		return fmt.Sprintf("the cluster has %d voters, which tolerate no more node failures than %d would: add a node, or remove one", voters, voters-1)
	default:
		return ""
	}
}
