// Package stats counts events, attempts and deliveries per account and profile: by the
// minute for an hour, by the hour for a day, and by the day for a month.
//
// Each node's [Recorder] holds the counts of all nodes in memory, and a [File] keeps them
// across restarts. No delivery depends on them. See DESIGN.md.
package stats
