package outbox

import (
	"fmt"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/outbox/internal/boltrow"
)

// ConfigIndex is the newest config index that any event in the file was matched
// at; 0: there is no event. It flushes and reads all events, so it is for a
// node that is stopped.
func (s *Store) ConfigIndex() (newest uint64, err error) {
	if err := s.Flush(); err != nil {
		return 0, err
	}
	err = s.view(func(tx *bolt.Tx) error {
		return boltrow.Each(tx.Bucket(bucketEvents), func(k, v []byte) error {
			h, err := decodeEventRow(v)
			if err != nil {
				return fmt.Errorf("event %x: %w", k, err)
			}
			newest = max(newest, h.configIndex)
			return nil
		})
	})
	return newest, err
}
