// Package index matches events against subscriptions in memory.
//
// An [Index] observes the config store and keeps an immutable [Table] behind an atomic
// pointer, so [Table.Match] never locks or waits. A restart rebuilds it. See DESIGN.md.
package index
