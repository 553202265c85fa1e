package clock

import (
	"encoding/json"
	"os"
	"time"

	"example.com/belfry/fsm/datafile"
)

// Boot is the current boot of a machine. It is zero where the system does not tell.
type Boot struct {
	ID string
	// Uptime includes the time that the machine has slept, unlike the monotonic clock.
	Uptime func() time.Duration
	// Installed is the date of the program's file, which no right clock is before.
	Installed time.Time
}

// record is the content of a File.
type record struct {
	steady
	Boot   string        `json:"boot"`
	Uptime time.Duration `json:"uptime"`
}

// File lets a Clock notice a jump across restarts of the process, though not of the machine.
// The zero File saves nothing.
type File struct {
	clock *Clock
	path  string
	saved record
}

// Resume has c, which is not in use yet, go on from the file at path. If that is missing or
// damaged, the wall clock counts as it is.
func (c *Clock) Resume(path string, boot Boot) File {
	if boot.ID == "" {
		c.trusts = true // a jump cannot be told from sleep
		return File{}
	}
	c.uptime, c.booted = boot.Uptime, time.Now().Add(-boot.Uptime())
	var r record
	if b, err := os.ReadFile(path); err == nil && json.Unmarshal(b, &r) == nil { //nolint:gosec // a file of the data directory
		if r.Boot == boot.ID && r.Uptime <= boot.Uptime() { // a container may have an uptime of its own
			c.steady = r.steady
		} else {
			c.steady.Rebooted = true
		}
	}
	c.steady.earliest = boot.Installed
	return File{clock: c, path: path, saved: record{Boot: boot.ID}}
}

// Save writes the file at its first call, and then if the wall clock was set since the last.
func (f *File) Save() error {
	c := f.clock
	if c == nil {
		return nil
	}
	c.read()
	c.mu.Lock()
	s := c.steady
	c.mu.Unlock()
	if s.Base.Sub(f.saved.Base).Abs() < time.Second && s.Ignored.Equal(f.saved.Ignored) {
		return nil
	}
	f.saved.steady, f.saved.Uptime = s, c.uptime()
	b, err := json.Marshal(f.saved)
	if err != nil {
		return err
	}
	return datafile.Write(f.path, b)
}
