package books

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// The kinds of faults.
const cut, crash = true, false

// scene is an account with the event e-1, which goes to plain, and a clock that moves with each step.
type scene struct {
	*model

	e   event
	now time.Time
}

func newScene() *scene {
	s := &scene{now: time.Now(), e: newEvent("e-1", plain, 0)}
	s.model = newModel(&world{seed: 7, began: s.now, transit: time.Millisecond, durable: time.Second}, "shop")
	s.subscribed(plain, true)
	s.accept(s.e, 1, 0)
	return s
}

func (s *scene) tick() time.Time {
	s.now = s.now.Add(time.Second)
	return s.now
}

func (s *scene) answer(node string) answer {
	return answer{request: request{node: node}, asked: s.tick(), answered: s.tick(), status: http.StatusOK}
}

func (s *scene) accept(e event, deliveries, unknown int) {
	s.posting([]event{e})
	s.posted(s.answer("n1"), []event{e}, []receipt{{EventID: e.EventID, Status: "ACCEPTED", Deliveries: deliveries}}, unknown)
}

func (s *scene) send(profile string, status int) {
	s.arrived(arrival{at: s.tick(), profile: profile, status: status, payloads: []payload{s.e.Payload}, quotes: []string{s.e.EventID}})
}

// erase has n1 accept the erasure of everything.
func (s *scene) erase() {
	s.erased(s.erasing(func(event) bool { return true }), s.answer("n1"), 0)
}

func (s *scene) fault(cuts bool) (over func()) {
	span := s.begin(cuts, s.tick())
	return func() { s.end(span, s.tick()) }
}

// with is the right look-up of e-1 while its delivery has that status.
func (s *scene) with(status string) record {
	return record{EventID: s.e.EventID, Payload: s.e.Payload, Deliveries: []delivery{{DeliveryID: "d1", ProfileID: plain, Status: status}}}
}

func (s *scene) withoutPayload(status string) record {
	r := s.with(status)
	r.Erased, r.Payload = true, payload{}
	return r
}

func (s *scene) show(node string, r record) {
	a := s.answer(node)
	a.text, _ = json.Marshal(r)
	s.read(a)
	s.lookedUp(a, s.e.EventID, r)
}

// rightAudit has e-1 delivered, and returns the audit that says so.
func (s *scene) rightAudit() *audit {
	s.send(plain, http.StatusOK)
	r := s.with(delivered)
	return &audit{
		records: map[string][]record{r.EventID: {r, r}}, lists: []listing{{Events: []record{r}}},
		byStatus: map[string]listing{delivered: {Events: []record{r}}, dead: {}}, usage: []usage{{Accepted: 1, Delivered: 1}},
	}
}

func audited(change func(*scene, *audit)) func(*scene) {
	return func(s *scene) {
		a := s.rightAudit()
		change(s, a)
		s.audited(a)
	}
}

// archive has e-1 delivered and audited, and an archive with a line for each "recordId status".
func archive(ends ...string) func(*scene) {
	return func(s *scene) {
		s.audited(s.rightAudit())
		var lines []line
		for _, end := range ends {
			id, status, _ := strings.Cut(end, " ")
			lines = append(lines, line{RecordID: id, EventID: s.e.EventID, delivery: s.with(status).Deliveries[0]})
		}
		s.archived(lines)
	}
}

// resendJob has e-1 delivered, and then selected by a job that ends as change says.
func resendJob(change func(*scene, *replayJob)) func(*scene) {
	return func(s *scene) {
		before, j := s.rightAudit(), replayJob{State: "DONE"}
		j.Filter.ProfileID, j.Filter.Status = plain, delivered
		began := s.tick()
		change(s, &j)
		s.jobEnded(before, j, began)
	}
}

// sentToURLOf has e-2, which has a URL of its own, arrive at that of an event.
func sentToURLOf(id string) func(*scene) {
	return func(s *scene) {
		e := newEvent("e-2", everybody, 0)
		e.Webhook = object{}
		s.accept(e, 1, 0)
		s.arrived(arrival{at: s.tick(), profile: ownURL, ownOf: id, status: http.StatusOK, payloads: []payload{e.Payload}})
	}
}

