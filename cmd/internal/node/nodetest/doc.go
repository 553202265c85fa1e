// Package nodetest runs whole nodes for tests, in the test's process, on real sockets and real
// disks, and calls their API.
package nodetest
