package outbox

import (
	"maps"
	"slices"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/model"
)

// What one Purge names and removes at most. They are part of the replicated rules: equal on all nodes.
const (
	MaxPurgeAccounts = 1000
	MaxPurge         = 10_000 // dead letters; also those of one Discard, and those that expire with one command
)

// Purge is the command that removes the replay jobs and the dead letters of deleted accounts, which
// nobody can read any more. It needs feature level 3, and is repeated while Keeping names them.
type Purge struct {
	At       time.Time // the proposer's clock; Apply forces it monotonic
	Accounts []string
}

func (*Purge) command() {}

func appendPurge(b []byte, c *Purge) []byte {
	return appendNames(codec.AppendTime(b, c.At), c.Accounts)
}

func readPurge(r *codec.Reader) *Purge {
	return &Purge{At: r.Time(), Accounts: readNames(r, MaxPurgeAccounts)}
}

func (st *state) purge(c *Purge) *model.Error {
	if st.level < model.LevelThree {
		return model.Errorf(model.CodeConflict, "what deleted accounts have left is removed once all servers run this version")
	}
	st.clock(c.At)
	left := MaxPurge
	for _, name := range c.Accounts {
		for _, j := range st.replays[name] {
			st.dirtyReplays[j.number] = nil
		}
		delete(st.replays, name)
		for a := st.accounts[name]; a != nil && a.dead.Len() > 0 && left > 0; left-- {
			st.discard(a.dead.First())
		}
	}
	return nil
}

// Keeping returns the accounts that have dead letters or replay jobs, sorted.
func (s *Store) Keeping() []string {
	s.mu.Lock()
	names := slices.Collect(maps.Keys(s.st.replays))
	for name, a := range s.st.accounts {
		if a.dead.Len() > 0 {
			names = append(names, name)
		}
	}
	s.mu.Unlock()
	slices.Sort(names)
	return slices.Compact(names)
}
