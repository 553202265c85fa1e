// Package datadir checks, backs up, restores and recovers the data directory of a node.
//
// [CheckFiles] verifies the files, [Backups] writes backups with events, [Restore] restores a
// backup, and [Recover] turns the last node of a cluster into the first of a new one. The
// package starts nothing. See DESIGN.md.
package datadir
