package cluster

import "github.com/hashicorp/raft"

// remedyStable adds Options.Remedy to the errors of writing a term. Raft panics with them, so they are
// the last words of the process and never pass through Run.
type remedyStable struct {
	raft.StableStore
	remedy func(error) error
}

// SetUint64 implements raft.StableStore.
func (s remedyStable) SetUint64(key []byte, n uint64) error {
	err := s.StableStore.SetUint64(key, n)
	if err == nil || s.remedy == nil {
		return err
	}
	return s.remedy(err)
}
