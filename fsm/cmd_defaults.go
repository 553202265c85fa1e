package fsm

import (
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// kDefaults is in bCluster, from feature level three on, while the platform has defaults.
var kDefaults = []byte("defaults")

func readDefaults(tx *bbolt.Tx) model.ProfileDefaults {
	d, _ := rowAt[model.ProfileDefaults](tx, bCluster, kDefaults)
	return d
}

// Defaults returns the platform's defaults for new profiles.
func (s *Store) Defaults() (model.ProfileDefaults, error) { return read(s, readDefaults) }
