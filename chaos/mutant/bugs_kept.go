package mutant

// kept are the bugs that break what 202 means.
func kept() []Mutant {
	const limited = "TestSim_books/seed=5$"
	return []Mutant{
		{
			Name:    "dead-letters-make-room",
			Bug:     "the oldest dead letters are deleted when there are too many",
			Edits:   []Edit{{New: "for st.dead.load.Count > 10 {\nst.discard(st.dead.first(byAge).dead.First())\n}\n$old"}},
			Killers: []Killer{whole(limited, `kept: hoards: .* are not among`)},
		},
		{
			Name:    "dead-letters-unlimited",
			Bug:     "no post is refused at the limit of dead letters",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{whole(limited, `refused: hoards: .* no reason for a 429`)},
		},
		{
			Name:    "unsubscribed-dropped",
			Bug:     "a pending delivery is dropped with its subscription",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{whole("TestSim_books/seed=(1|5)$", `one-end: .* is DROPPED`)},
		},
		{
			Name:    "other-subscriptions-ignored",
			Bug:     "a delivery whose subscription is deleted is not sent, although another one of its profile matches it",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{whole("TestSim_books/seed=(1|3)$", `(resent|one-end): edits-`)},
		},
		{
			Name:    "unmatched-id-forgotten",
			Bug:     "the id of an event without deliveries is not remembered, so a repeat is counted again",
			Edits:   []Edit{{New: "if len(e.Targets) > 0 {\n$old\n}"}},
			Killers: []Killer{whole(limited, `it was accepted again`)},
		},
		{
			Name:    "dead-not-told",
			Bug:     "an account gets no notice of a delivery that has run out of attempts",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{whole(limited, `told: hoards: .* notices stand for`)},
		},
	}
}
