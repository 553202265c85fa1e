package fsm

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

func erasing(t *testing.T) (Erasures, *Store, *local) {
	t.Helper()
	w, l, _ := newWriter(t)
	return Erasures{w}, l.s, l
}

func unfinished(t *testing.T, e Erasures) []model.Erasure {
	t.Helper()
	jobs, state, err := e.Unfinished()
	if err != nil || state.Unfinished != len(jobs) {
		t.Fatalf("%d jobs, %+v, %v", len(jobs), state, err)
	}
	return jobs
}

// finishing takes every job one stage further.
func finishing() AdvanceErasures {
	end := epoch.AddDate(10, 0, 0)
	return AdvanceErasures{Header: head(epoch), Members: []model.ErasureProgress{{Node: "n1", Erased: end, Cleaned: end}}}
}

func startOf(account, id string) StartErasure {
	return StartErasure{head(epoch), model.Erasure{Account: account, ID: id, Of: account, Kind: model.ErasureOfBefore, Before: epoch}}
}

// INV fsm-erasure-waits-for-all.
func TestErasure_stages(t *testing.T) {
	t.Parallel()
	const term = "+385911234567"
	e, s, l := erasing(t)
	a, _ := s.Account("default")
	x, err := e.Start(t.Context(), actor, a, "x", model.ErasureDraft{Search: model.NewSecret(term), Before: epoch})
	if plain, _ := e.Term(x); err != nil || plain.Reveal() != term || bytes.Contains(l.last, []byte(term[1:])) {
		t.Fatalf("%v, command %s", err, l.last)
	}
	mustDo(t, s, startOf("default", "later"))
	sealed := []byte(base64.StdEncoding.EncodeToString(x.Search))
	type stage struct {
		Term, Done bool
		Events     int
	}
	erased, cleaned := model.ErasureProgress{Erased: x.Order}, model.ErasureProgress{Erased: x.Order, Cleaned: x.Order}
	for i, step := range []struct {
		second model.ErasureProgress
		events int
		want   stage
	}{
		{model.ErasureProgress{Away: true}, 5, stage{true, false, 5}},
		{erased, 2, stage{false, false, 5}},
		{erased, 6, stage{false, false, 6}},
		{cleaned, 0, stage{false, true, 6}},
	} {
		if err := e.Advance(t.Context(), []model.ErasureProgress{cleaned, step.second}, map[int64]model.ErasureOutcome{x.Order.UnixMilli(): {Events: step.events}}); err != nil {
			t.Fatal(err)
		}
		now, _ := e.Get("default", "x")
		if got := (stage{bytes.Contains(snapshotOf(t, s), sealed), !now.FinishedAt.IsZero(), now.Events}); got != step.want {
			t.Errorf("step %d: %+v, want %+v", i, got, step.want)
		}
	}
	if left := unfinished(t, e); len(left) != 1 || left[0].Erased || !left[0].Order.After(x.Order) {
		t.Errorf("the later job: %+v", left)
	}
	want := []model.AuditChange{{Object: "erasure x", Member: "events", After: "6"}, {Object: "erasure x", Member: "startedBy", After: "key:root"}}
	if r := lastRecord(t, s); r.Action != "erasure.finish" || !slices.Equal(r.Changes, want) || bytes.Contains(snapshotOf(t, s), []byte(term[1:])) {
		t.Errorf("audit: %+v", r)
	}
}

func TestErasure_overtakes(t *testing.T) {
	t.Parallel()
	e, s, _ := erasing(t)
	mustDo(t, s, CreateAccount{head(epoch), testAccount("a")}, startOf("default", "large"), startOf("a", "small"), startOf("a", "next"))
	jobs := unfinished(t, e)
	small := map[string]time.Time{"a": jobs[1].Order}
	step := func(ahead model.ErasuresAhead) AdvanceErasures {
		c := finishing()
		c.Members = append(c.Members, model.ErasureProgress{Node: "n2", Ahead: &ahead})
		return c
	}
	mustDo(t, s, step(model.ErasuresAhead{Erased: small}), step(model.ErasuresAhead{Cleaned: small}))
	w, err := e.Work(jobs[0].Order)
	if err != nil || !w.Erased.IsZero() || !cmp.Equal(w.Ahead, small) || !cmp.Equal(w.Orders, []time.Time{jobs[0].Order, jobs[2].Order}) || len(w.New) != 1 || w.New[0].Erased {
		t.Errorf("after the small job: %+v, %v", w, err)
	}
	mustDo(t, s, finishing())
	if w, err = e.Work(jobs[2].Order); err != nil || !w.Erased.Equal(jobs[2].Order) || len(w.Ahead)+len(w.New) > 0 {
		t.Errorf("after all: %+v, %v", w, err)
	}
}