func TestModel(t *testing.T) {
	t.Parallel()
	const right Rule = ""
	lacking := coverage{Incomplete: true}
	lose := func(a *audit) { a.records["e-1"] = []record{{coverage: lacking}} }
	for _, tt := range []struct {
		name string
		want Rule
		play func(*scene)
	}{
		{"pending", right, func(s *scene) { s.show("n2", s.with(pending)) }},
		{"404", Found, func(s *scene) { s.show("n2", record{}) }},
		{"404 after a fault", Found, func(s *scene) { s.fault(crash); s.show("n2", record{}) }},
		{"404 with a gap after a fault", right, func(s *scene) { s.fault(crash); s.show("n2", record{coverage: lacking}) }},
		{"gap without a fault", Incomplete, func(s *scene) { s.show("n2", record{coverage: lacking}) }},
		{"delivery missing", Found, func(s *scene) { s.show("n2", record{EventID: "e-1", Payload: s.e.Payload}) }},
		{"end unknown without a gap", Found, func(s *scene) {
			r := s.with(dropped)
			r.Deliveries[0].OutcomeUnknown = true
			s.show("n2", r)
		}},
		{"not listed", Found, func(s *scene) { s.listed(s.answer("n2"), "", listing{}) }},
		{"not found by its number", Found, func(s *scene) { s.listed(s.answer("n2"), phone(0), listing{}) }},
		{"not found by another number", right, func(s *scene) { s.listed(s.answer("n2"), phone(1), listing{}) }},
		{"listed twice", Agree, func(s *scene) {
			s.listed(s.answer("n2"), "", listing{Events: []record{s.with(pending), s.with(pending)}})
		}},
		{"receipt lacks a delivery", Found, func(s *scene) { s.accept(newEvent("e-2", plain, 0), 0, 0) }},
		{"accepted again", Counted, func(s *scene) { s.accept(s.e, 1, 0) }},
		{"unmatched, and accepted again", Counted, func(s *scene) { s.accept(newEvent("e-2", nobody, 0), 0, 0); s.accept(newEvent("e-2", nobody, 0), 0, 0) }},

		{"delivered to nobody", OneEnd, func(s *scene) { s.show("n2", s.with(delivered)) }},
		{"dead without a failure", OneEnd, func(s *scene) { s.show("n2", s.with(dead)) }},
		{"dead after a failure", right, func(s *scene) { s.send(plain, http.StatusBadRequest); s.show("n2", s.with(dead)) }},
		{"dropped without a reason", OneEnd, func(s *scene) { s.show("n2", s.with(dropped)) }},
		{"dropped with its subscription", OneEnd, func(s *scene) { s.subscribed(plain, false); s.show("n2", s.with(dropped)) }},
		{"dead with its subscription", right, func(s *scene) { s.subscribed(plain, false); s.show("n2", s.with(dead)) }},
		{"dropped with its profile", right, func(s *scene) { s.deleting(plain); s.show("n2", s.with(dropped)) }},
		{"sent to the loser of its group", OneEnd, func(s *scene) { s.send(vip, http.StatusOK) }},
		{"sent to its own URL", right, sentToURLOf("e-2")},
		{"sent to the URL of another event", Routed, sentToURLOf("e-3")},

		{"erased", right, func(s *scene) { s.erase(); s.show("n2", s.withoutPayload(dropped)) }},
		{"shown after its erasure", Erased, func(s *scene) { s.erase(); s.show("n2", s.with(pending)) }},
		{"sent after its erasure", Erased, func(s *scene) { s.erase(); s.send(plain, http.StatusOK) }},
		{"found by its number after its erasure", Erased, func(s *scene) {
			s.erase()
			s.listed(s.answer("n2"), phone(0), listing{Events: []record{s.with(dropped)}})
		}},
		{"shown by a node that is cut off", right, func(s *scene) { s.fault(cut); s.erase(); s.show("n2", s.with(pending)) }},
		{"shown by the node that accepted the erasure", Erased, func(s *scene) { s.fault(cut); s.erase(); s.show("n1", s.with(pending)) }},
		{"shown by a node that was cut off later", Erased, func(s *scene) { s.erase(); s.fault(cut); s.show("n2", s.with(pending)) }},
		{"shown by a node that was killed", Erased, func(s *scene) { s.fault(crash); s.erase(); s.show("n2", s.with(pending)) }},
		{"shown after the cut", Erased, func(s *scene) {
			over := s.fault(cut)
			s.erase()
			over()
			s.show("n2", s.with(pending))
		}},
		{"erased by nobody", Whole, func(s *scene) { s.show("n2", s.withoutPayload(pending)) }},
		{"another payload", Whole, func(s *scene) {
			r := s.with(pending)
			r.Payload.To = ""
			s.show("n2", r)
		}},
		{"back after its retention", Erased, func(s *scene) { s.retaining(); s.show("n2", s.withoutPayload(pending)); s.show("n3", s.with(pending)) }},

		{"audit", right, audited(func(*scene, *audit) {})},
		{"lost in a crash just after its end", right, audited(func(s *scene, a *audit) { s.fault(crash); lose(a) })},
		{"lost in a later crash", Found, audited(func(s *scene, a *audit) { s.tick(); s.fault(crash); lose(a) })},
		{"nodes disagree", Agree, audited(func(s *scene, a *audit) { a.records["e-1"][1] = s.with(dead) })},
		{"list disagrees", Agree, audited(func(s *scene, a *audit) { a.lists[0].Events[0] = s.with(dead) })},
		{"listed under another status", Agree, audited(func(_ *scene, a *audit) { a.byStatus[dead] = a.byStatus[delivered] })},
		{"dead letter of a delivered event", Agree, audited(func(s *scene, a *audit) { a.deadLetters = s.with(dead).Deliveries })},
		{"accepted twice", Counted, audited(func(_ *scene, a *audit) { a.usage[0].Accepted++ })},
		{"repeated post not counted", Counted, audited(func(s *scene, _ *audit) { s.accept(newEvent("e-2", nobody, 0), 0, 1) })},
		{"system event that nobody has", Counted, audited(func(_ *scene, a *audit) { a.usage[0].Accepted, a.usage[0].SystemEvents = 2, 1 })},
		{"repeated unmatched post counted twice", Counted, audited(func(s *scene, a *audit) {
			s.accept(newEvent("e-2", nobody, 0), 0, 1)
			a.usage[0].Accepted += 2
		})},
		{"two ends", Counted, audited(func(_ *scene, a *audit) { a.usage[0].Dead++ })},
		{"repeated request counts once", right, audited(func(s *scene, _ *audit) { s.fault(crash); s.send(plain, http.StatusOK) })},
		{"repeated request counts twice", Counted, audited(func(s *scene, a *audit) { s.fault(crash); s.send(plain, http.StatusOK); a.usage[0].Delivered++ })},
		{"resent counts again", right, audited(func(s *scene, a *audit) {
			s.resent("e-1", plain, delivered, false)
			s.send(plain, http.StatusOK)
			a.usage[0].Delivered++
		})},
		{"count lost in a kill", Counted, audited(func(s *scene, a *audit) { s.fault(crash); a.usage[0].Delivered-- })},
		{"count lost, and said so", right, audited(func(s *scene, a *audit) { s.fault(crash); a.usage[0] = usage{incomplete: true} })},
		{"catch-up leaves it out", Resent, audited(func(s *scene, a *audit) {
			s.catchingUp()
			s.startedCatchUp(s.answer("n1"), "j1")
			a.jobs = []replayJob{{ReplayID: "j1", State: "DONE"}}
		})},

		{"archived at least once", right, archive("r1 DELIVERED", "r1 DELIVERED")},
		{"not archived", Archived, archive()},
		{"archived as two ends", Archived, archive("r1 DELIVERED", "r2 DELIVERED")},
		{"archived with another end", Archived, archive("r1 DEAD")},

		{"job sends it", right, resendJob(func(s *scene, j *replayJob) { s.send(plain, http.StatusOK); j.Replayed = 1 })},
		{"job only says so", Resent, resendJob(func(_ *scene, j *replayJob) { j.Replayed = 1 })},
		{"job skips it in silence", Resent, resendJob(func(s *scene, _ *replayJob) { s.retaining() })},
		{"job skips it and says why", right, resendJob(func(s *scene, j *replayJob) { s.retaining(); j.Skipped.Retention = 1 })},
		{"job gives a wrong reason", Resent, resendJob(func(s *scene, j *replayJob) { s.retaining(); j.Skipped.Erased = 1 })},
	} {
		s := newScene()
		tt.play(s)
		if (tt.want == right) != (len(s.findings) == 0) || slices.ContainsFunc(s.findings, func(f Finding) bool { return f.Rule != tt.want }) {
			t.Errorf("%s: got %v, want only findings of %q", tt.name, s.findings, tt.want)
		}
	}
}

func TestFinding_namesSeedAndEvent(t *testing.T) {
	t.Parallel()
	s := newScene()
	s.show("n2", s.with(delivered))
	if got := s.findings[0].String(); !strings.HasPrefix(got, "seed 7 at ") || !strings.Contains(got, "one-end: e-1: nothing explains that its delivery to plain is DELIVERED in n2") {
		t.Errorf("got %q", got)
	}
}

func TestSumUsage(t *testing.T) {
	t.Parallel()
	got, err := sumUsage([]byte(`{"accountId":"shop","accepted":3,"delivered":2,"systemEvents":1}
{"accountId":"other","accepted":50}
{"accountId":"shop","accepted":4,"dead":5,"dropped":6}
{"incomplete":"a node did not respond"}
`), "shop")
	if want := (usage{Accepted: 7, Delivered: 2, Dead: 5, Dropped: 6, SystemEvents: 1, incomplete: true}); err != nil || got != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
