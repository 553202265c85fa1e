// Package boltrow writes and reads the rows of the outbox's file. bbolt does not checksum what it stores, so every
// row ends with a checksum over its key and value. Snapshots contain them too.
//
// INV outbox-rows-checksummed: what is read from the file is what was written to it.
package boltrow

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/fsm/datafile"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ChecksumBytes is the size of a checksum.
const ChecksumBytes = 4

// ErrChecksum means that the file was altered after it was written.
var ErrChecksum = errors.New("its checksum does not match; " + datafile.AdviceDamaged)

// AppendChecksum appends the checksum of the row k, v to dst; dst is v when the
// row is to be stored.
func AppendChecksum(dst, k, v []byte) []byte {
	return binary.BigEndian.AppendUint32(dst, crc32.Update(crc32.Checksum(k, castagnoli), castagnoli, v))
}

// Check verifies what is stored under k and returns its value.
func Check(k, stored []byte) ([]byte, error) {
	n := len(stored) - ChecksumBytes
	var sum [ChecksumBytes]byte
	//mutant:outbox-rows-believed
	if n < 0 || string(AppendChecksum(sum[:0], k, stored[:n])) != string(stored[n:]) {
		return nil, fmt.Errorf("row %x: %w", k, ErrChecksum)
	}
	return stored[:n:n], nil
}

// Get reads one row; nil: there is none.
func Get(b *bolt.Bucket, k []byte) ([]byte, error) {
	stored := b.Get(k)
	if stored == nil {
		return nil, nil
	}
	return Check(k, stored)
}

// Each calls f for the rows of a bucket, in key order.
func Each(b *bolt.Bucket, f func(k, v []byte) error) error {
	return b.ForEach(func(k, stored []byte) error {
		v, err := Check(k, stored)
		if err != nil {
			return err
		}
		return f(k, v)
	})
}
