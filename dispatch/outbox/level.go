package outbox

import (
	"context"
	"fmt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/model"
)

// Raise is the command that enables a higher feature level, see
// model.FeatureLevel. Levels.Raise proposes it once the config group has been
// raised, for then every member knows the level. A level that is
// not above the current one changes nothing.
type Raise struct{ Level uint64 }

// readRaise refuses a level that this version does not know: the node stops
// rather than diverge from the others.
func readRaise(r *codec.Reader) (*Raise, error) {
	c := &Raise{Level: r.Uint()}
	if c.Level > model.FeatureLevel {
		return nil, fmt.Errorf("the cluster uses feature level %d, and this version of belfry supports only %d: run the version of the other nodes: %w", c.Level, model.FeatureLevel, ErrUnknownCommand)
	}
	return c, nil
}

// raise enables a level.
//
// INV outbox-level-monotonic: the feature level never goes down, and nothing
// that needs a level happens below it.
func (st *state) raise(c *Raise) {
	before := st.levelTwo()
	st.level = max(st.level, c.Level)
	if !before && st.levelTwo() {
		st.beginParts()
	}
}

// Level is the feature level of this replica. A request gets its level from Levels.Raise.
func (s *Store) Level() uint64 { return s.level.Load() }

// Levels keeps the replicas of a Set at the feature level of the configuration.
type Levels struct {
	// Config returns the feature level of the configuration. Set it before the Set is used; nil: the replicas' own
	// levels count.
	Config func() (uint64, error)

	stores   *shared
	proposer func(group int) Proposer
}

// Of returns the level of this node's replica of a group, or 0 if the group is not open yet.
func (l *Levels) Of(group int) uint64 {
	if stores := l.stores.list(); group < len(stores) {
		return stores[group].Level()
	}
	return 0
}

// compare returns the level of this node's replica of a group, and the level that it should have by the
// configuration.
func (l *Levels) compare(group int) (has, due uint64, err error) {
	if has = l.Of(group); has < model.FeatureLevel && l.Config != nil {
		due, err = l.Config()
	}
	return has, max(has, due), err
}

// Raise brings this node's replica of a group to the configuration's feature level and returns its level, or
// fails with CodeUnavailable. A replica has a lower level after a start, until it has applied the log that its
// file lacks, and for a moment after an upgrade or a restore. Proposing a Raise command and waiting until it
// is applied covers all these cases.
//
// INV outbox-level-of-config: a node judges no request by a level below its configuration's.
func (l *Levels) Raise(ctx context.Context, group int) (uint64, error) {
	has, due, err := l.compare(group)
	if err == nil && has < due {
		_, _, err = l.proposer(group).Propose(ctx, Encode(&Raise{Level: due}))
	}
	if err != nil { // the request itself has done nothing, whatever became of the command
		return 0, errBehind().WithCause(err)
	}
	return due, nil
}

func errBehind() *model.Error {
	return &model.Error{Code: model.CodeUnavailable, Message: "this server is not up to date yet: try again shortly", RetryAfter: 1}
}

// raisingProposer proposes to a group once that has reached model.MinLevel. A group that is added starts at
// level 0, and may be used before its leader has raised it.
//
// INV outbox-used-from-min-level: no command but Raise is proposed to a group below model.MinLevel. Events
// are accepted by a command, and sent only after a Claim, so neither happens by the rules of an old release.
type raisingProposer struct {
	levels *Levels
	group  int
}

// Propose implements Proposer.
func (p raisingProposer) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	if p.levels.Of(p.group) < model.MinLevel {
		level, err := p.levels.Raise(ctx, p.group)
		if err != nil {
			return 0, nil, err
		}
		if level < model.MinLevel {
			return 0, nil, errBehind()
		}
	}
	return p.levels.proposer(p.group).Propose(ctx, cmd)
}
