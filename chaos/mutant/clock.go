package mutant

// ClockVariable is the environment variable that sets the wall clock of a
// binary with SetClock off by that many seconds. It may also be the absolute path of
// a file with that number, which is read again ten times a second.
const ClockVariable = "WALL_CLOCK_OFF"

// SetClock has the wall clock of a process be off by what its environment says,
// as that of a machine whose clock was set wrong. Its timers and monotonic clock
// are right. A static binary asks the kernel for the time, so it cannot be told
// another one from outside.
func SetClock() []Edit {
	return []Edit{
		{
			File: GoRoot + "src/time/time.go",
			Old:  "	mono -= startNano\n	sec += unixToInternal - minWall\n",
			New:  "	sec += wallOff()\n	mono -= startNano\n	sec += unixToInternal - minWall\n",
		},
		{File: GoRoot + "src/time/off.go", New: `package time

import (
	"sync/atomic"
	"syscall"
)

var off atomic.Int64

func wallOff() int64 { return off.Load() }

func init() {
	off.Store(readOff())
	go func() {
		for {
			Sleep(100 * Millisecond)
			off.Store(readOff())
		}
	}()
}

func readOff() (off int64) {
	text, _ := syscall.Getenv("` + ClockVariable + `")
	if len(text) > 0 && text[0] == '/' {
		b, _ := readFile(text)
		text = string(b)
	}
	negative := len(text) > 0 && text[0] == '-'
	for i := range len(text) {
		if c := text[i]; c >= '0' && c <= '9' {
			off = off*10 + int64(c-'0')
		}
	}
	if negative {
		off = -off
	}
	return off
}
`},
	}
}
