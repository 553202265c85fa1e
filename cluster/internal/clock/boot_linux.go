package clock

import (
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// MachineBoot returns the current boot of this machine.
func MachineBoot() Boot {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || uptime() == 0 {
		return Boot{}
	}
	boot := Boot{ID: strings.TrimSpace(string(id)), Uptime: uptime}
	if program, err := os.Stat("/proc/self/exe"); err == nil {
		boot.Installed = program.ModTime()
	}
	return boot
}

func uptime() time.Duration {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // it stays 0 on a system without this clock
	return time.Duration(ts.Nano())
}
