package outbox

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/fsm/datafile"
)

// bbolt does not checksum what it stores, so every row ends with a checksum
// over its key and value. Snapshots contain them too.
//
// INV outbox-rows-checksummed: what is read from the file is what was written
// to it.

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const checksumBytes = 4

// errRow means that the file was altered after it was written.
var errRow = errors.New("its checksum does not match; " + datafile.AdviceDamaged)

// appendChecksum appends the checksum of the row k, v to dst; dst is v when the
// row is to be stored.
func appendChecksum(dst, k, v []byte) []byte {
	return binary.BigEndian.AppendUint32(dst, crc32.Update(crc32.Checksum(k, castagnoli), castagnoli, v))
}

// checkedRow verifies what is stored under k and returns its value.
func checkedRow(k, stored []byte) ([]byte, error) {
	n := len(stored) - checksumBytes
	var sum [checksumBytes]byte
	//mutant:outbox-rows-believed
	if n < 0 || string(appendChecksum(sum[:0], k, stored[:n])) != string(stored[n:]) {
		return nil, fmt.Errorf("row %x: %w", k, errRow)
	}
	return stored[:n:n], nil
}

// getRow reads one row; nil: there is none.
func getRow(b *bolt.Bucket, k []byte) ([]byte, error) {
	stored := b.Get(k)
	if stored == nil {
		return nil, nil
	}
	return checkedRow(k, stored)
}

// eachRow calls f for the rows of a bucket, in key order.
func eachRow(b *bolt.Bucket, f func(k, v []byte) error) error {
	return b.ForEach(func(k, stored []byte) error {
		v, err := checkedRow(k, stored)
		if err != nil {
			return err
		}
		return f(k, v)
	})
}
