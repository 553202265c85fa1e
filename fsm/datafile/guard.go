// Package datafile provides file helpers for the stores in the data directory. [Write] and
// [Replace] replace a file atomically, [SyncDir] syncs a directory, [Guard] turns a crash on a
// damaged file into an error, and [CheckPrivate] checks the permissions of a secret file. See
// DESIGN.md.
package datafile

import "runtime/debug"

// Guard calls read, which reads files, and turns a panic over what they hold, or a
// fault in memory that maps them, into the error that damaged makes of it.
// A panic on another goroutine is not caught.
func Guard(read func() error, damaged func(reason any) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if reason := recover(); reason != nil {
			err = damaged(reason)
		}
	}()
	return read()
}
