package nodetest

import (
	"time"

	"golang.org/x/sys/unix"
)

// CPUTime returns the processor time that this process has used. Other load on the
// machine changes it less than it changes the elapsed time.
func CPUTime() time.Duration {
	var r unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &r); err != nil {
		panic(err)
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
