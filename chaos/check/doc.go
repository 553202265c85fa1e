// Package check judges the history of a chaos run, with one [Verdict] for each invariant of
// chaos/DESIGN.md. [Run] reads a history and applies the checks that [All] lists. Checks are
// pure functions, so an old history can be judged again by a better checker.
//
// An operation with an unknown outcome may have happened at any time after its call, or never.
// A case that a checker cannot decide counts as unknown: neither a pass nor a violation.
package check
