// Package chaos holds the process-level failover tests. They kill and restart real belfry
// processes on loopback under load, and check that every acknowledged event arrived. They have
// the build tag chaos and run with "make figures"; without the tag the package is empty.
//
// The receiver and the record of acknowledgements live in the test process, which is never
// killed. The subpackages form the suite that "make chaos" runs; see DESIGN.md.
package chaos
