// Package released tests that this build keeps what the last release promised: its flags, its API
// document and the names of its Go client. Its testdata also has the data directories and backups
// that each release wrote, for the tests of cmd/internal/node.
//
// See DESIGN.md.
package released
