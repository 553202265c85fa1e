package clock

import (
	"encoding/json"
	"os"
	"time"

	"example.com/belfry/fsm/datafile"
)

// Boot describes the current boot of a machine. It is zero on systems that do not provide this
// information.
type Boot struct {
	ID string
	// Uptime includes the time that the machine has slept, unlike the monotonic clock.
	Uptime func() time.Duration
	// Installed is the modification time of the program's file. A clock that shows an earlier time is
	// wrong.
	Installed time.Time
}

// record is the content of a File.
type record struct {
	jumpFilter
	Boot   string        `json:"boot"`
	Uptime time.Duration `json:"uptime"`
}

// File saves the state with which a Clock detects jumps, so that it notices a jump across restarts of
// the process, though not of the machine. The zero File saves nothing.
type File struct {
	clock *Clock
	path  string
	saved record
}

// Resume loads the state of c, which must not be in use yet, from the file at path. If the file is
// missing or damaged, the current wall clock is taken as correct.
func (c *Clock) Resume(path string, boot Boot) File {
	if boot.ID == "" {
		c.followsJumps = true // a jump cannot be told from sleep
		return File{}
	}
	c.uptime, c.booted = boot.Uptime, time.Now().Add(-boot.Uptime())
	var r record
	if b, err := os.ReadFile(path); err == nil && json.Unmarshal(b, &r) == nil { //nolint:gosec // a file of the data directory
		if r.Boot == boot.ID && r.Uptime <= boot.Uptime() { // a container may have an uptime of its own
			c.jumps = r.jumpFilter
		} else {
			c.jumps.Rebooted = true
		}
	}
	c.jumps.earliest = boot.Installed
	return File{clock: c, path: path, saved: record{Boot: boot.ID}}
}

// Save writes the file on the first call, and later only if the wall clock was set since the last
// write.
func (f *File) Save() error {
	c := f.clock
	if c == nil {
		return nil
	}
	c.read()
	c.mu.Lock()
	s := c.jumps
	c.mu.Unlock()
	if s.Base.Sub(f.saved.Base).Abs() < time.Second && s.Ignored.Equal(f.saved.Ignored) {
		return nil
	}
	f.saved.jumpFilter, f.saved.Uptime = s, c.uptime()
	b, err := json.Marshal(f.saved)
	if err != nil {
		return err
	}
	return datafile.Write(f.path, b)
}
