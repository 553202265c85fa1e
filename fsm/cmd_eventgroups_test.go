package fsm

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

func founders(id string) []model.Founder { return []model.Founder{{ServerID: id, Address: id + ":1"}} }

func eventGroups(tb testing.TB, s *Store) model.EventGroups {
	tb.Helper()
	groups, err := s.EventGroups()
	if err != nil {
		tb.Fatal(err)
	}
	return groups
}

func (r *reference) setEventGroups(c SetEventGroups) model.Code {
	switch {
	case r.level < model.LevelTwo:
		return model.CodeConflict
	case c.Count < 1 || c.Count > model.MaxEventGroups:
		return model.CodeInvalid
	case c.Count <= r.added:
		return model.CodeConflict
	}
	r.added = c.Count - 1
	return ""
}

func TestSetEventGroups_foundersStay(t *testing.T) {
	t.Parallel()
	s, h := seeded(t), head(epoch)
	mustDo(t, s, SetEventGroups{h, 2, founders("n1")}, SetEventGroups{h, 2, founders("n2")}, SetEventGroups{h, 4, founders("n3")})
	if d := cmp.Diff([][]model.Founder{founders("n1"), founders("n3"), founders("n3")}, eventGroups(t, s).Added); d != "" {
		t.Error(d)
	}
	if r := lastRecord(t, s); r.Action != "cluster.groups" {
		t.Errorf("the audit record is %+v", r)
	}
}
