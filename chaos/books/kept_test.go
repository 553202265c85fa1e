package books

import (
	"net/http"
	"slices"
	"testing"
)

// auditOf is an audit in which e-1 has that look-up, and the dead letters are these.
func auditOf(r record, letters ...delivery) *audit {
	return &audit{records: map[string][]record{"e-1": {r}}, deadLetters: letters}
}

// refusal has a post for an application get 429.
func refusal(application, retryAfter, text string) func(*scene) {
	return func(s *scene) {
		events := []event{newEvent("e-2", application, 0)}
		s.refused(answer{status: http.StatusTooManyRequests, retryAfter: retryAfter, text: []byte(text)}, events)
	}
}

// receiptWithoutGone has an event for gone get no delivery.
func receiptWithoutGone(limited, got410 bool) func(*scene) {
	return func(s *scene) {
		s.limited, s.got410 = limited, got410
		s.subscribed(gone, true)
		s.accept(newEvent("e-2", gone, 0), 0, 0)
	}
}

func TestModel_kept(t *testing.T) {
	t.Parallel()
	const named = `{"text":"profile \"flaky\" has too many dead letters"}`
	for name, tt := range map[string]struct {
		want []Rule
		play func(*scene)
	}{
		"a dead letter": {nil, func(s *scene) { s.audited(auditOf(s.with(dead), s.with(dead).Deliveries...)) }},
		"a dead letter that a limit has deleted": {[]Rule{Kept, Agree}, func(s *scene) {
			s.limited = true
			s.audited(auditOf(s.with(dead)))
		}},
		"an erased dead letter":         {nil, func(s *scene) { s.erase(); s.audited(auditOf(s.withoutPayload(dead))) }},
		"lost in a gap":                 {[]Rule{Kept}, func(s *scene) { s.fault(crash); s.audited(auditOf(record{coverage: coverage{Incomplete: true}})) }},
		"dropped with its subscription": {[]Rule{Kept}, func(s *scene) { s.subscribed(plain, false); s.audited(auditOf(s.with(dropped))) }},
		"dropped with its profile":      {nil, func(s *scene) { s.deleting(plain); s.audited(auditOf(s.with(dropped))) }},
		"unsubscribed by nobody": {[]Rule{OneEnd}, func(s *scene) {
			letter := s.with(dead).Deliveries[0]
			letter.Failure.Outcome = "unsubscribed"
			s.audited(auditOf(s.with(dead), letter))
		}},
		"replayed":           {nil, func(s *scene) { s.send(plain, http.StatusOK); s.allReplayed() }},
		"left by the replay": {[]Rule{Kept}, func(s *scene) { s.send(plain, http.StatusBadRequest); s.allReplayed() }},
		"unmatched, and lost in a gap": {[]Rule{Kept}, func(s *scene) {
			s.fault(crash)
			s.accept(newEvent("e-2", nowhere, 0), 0, 0)
			s.audited(&audit{records: map[string][]record{"e-2": {{coverage: coverage{Incomplete: true}}}}})
		}},
		"unmatched, and not caught up": {[]Rule{Kept}, func(s *scene) {
			s.send(plain, http.StatusOK)
			s.accept(newEvent("e-2", nobody, 0), 0, 0)
			s.allReplayed()
		}},

		"refused":                     {nil, refusal(plain, "1", named)},
		"refused without Retry-After": {[]Rule{Refused}, refusal(plain, "", named)},
		"refused without a name":      {[]Rule{Refused}, refusal(plain, "1", `{"text":"send them later"}`)},
		"refused without deliveries":  {[]Rule{Refused}, refusal(nowhere, "1", named)},

		"a disabled profile stops collecting": {nil, receiptWithoutGone(true, true)},
		"it does so far from any limit":       {[]Rule{Found}, receiptWithoutGone(false, true)},
		"an enabled profile does so":          {[]Rule{Found}, receiptWithoutGone(true, false)},
		"it does not say since when":          {[]Rule{Kept}, func(s *scene) { s.skippedGone(profileState{}) }},
	} {
		s := newScene()
		tt.play(s)
		if !slices.EqualFunc(s.findings, tt.want, func(f Finding, r Rule) bool { return f.Rule == r }) {
			t.Errorf("%s: got %v, want %v", name, s.findings, tt.want)
		}
	}
}
