package raftstore

import (
	"errors"
	"fmt"
	"hash/crc32"

	"example.com/belfry/fsm/datafile"
)

// ErrDamaged is wrapped by every error over files of a node that do not hold
// what was written to them: they were altered, truncated or are older than the
// rest. Nothing was taken from them. Its text says what the operator does.
var ErrDamaged = errors.New("if it is damaged, " + datafile.AdviceDamaged)

// errChecksum says why something is damaged.
var errChecksum = errors.New("it does not match its checksum")

// Damaged returns the error for a damaged file or directory at path, which wraps ErrDamaged. An error
// that has ErrDamaged already stays as it is. A lack of memory, descriptors, space or permission is
// not marked as damage.
func Damaged(path string, why error) error {
	if errors.Is(why, ErrDamaged) {
		return why
	}
	if datafile.Lacking(why) != nil {
		return fmt.Errorf("%s: %w", path, why)
	}
	return fmt.Errorf("%s: %w; %w", path, why, ErrDamaged)
}

// guarded calls read, which reads files under path, and turns a panic over what
// they hold into an error.
func guarded(path string, read func() error) error {
	return datafile.Guard(read, func(reason any) error { return Damaged(path, fmt.Errorf("its content is invalid: %v", reason)) })
}

// castagnoli finds every error of one bit, and of any number of bits within 32.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)
