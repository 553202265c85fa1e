package books

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"
)

func TestModel_recovery(t *testing.T) {
	t.Parallel()
	const right Rule = ""
	for name, tt := range map[string]struct {
		want   Rule
		change func(*audit, *recovery)
	}{
		"it died again":         {right, func(a *audit, _ *recovery) { a.deadLetters[0].DeadAt = a.deadLetters[0].DeadAt.Add(time.Second) }},
		"it died before from":   {right, func(_ *audit, x *recovery) { x.from = x.from.Add(1) }},
		"the job was cancelled": {right, func(a *audit, _ *recovery) { a.jobs[0].State = "CANCELLED" }},
		"it was left out":       {Resent, func(*audit, *recovery) {}},
		"the count said more":   {Resent, func(_ *audit, x *recovery) { x.letters, x.count = nil, &counted{kinds: kinds{Failed: 1}} }},
		"an event was not sent": {Resent, func(_ *audit, x *recovery) { x.letters, x.count = nil, &counted{kinds: kinds{NeverSent: 1}} }},
		"it has lost its payload": {right, func(a *audit, x *recovery) {
			x.letters, x.count, a.jobs[0].Skipped.Retention = nil, &counted{kinds: kinds{NeverSent: 1}}, 1
			a.jobs[0].Incomplete, a.jobs[0].Gaps = true, []gap{{Reason: "RETENTION"}}
		}},
		"the kinds do not add up": {Resent, func(a *audit, x *recovery) { x.letters, a.jobs[0].Replayed = nil, 1 }},
		"it has a second delivery": {OneEnd, func(a *audit, _ *recovery) {
			r := &a.records["e-1"][0]
			r.Deliveries = append(r.Deliveries, delivery{DeliveryID: "d2", ProfileID: plain, Status: delivered})
		}},
	} {
		s := newScene()
		s.retaining()
		s.send(plain, http.StatusBadRequest)
		letter, j := s.with(dead).Deliveries[0], replayJob{ReplayID: "j", State: "DONE"}
		letter.DeadAt, j.Filter.ProfileID, j.Filter.Recover = s.tick(), plain, true
		a := &audit{records: map[string][]record{"e-1": {s.with(dead)}}, deadLetters: []delivery{letter}, jobs: []replayJob{j}}
		x := recovery{profile: plain, from: letter.DeadAt, letters: []delivery{letter}}
		tt.change(a, &x)
		s.startedRecovery(s.answer("n1"), "j", x)
		s.audited(a)
		if tt.want == right && len(s.findings) > 0 || tt.want != right && (len(s.findings) != 1 || s.findings[0].Rule != tt.want) {
			t.Errorf("%s: got %v, want %q", name, s.findings, tt.want)
		}
	}
}

// After a fault, a recovery that may repeat events has delivered the event of d1 as d2.
func TestModel_resendBesideRecovery(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		resent, d1 string   // the status of what was then resent, and the last one of d1
		lines      []string // the deliveries of the archive's lines after their first ends
		want       []Rule
	}{
		"d1 is resent":               {dead, delivered, []string{"d1"}, nil},
		"d2 is resent":               {delivered, dead, []string{"d2"}, nil},
		"the resend is not archived": {delivered, dead, nil, []Rule{Archived}},
	} {
		s := newScene()
		s.fault(crash)
		s.send(plain, http.StatusOK)
		s.resent(s.e.EventID, plain, tt.resent, false)
		r, j := s.with(tt.d1), replayJob{ReplayID: "j", State: "DONE", Replayed: 1, MayRepeat: true}
		r.Deliveries = append(r.Deliveries, delivery{DeliveryID: "d2", ProfileID: plain, Status: delivered})
		j.Filter.ProfileID, j.Filter.Recover = plain, true
		letters := only(r.Deliveries, func(d delivery) bool { return d.Status == dead })
		s.audited(&audit{records: map[string][]record{"e-1": {r}}, deadLetters: letters, jobs: []replayJob{j}})
		var lines []line
		for i, id := range append([]string{"d1", "d2"}, tt.lines...) {
			l := line{RecordID: fmt.Sprint(i), EventID: s.e.EventID, delivery: delivery{DeliveryID: id, ProfileID: plain, Status: delivered}}
			if i == 0 {
				l.Status = dead
			}
			lines = append(lines, l)
		}
		s.archived(lines)
		if !slices.EqualFunc(s.findings, tt.want, func(f Finding, r Rule) bool { return f.Rule == r }) {
			t.Errorf("%s: got %v, want %v", name, s.findings, tt.want)
		}
	}
}
