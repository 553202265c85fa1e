// Package released keeps what released builds had, in testdata, and tests that
// this build has all of it: flags, settings, routes, members and, up to release 0.4,
// exported Go names. Nothing may be missing or narrower.
//
// The folder of a release is named after its commit and never changes, except
// that names.txt is written again from that commit when the test learns more. Data
// directories and backups that it wrote are in there too, for the tests of
// cmd/internal/node.
package released