func TestErasure_limits(t *testing.T) {
	t.Parallel()
	e, s, _ := erasing(t)
	s.limits.erasures = erasureLimits{running: 2, cluster: 3, kept: 3}
	h := head(epoch)
	mustDo(t, s, CreateAccount{h, testAccount("a")}, CreateAccount{h, testAccount("b")}, startOf("a", "1"), startOf("a", "2"))
	refused := func(c Command) {
		t.Helper()
		if err := do(t, s, c); model.CodeOf(err) != model.CodeLimit {
			t.Errorf("%T: %v", c, err)
		}
	}
	refused(startOf("a", "3"))
	mustDo(t, s, startOf("default", "1"))
	refused(startOf("default", "2"))
	refused(EraseDeleted{h, make([]string, MaxErasureStep+1)})
	mustDo(t, s, DeleteAccount{h, "b"}, finishing(), finishing(), startOf("a", "3"), startOf("a", "4"))
	if p, err := e.List("a", 0, 10); err != nil || p.Total != 3 || p.Items[2].ID != "2" {
		t.Errorf("kept: %+v, %v", p, err)
	}

	names := make([]string, MaxErasureStep+1)
	for i := range names {
		names[i] = fmt.Sprint("gone", i)
	}
	if err := e.EraseDeleted(t.Context(), names); err != nil {
		t.Fatal(err)
	}
	for range 4 {
		mustDo(t, s, finishing())
	}
	if p, err := e.List("default", 0, 10); err != nil || p.Total != 3 || len(unfinished(t, e)) != 0 {
		t.Errorf("after many deleted accounts: %d kept, %v", p.Total, err)
	}
}

func TestErasure_othersLeaveAnAccountItsShare(t *testing.T) {
	t.Parallel()
	_, s, _ := erasing(t)
	s.limits.erasures = erasureLimits{running: 3, cluster: 3, kept: 9, assured: 2, terms: 5}
	list := func(account, id string, terms int) StartErasure {
		c := startOf(account, id)
		c.Erasure.Terms = terms
		return c
	}
	mustDo(t, s, CreateAccount{head(epoch), testAccount("a")}, list("a", "1", 3))
	if err := do(t, s, list("a", "2", 3)); model.CodeOf(err) != model.CodeLimit {
		t.Errorf("one term too many: %v", err)
	}
	mustDo(t, s, list("a", "2", 2), startOf("a", "3"), list("default", "1", 5), startOf("default", "2"))
	if err := do(t, s, startOf("default", "3")); model.CodeOf(err) != model.CodeLimit {
		t.Errorf("beyond its share of a full cluster: %v", err)
	}
	mustDo(t, s, finishing(), finishing(), list("a", "4", 5))
}

func TestErasure_listOfTerms(t *testing.T) {
	t.Parallel()
	e, s, l := erasing(t)
	a, _ := s.Account("default")
	// No list is longer, since JSON spends at most six bytes on a character.
	longest := strings.Repeat(`"`+strings.Repeat(`\u003c`, 255)+`",`, model.MaxErasureTerms) + `{"searches":[],"values":[]}`
	d := model.ErasureDraft{Search: model.NewSecret(longest), Terms: model.MaxErasureTerms, Before: epoch}
	x, err := e.Start(t.Context(), actor, a, "x", d)
	if plain, _ := e.Term(x); err != nil || plain != d.Search || x.Terms != d.Terms || bytes.Contains(l.last, []byte(longest[:40])) {
		t.Errorf("%d terms, %v", x.Terms, err)
	}
	if r := lastRecord(t, s); !slices.Contains(r.Changes, model.AuditChange{Object: "erasure x", Member: "terms", After: "1000"}) {
		t.Errorf("audit: %+v", r)
	}
	d.Search = model.NewSecret(longest + longest)
	if _, err := e.Start(t.Context(), actor, a, "y", d); err == nil {
		t.Error("a text beyond every list was sealed")
	}
}

func TestPayloadRetention(t *testing.T) {
	t.Parallel()
	e, s, _ := erasing(t)
	set := func(to model.Opt[int64]) error {
		_, err := e.Writer.UpdateAccount(t.Context(), actor, "a", model.AccountPatch{PayloadRetention: to})
		return err
	}
	check := func(err error, want time.Duration, has bool) {
		t.Helper()
		keep, limited := Shared{s}.PayloadRetention("a")
		if state, _ := e.State(); err != nil || keep != want || limited != has || state.Retention != has {
			t.Errorf("%v, %v, %+v, %v; want %v, %v", keep, limited, state, err, want, has)
		}
	}
	mustDo(t, s, CreateAccount{head(epoch), testAccount("a")})
	check(set(model.Null[int64]()), 0, false)
	check(set(model.Some[int64](0)), 0, true)
	check(set(model.Some[int64](60)), time.Minute, true)
	check(set(model.Opt[int64]{}), time.Minute, true)
	check(set(model.Null[int64]()), 0, false)
	check(set(model.Some[int64](1)), time.Second, true)
	check(do(t, s, DeleteAccount{head(epoch), "a"}), 0, false)
}

// erasure is the reference's rule for StartErasure, and for a command that advances every job.
func (r *reference) erasure(c any) model.Code {
	if r.level < model.LevelThree {
		return model.CodeConflict
	}
	if _, starts := c.(StartErasure); starts {
		if !r.has("default") {
			return model.CodeNotFound
		}
		if r.erasures[0]+r.erasures[1] >= r.lim.erasures.running {
			return model.CodeLimit
		}
		r.erasures[0]++
		return ""
	}
	if r.erasures[1] > 0 {
		r.audit["default"] = min(r.audit["default"]+r.erasures[1], r.lim.audit)
	}
	r.erasures = [2]int{0, r.erasures[0]}
	return ""
}

func (r *reference) readErasures(t *testing.T, s *Store) {
	t.Helper()
	for _, x := range unfinished(t, Erasures{&Writer{o: WriterOptions{Store: s}}}) {
		r.erasures[map[bool]int{true: 1}[x.Erased]]++
	}
}
