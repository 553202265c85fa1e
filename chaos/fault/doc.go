// Package fault injects faults into a cluster of real processes. Each kind of fault is a
// [Nemesis], [Plan] derives a [Schedule] of them from a seed, and [Play] runs it.
//
// A Nemesis can start its fault and undo it. The nodes that it takes down decide which faults
// may overlap with it and what the checkers expect meanwhile: losing a minority must not stop
// the cluster.
//
// N13, a jumping wall clock, is not a Nemesis, because Linux cannot set one process's wall
// clock from outside. It is built into the binary (mutant.WallClock) and lasts a whole run; the
// chaos command calls it wall-clock. The node's simulation moves clocks too.
package fault
