package fsm

import (
	"context"
	"errors"
)

// Wipe has wipe remove what was deleted from the state file. The function that it passes runs a step
// while nobody writes the file or reads an older state of it, and returns nil without that if it is in use.
func (s *Store) Wipe(ctx context.Context, wipe func(ctx context.Context, path string, idle func(step func() error) error) error) error {
	return wipe(ctx, s.o.Path, s.whileIdle)
}

func (s *Store) whileIdle(step func() error) (err error) {
	s.swapMu.Lock()
	defer s.swapMu.Unlock()
	f, err := s.acquire()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.release(f)) }()
	tx, err := f.db.Begin(true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, tx.Rollback()) }()
	// Whoever begins to read from here on reads the last state.
	s.mu.Lock()
	idle := f.uses == 2 // the store's and this one
	s.mu.Unlock()
	if !idle {
		return nil
	}
	return step()
}
