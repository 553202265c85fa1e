// Package idfile stores the event ids that the outbox remembers for deduplication, in
// immutable files sorted by key. A [Writer] creates a file, and [File.Find] looks a key up.
// A small index in memory rules out most absent keys and locates the record of the others.
package idfile
