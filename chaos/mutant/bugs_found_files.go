package mutant

// Signs of stores that believe what was altered.
const (
	signBelieved = `the stores say something else`
	signOpened   = `an altered row .*is taken for what was written`
	signWithout  = `a file without .*is taken for what was written`
)

// foundInFiles are the bugs that belfry had in what it reads from its disk.
func foundInFiles() []Mutant {
	return []Mutant{
		{
			Name:    "read-before-durable",
			Bug:     "a node trusts what its last process wrote, though that may be in the page cache only and gone after the next power failure",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./cmd/internal/node", "TestStart_rewritesEnds", `was not written again`)},
		},
		{
			Name:    "log-tails-left-in-memory",
			Bug:     "a start writes and syncs the databases again, but not the segments of the raft logs",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch/boltfile", "TestRewriteEnds", `3\.wal was written: false`)},
		},
		{
			Name:    "state-waits-for-snapshot",
			Bug:     "the state file is mapped without room to grow, so the write that makes it grow waits for a running snapshot",
			Edits:   []Edit{{Part: "expr", New: "0 * $old"}},
			Killers: []Killer{unit("./fsm", "TestStore_growsBesideSnapshot", `waits for the snapshot`)},
		},
		{
			Name:    "entries-believed",
			Bug:     "a damaged entry of a raft log is applied",
			Edits:   []Edit{{Part: "expr 3/3", New: always}},
			Killers: []Killer{unit("./cluster/raftstore", "TestOpen_bits", signBelieved)},
		},
		{
			Name:    "votes-believed",
			Bug:     "a damaged term or vote is used",
			Edits:   []Edit{{Part: "expr 2/2", New: always}},
			Killers: []Killer{unit("./cluster/raftstore", "TestCheckedStable_bits", `of CurrentTerm: believed as`)},
		},
		{
			Name:    "snapshot-heads-believed",
			Bug:     "the damaged metadata of a snapshot is used",
			Edits:   []Edit{{Part: "expr 1/4", New: never}},
			Killers: []Killer{unit("./cluster/raftstore", "TestOpen_bits", `meta\.json: `+signBelieved)},
		},
		{
			Name:    "incarnation-believed",
			Bug:     "the damaged name of a data directory is used",
			Edits:   []Edit{{Part: "expr 3/3", New: never}},
			Killers: []Killer{unit("./cluster", "TestLoadIncarnation", `bit \d of byte \d+: got`)},
		},
		{
			Name:    "log-without-its-end",
			Bug:     "a raft log that was cut off, or is an old copy, is taken for complete",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./cluster/raftstore", "TestOpen_cutAndStale", signBelieved)},
		},
		{
			Name:    "votes-of-yesterday",
			Bug:     "an old copy of the file with the term and the vote is taken for current",
			Edits:   []Edit{{Part: "expr", New: "marks{}"}},
			Killers: []Killer{unit("./cluster/raftstore", "TestOpen_cutAndStale", `raft\.db (is old|cut to \d+): `+signBelieved)},
		},
		{
			Name:    "config-rows-believed",
			Bug:     "damaged rows of the config database are used",
			Edits:   []Edit{{Part: "expr 2/2 2/2 1/2", New: never}},
			Killers: []Killer{unit("./fsm", "TestOpen_alteredRow", signOpened)},
		},
		{
			Name:    "outbox-rows-believed",
			Bug:     "damaged rows of the outbox are used",
			Edits:   []Edit{{Part: "expr 2/2", New: never}},
			Killers: []Killer{unit("./dispatch/outbox", "TestOpen_alteredRow", signOpened)},
		},
		{
			Name: "config-buckets-made-again",
			Bug:  "a config database that has lost a bucket, by one bit of its name, is taken for new and gets an empty one",
			Edits: []Edit{
				{Old: "k != nil", New: "$old && tx.Bucket(bMeta) != nil && checkBuckets(tx) == nil"},
				{Old: ".CreateBucket(", New: ".CreateBucketIfNotExists("},
			},
			Killers: []Killer{unit("./fsm", "TestOpen_withoutBucket", signWithout)},
		},
		{
			Name: "outbox-buckets-made-again",
			Bug:  "an outbox that has lost a bucket, by one bit of its name, is taken for new and gets an empty one",
			Edits: []Edit{
				{Old: "k != nil", New: "$old && tx.Bucket(bucketMeta) != nil"},
				{Old: ".CreateBucket(", New: ".CreateBucketIfNotExists("},
			},
			Killers: []Killer{unit("./dispatch/outbox", "TestOpen_withoutBucket", signWithout)},
		},
		{
			Name:    "pages-not-looked-at",
			Bug:     "bbolt is given files with damaged pages, which it follows in circles or panics over",
			Edits:   []Edit{{Part: "expr", New: "nil"}},
			Killers: []Killer{unit("./cmd/internal/node/datadir", "TestCheckFiles_inUse", `a damaged file: <nil>`)},
		},
		{
			Name:    "log-with-a-gap",
			Bug:     "a node that goes on from the snapshot of another one keeps the older entries of its log, and refuses to start again because of the gap",
			Edits:   []Edit{{Part: "expr 3/3", New: always}},
			Killers: []Killer{unit("./cluster/raftstore", "TestOpen_afterSnapshot", `entry 6 of 1 to 101|non-monotonic`)},
		},
		{
			Name:    "key-above-unseen",
			Bug:     "the first key of a page is not compared with the key that the page above has for it, and bbolt panics over such a file",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{unit("./dispatch/boltfile", "TestCheck_keyAbove", `below that of the page above: <nil>`)},
		},
		{
			Name:    "attempt-log-unseen",
			Bug:     "the history is opened without a check of its pages, and bbolt reads beyond the end of damaged ones",
			Edits:   []Edit{{Part: "expr", New: "error(nil)"}},
			Killers: []Killer{unit("./dispatch/history", "TestLog_checkedFile", `asked 0 times, moved aside: \[\]`)},
		},
		{
			Name:    "history-not-copied",
			Bug:     "the history stays on the node that recorded it, and is lost with its disk",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{whole("TestSim_books/seed=32$", `it is lost, although no fault came|without deliveries.* is lost`)},
		},
		{
			Name:    "erased-only-when-dropped",
			Bug:     "pending events are shown and sent after the 202 of their erasure, until its worker has dropped them",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{whole("TestSim_books/seed=1$", `erased: .*its erasure was accepted`)},
		},
	}
}
