package books

import (
	"net/http"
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
		"it died again":           {right, func(a *audit, _ *recovery) { a.deadLetters[0].DeadAt = a.deadLetters[0].DeadAt.Add(time.Second) }},
		"it died before from":     {right, func(_ *audit, x *recovery) { x.from = x.from.Add(1) }},
		"the job was cancelled":   {right, func(a *audit, _ *recovery) { a.jobs[0].State = "CANCELLED" }},
		"it was left out":         {Resent, func(*audit, *recovery) {}},
		"the count said more":     {Resent, func(_ *audit, x *recovery) { x.letters, x.count = nil, &kinds{Failed: 1} }},
		"the kinds do not add up": {Resent, func(a *audit, x *recovery) { x.letters, a.jobs[0].Replayed = nil, 1 }},
		"it has a second delivery": {OneEnd, func(a *audit, _ *recovery) {
			r := &a.records["e-1"][0]
			r.Deliveries = append(r.Deliveries, delivery{DeliveryID: "d2", ProfileID: plain, Status: delivered})
		}},
	} {
		s := newScene()
		s.send(plain, http.StatusBadRequest)
		letter, j := s.with(dead).Deliveries[0], job{ReplayID: "j", State: "DONE"}
		letter.DeadAt, j.Filter.ProfileID, j.Filter.Recover = s.tick(), plain, true
		a := &audit{records: map[string][]record{"e-1": {s.with(dead)}}, deadLetters: []delivery{letter}, jobs: []job{j}}
		x := recovery{profile: plain, from: letter.DeadAt, letters: []delivery{letter}}
		tt.change(a, &x)
		s.startedRecovery(s.answer("n1"), "j", x)
		if s.audited(a); tt.want == right && len(s.findings) > 0 || tt.want != right && (len(s.findings) != 1 || s.findings[0].Rule != tt.want) {
			t.Errorf("%s: got %v, want %q", name, s.findings, tt.want)
		}
	}
}
