package mutant

import "time"

// Bugs that belfry had come back here.

// unit is a test that such a bug has left behind.
func unit(pkg, test, sign string) Killer {
	return Killer{Layer: Unit, Test: &Test{Package: pkg, Name: test + "$"}, Sign: sign, Budget: 3 * time.Minute}
}

// foundInCluster are those in replication, forwarding and membership.
func foundInCluster() []Mutant {
	return []Mutant{
		{
			Name:    "written-after-a-failure",
			Bug:     "a node keeps writing to a raft log after a write has failed; entries of an older term stay behind the new ones, and after a restart it votes for a leader that lacks acknowledged commands",
			Edits:   []Edit{{Part: "expr LogStore", New: "($old).LogStore"}},
			Killers: []Killer{group("TestFailedWrite$", `has lost what was acknowledged`)},
		},
		{
			Name:    "target-without-the-term",
			Bug:     "a leader that was just elected hands over to a voter that lacks the first entry of its term; that one cannot win, and nobody leads until the next timeout",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{group("TestTransfer_targetHasTheTerm$", `log ends in term`)},
		},
		{
			Name: "heartbeats-beside-the-loop",
			Bug:  "raft handles every heartbeat outside its main loop; one that deposes a leader changes the term under a proposal, which is stored with the new term, and the logs differ for good",
			Edits: []Edit{
				{Part: "expr 3/5", New: always},
				{Part: "expr 4/5", New: always},
			},
			Killers: []Killer{group("TestInbox_deposedByHeartbeat$", `has stored an entry of term`)},
		},
		{
			Name: "commits-that-trickle",
			Bug:  "a leader keeps leading while its network lets only a few entries through now and then, though changes wait for seconds",
			Edits: []Edit{
				{New: `$old
if moved(w, committed) {
	w.n = 0
}`},
				{File: "moved.go", New: `import "sync"

var before sync.Map

func moved(who, where any) bool {
	last, _ := before.Swap(who, where)
	return last != where
}
`},
			},
			Killers: []Killer{group("TestSlowLog_network$", `the next change came through after`)},
		},
		{
			Name:    "sluggish-leader",
			Bug:     "a leader whose disk is many times slower than the others' keeps leading and slows down every change",
			Edits:   []Edit{{Part: "expr 2/2", New: "time.Second"}},
			Killers: []Killer{group("TestSlowLog_sluggish$", `it led on for`)},
		},
		{
			Name:    "behind-and-busy",
			Bug:     "a node that gets its entries seconds late, as over a narrow network, keeps its partitions, and their deliveries wait",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{group("TestCandidates_behind$", `it is given no work`)},
		},
		{
			Name:    "work-for-the-unheard",
			Bug:     "a new leader gives partitions to nodes that it has not heard from, dead ones included",
			Edits:   []Edit{{Part: "expr 2/2 Live 1/2", New: always}},
			Killers: []Killer{group("TestCandidates_deadNode$", `the new leader says`)},
		},
		{
			Name:    "dead-target",
			Bug:     "of the voters with the same log a leader hands over to any, dead ones included",
			Edits:   []Edit{{Part: "expr 2/2", New: never}},
			Killers: []Killer{unit("./cluster", "TestAcks_furthest", `as much, and silent`)},
		},
		{
			Name:    "append-waits-double",
			Bug:     "a follower that was away for some seconds gets no entries for up to ten more, as raft doubles its wait after every failed request",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{group("TestComeback$", `away for \S+, back after`)},
		},
		{
			Name:    "read-awaits-old-leader",
			Bug:     "a read that was forwarded to a leader that hangs waits for its answer, though there is a new leader",
			Edits:   []Edit{{Part: "expr", New: "context.WithCancel(ctx)"}},
			Killers: []Killer{group("TestGroup_silentLeader$", `the read took`)},
		},
		{
			Name:    "change-awaits-old-leader",
			Bug:     "a change that was forwarded to a leader that hangs waits for its answer, though there is a new leader",
			Edits:   []Edit{{Part: "expr", New: "context.WithCancel(ctx)"}},
			Killers: []Killer{group("TestGroup_silentLeader$", `the change took`)},
		},
		{
			Name:    "hand-over-not-answered",
			Bug:     "a forwarded change is given up as soon as the next leader is known, though the old one, which has handed over, is about to answer",
			Edits:   []Edit{{Part: "expr 3/3", New: "0"}},
			Killers: []Killer{group("TestGroup_Propose_handedOver$", `the response of the peer at .* was lost|the answer did not come`)},
		},
		{
			Name: "transfer-by-raft",
			Bug:  "leadership is transferred by raft itself, which can block forever; the node then refuses every change whenever it leads again (hashicorp/raft issue 696)",
			Edits: []Edit{{Part: "body", New: `
if !g.IsLeader() {
	return errNotLeader
}
if len(g.otherVoters()) == 0 {
	return model.Errorf(model.CodeConflict, "there is no other node that could lead")
}
if err := g.raft.LeadershipTransfer().Error(); err != nil {
	return errNotLeader.WithCause(err)
}
return nil
`}},
			Killers: []Killer{group("TestTransfer_leaderThatIsCutOff$", `leads again and refuses a change`)},
		},
		{
			Name: "age-since-a-heartbeat",
			Bug:  "a node takes its state to be as old as its last contact with the leader, but a heartbeat arrives before the entries that the node has missed",
			Edits: []Edit{{New: `if last := n.groups[0].raft.LastContact(); !last.IsZero() {
	age = time.Since(last)
}`}},
			Killers: []Killer{group("TestStateAge_comeback$", `at most \S+ old, but it lacks what was acknowledged`)},
		},
		{
			Name: "removed-node-joins-again",
			Bug:  "a node that joins keeps asking until it has its vote, and so comes back when it is removed before that",
			Edits: []Edit{{Part: "body", New: `
n.mu.Lock()
n.refused = 0
n.mu.Unlock()
`}},
			Killers: []Killer{group("TestJoin_removedBeforeItHasItsVote$", `it is a member again`)},
		},
		{
			Name:    "old-refusals-count",
			Bug:     "a node that has just joined shuts down because of what leaders had said before: that it is no member",
			Edits:   []Edit{{Part: "expr 2/2", New: "n.refused"}},
			Killers: []Killer{group("TestCluster_wipedInSlowNetwork$", `n3 ended: this node was removed`)},
		},
		{
			Name:    "read-at-leaders-applied",
			Bug:     "a read waits only for what the leader has applied, though a follower may have applied more and shown it",
			Edits:   []Edit{{Part: "expr", New: "g.AppliedIndex(), error(nil)"}},
			Killers: []Killer{group("TestGroup_Linearize_leaderBehind$", `read \[.*\] without x`)},
		},
		{
			Name:    "lease-on-what-is-applied",
			Bug:     "a leader grants leases by what it has applied, though a follower may have applied more and shown it",
			Edits:   []Edit{{Part: "expr", New: "g.AppliedIndex(), error(nil)"}},
			Killers: []Killer{group("TestGroup_Linearize_leaderBehind$", `takes its state for \S+ old; it leads: false`)},
		},
		{
			Name:    "age-of-a-leader-behind",
			Bug:     "a leader takes its state to be as old as its last contact with a quorum, even when it has not applied all that is committed",
			Edits:   []Edit{{Part: "expr 2/3", New: always}},
			Killers: []Killer{group("TestGroup_Linearize_leaderBehind$", `takes its state for \S+ old; it leads: true`)},
		},
	}
}
