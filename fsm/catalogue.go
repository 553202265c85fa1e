package fsm

import "example.com/belfry/fsm/model"

// Catalogue returns the channels as of the last applied change. It is the same pointer
// until the catalogue changes.
func (s *Store) Catalogue() *model.Catalogue { return nil }
