package fsm

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

type refJoin struct {
	expires time.Time
	key     string // of the node that has used it
}

// ofJoining answers for the commands by which nodes enter.
func (r *reference) ofJoining(c any) model.Code {
	if r.level < model.LevelTwo {
		return model.CodeConflict
	}
	switch c := c.(type) {
	case SetAuthority:
		if _, ok := r.joins[""]; ok {
			return model.CodeConflict
		}
		r.joins[""] = refJoin{}
	case CreateJoinToken:
		_, authority := r.joins[""]
		if _, ok := r.joins[c.ID]; ok || !authority {
			return model.CodeConflict
		}
		maps.DeleteFunc(r.joins, func(id string, x refJoin) bool { return id != "" && c.At.Sub(x.expires) > 24*time.Hour })
		r.joins[c.ID] = refJoin{expires: c.At.Add(time.Hour)}
	case UseJoinToken:
		x, ok := r.joins[c.ID]
		switch {
		case !ok || string(c.Hash) != c.ID:
			return model.CodeNotFound
		case x.key != "" && x.key != string(c.NodeKey), !c.At.Before(x.expires):
			return model.CodeConflict
		}
		r.joins[c.ID] = refJoin{x.expires, string(c.NodeKey)}
	case RevokeJoinToken:
		if _, ok := r.joins[c.ID]; !ok {
			return model.CodeNotFound
		}
		delete(r.joins, c.ID)
	default:
		panic(fmt.Sprintf("%T lets no node in", c))
	}
	return ""
}

func (r *reference) readJoins(t *testing.T, s *Store) {
	t.Helper()
	joins, err := s.JoinTokens()
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range joins {
		r.joins[x.ID] = refJoin{x.ExpiresAt, string(x.NodeKey)}
	}
	if _, err := s.Authority(); err == nil {
		r.joins[""] = refJoin{}
	}
}
