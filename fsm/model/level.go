package model

import "time"

// FeatureLevel is the highest feature level that this build can apply, in both
// raft groups. A node stops at a command, a member of one or a snapshot that it
// does not know, so nothing new is used before the cluster was raised to its
// level, which its leaders do when every member runs a build that has it.
//
// What each level allows is listed in docs/reference/formats.md. A level is never taken
// back: raise the number, and keep what it was.
const FeatureLevel = 6

// MinLevel is the feature level of the previous release, the oldest that runs beside this build.
// Below it a node only applies its log, so only Apply and what reads old data know lower levels.
const MinLevel = LevelFive

// NeedsUpgrade is the error text for a request that requires a higher feature level than the cluster
// has.
const NeedsUpgrade = "needs all servers to run this version: the operator has to upgrade the others first"

// LevelTwo allows the commands and fields that release 0.1 (build c3ac03b) cannot apply. A cluster
// that was never raised is at 0, and level 1 allows nothing.
const LevelTwo uint64 = 2

// LevelThree allows the commands and fields that release 0.2 (build 033c351) cannot apply, or would
// apply differently.
const LevelThree uint64 = 3

// LevelFour allows the commands and fields that release 0.3 (build 59fca5ec) cannot apply, or would
// apply differently.
const LevelFour uint64 = 4

// LevelFive allows the commands and fields that release 0.4 (build e97434b5) cannot apply, or would
// apply differently.
const LevelFive uint64 = 5

// LevelSix allows the commands and fields that release 0.5 (build 2dd4715c) cannot apply, or would
// apply differently.
const LevelSix uint64 = 6

// MaxClockLead is how far a stored time can be ahead of the cluster's time, unless the cluster's time
// has gone back: two clocks may each be a minute off. The rules of LevelFive depend on it, so it
// cannot change.
const MaxClockLead = 2 * time.Minute
