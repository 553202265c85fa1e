// Package stats counts events, attempts and deliveries per account and profile: by the
// minute for an hour, by the hour for a day, and by the day for a month.
//
// Every node holds the figures of all nodes, in memory and in a file. No delivery
// depends on them.
package stats
