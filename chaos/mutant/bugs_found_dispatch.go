package mutant

// foundInDispatch are the bugs that belfry had in taking events in and sending
// them, and in who may ask for that.
func foundInDispatch() []Mutant {
	return []Mutant{
		{
			Name:    "unknown-not-repeated",
			Bug:     "the publisher does not propose events again whose outcome is unknown, though the ids that the client gave them rule out duplicates",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{unit("./dispatch/publish", "TestPublish_unknownOutcome", `got unknown_outcome, want DUPLICATE/1`)},
		},
		{
			Name:    "request-not-on-record",
			Bug:     "a request with several events goes out before the outbox has on record which they are; the next owner of the partition may group them anew and send them under another webhook-id",
			Edits:   []Edit{{Part: "expr", New: never}},
			Killers: []Killer{unit("./dispatch", "TestBundle_nextOwner", `arrives under \S+, and before under`)},
		},
		{
			Name:    "sent-alone-then-together",
			Bug:     "the next owner of a partition puts an event that may have been sent alone into a request with others, under another webhook-id",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch", "TestBundle_nextOwner", `arrives under \S+, and before under`)},
		},
		{
			Name:    "members-as-queued",
			Bug:     "the events of a request are in the order of the owner's queue, not in that of acceptance, so the next owner sends them under another webhook-id",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch", "TestTakeBatch_webhookID", `the retry has id`)},
		},
		{
			Name:    "deleted-behind-a-wait",
			Bug:     "deliveries of a deleted subscription stay pending while their destination waits for a Retry-After or its circuit breaker is open",
			Edits:   []Edit{{New: "_ = l"}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_retryAfterAndConfig", `its_subscription_is_deleted.*\n.*pending: got 50, want 0`)},
		},
		{
			Name: "waiting-lanes-not-told",
			Bug:  "deliveries that wait for a Retry-After or a circuit breaker do not notice changes of the config, such as a corrected URL",
			Edits: []Edit{
				{Part: "expr 2/2", New: always},
				{Part: "body"},
			},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_retryAfterAndConfig", `the_URL_is_corrected.*\n.*pending: got 50, want 0`)},
		},
		{
			Name:    "retry-after-outlives-url",
			Bug:     "a Retry-After still delays deliveries when their profile has got another URL",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_retryAfterAndConfig", `the_URL_is_corrected.*\n.*pending: got 50, want 0`)},
		},
		{
			Name:    "late-answer-holds-url",
			Bug:     "a Retry-After that arrives after the URL was changed delays deliveries to the new one",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_retryAfterOfTheURLBefore", `pending: got \d+, want 0$`)},
		},
		{
			Name:    "breaker-outlives-its-url",
			Bug:     "an open circuit breaker still blocks deliveries when their profile has got another URL",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_breakerAndConfig", `the_URL_is_corrected.*\n.*50 of 50 are pending`)},
		},
		{
			Name:    "unsettled-never-sifted",
			Bug:     "deliveries that were in flight when their subscription was deleted stay pending until their destination may be tried again",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_unsettledWhileItsSubscriptionGoes", `pending: got \d+, want 0`)},
		},
		{
			Name:    "permit-before-the-write",
			Bug:     "whether a request may be sent is asked when there is a connection, not when it is written: a process that is paused in between sends it with credentials that were revoked",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{unit("./dispatch/webhook", "TestSend_permit", `class "ok", status 200`)},
		},
		{
			Name:    "moved-without-revoking",
			Bug:     "a partition gets its next owner while the last one has a lease and has not seen the table",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{whole("TestSim_handover", `two nodes at once`)},
		},
		{
			Name:    "revoked-without-waiting",
			Bug:     "a revoked partition gets its next owner before the last one has confirmed or lost its lease",
			Edits:   []Edit{{New: "waits := false"}},
			Killers: []Killer{whole("TestSim_handover", `two nodes at once`)},
		},
		{
			Name:    "handover-forgotten",
			Bug:     "a new leader assigns at once what an earlier one has revoked",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch/partition", "TestDutyHandsOver", `want its next owner after`)},
		},
		{
			Name:    "revoked-while-connecting",
			Bug:     "a request that waited for its connection is written although its partition has moved",
			Edits:   []Edit{{New: "ok = ok && !d.opts.Groups.Erased(a.request.deliveries)"}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_revokedWhileItConnects", `may be written`)},
		},
		{
			Name:    "outdone-and-sending",
			Bug:     "the former owner of a partition, whose outcomes are refused, sends the same deliveries over and over until it hears of its successor",
			Edits:   []Edit{{New: skipped}},
			Killers: []Killer{unit("./dispatch", "TestDispatcher_outdoneOwner", `requests for 3 deliveries before`)},
		},
		{
			Name:    "owner-not-looked-for",
			Bug:     "a change fails because this node does not know yet the account or setting that was just created on another one",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{unit("./fsm", "TestWriter_madeElsewhere", `when it was made elsewhere: `)},
		},
		{
			Name:    "actor-not-looked-up",
			Bug:     "a deleted or disabled key or user can still make changes through a node that has not heard of it",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{unit("./fsm", "TestApply_actor", `got "", want "unauthorized"`)},
		},
		{
			Name:    "newcomers-refused",
			Bug:     "a node refuses a key or user that was just created on another one",
			Edits:   []Edit{{Part: "expr", New: always}},
			Killers: []Killer{unit("./api/internal/rest", "TestNewcomer_madeElsewhere", `= 401, want 200`)},
		},
		{
			Name:    "dead-not-billed",
			Bug:     "the usage leaves out the deliveries that end as dead letters",
			Edits:   []Edit{{New: "if r.status != deadNo {\n$old\n}"}},
			Killers: []Killer{whole("TestSim_books/seed=1$", `counted: \S+ ends`)},
		},
	}
}
