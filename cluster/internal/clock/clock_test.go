package clock

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

const month = 30 * 24 * time.Hour

// machine runs a node in virtual time.
type machine struct {
	t                 *testing.T
	path, id          string
	booted, installed time.Time
	off               time.Duration // of its wall clock
	sign              int           // -1 mirrors the story
	clock             *Clock
	file              File
}

func (m *machine) restart() {
	m.clock = &Clock{Wall: func() time.Time { return time.Now().Add(m.off) }}
	m.file = m.clock.Resume(m.path, Boot{ID: m.id, Installed: m.installed, Uptime: func() time.Duration { return time.Since(m.booted) }})
}

func (m *machine) reboot() {
	m.id, m.booted = m.id+"+", time.Now()
	m.restart()
}

// set puts the wall clock off, and checks by how much the node's time is off then.
func (m *machine) set(off, want time.Duration) {
	m.t.Helper()
	if m.sign < 0 {
		off, want = -off, -want
	}
	m.off = off
	if got := time.Until(m.clock.Now()); got != want {
		m.t.Errorf("with a clock that is off by %s, the time is off by %s, want %s", off, got, want)
	}
	if err := m.file.Save(); err != nil {
		m.t.Fatal(err)
	}
}

// INV clock-jump-held.
func TestClock_jumps(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(m *machine){
		"small steps count": func(m *machine) {
			m.set(MaxSkew+1, 0)
			m.set(MaxSkew, MaxSkew)
		},
		"a lasting jump counts, and its end at once": func(m *machine) {
			for size, hold := range map[time.Duration]time.Duration{month: MaxHold, 5 * time.Minute: 5 * time.Minute} {
				m.set(size, 0)
				time.Sleep(hold - 1)
				m.restart()
				m.set(size, 0)
				time.Sleep(time.Nanosecond)
				m.set(size, size)
				m.restart()
				m.set(0, 0)
				m.set(size, 0)
				m.set(0, 0)
			}
		},
		"jumps do not add up": func(m *machine) {
			for _, off := range []time.Duration{month, 0, month, 2 * month, -month} {
				m.set(off, 0)
				time.Sleep(MaxHold - 1)
				m.set(off, 0)
			}
		},
		"while the node is stopped": func(m *machine) {
			time.Sleep(month)
			m.restart()
			m.set(month, 0)
		},
		"NTP after a reboot": func(m *machine) {
			m.reboot()
			m.set(month, month)
			time.Sleep(bootGrace)
			m.set(0, 0)
			time.Sleep(time.Nanosecond)
			m.set(month, 0)
		},
		"the others confirm it": func(m *machine) {
			m.clock.Set(time.Now().Add(time.Duration(m.sign)*month), time.Now())
			m.set(month, month)
			if _, jump := m.clock.Own(); jump != 0 {
				m.t.Errorf("a correction of %s is ignored", jump)
			}
		},
		"sleep is no jump": func(m *machine) {
			m.clock.Update(nil)
			m.sign, m.booted = 1, m.booted.Add(-month)
			m.set(month, month)
		},
		"a system without an uptime": func(m *machine) {
			m.id = ""
			m.restart()
			m.set(0, 0)
			m.set(month, month)
		},
		"a first start before the program's date": func(m *machine) {
			os.Remove(m.path)
			m.sign, m.installed = 1, time.Now()
			m.restart()
			m.set(-month, -month)
			m.set(0, 0)
			m.set(month, 0)
		},
		"a first start ahead": func(m *machine) {
			os.Remove(m.path)
			m.sign, m.installed = 1, time.Now()
			m.restart()
			m.set(month, month)
			m.set(0, 0)
		},
		"back after a first start, as far as the program's date": func(m *machine) {
			m.sign, m.installed = 1, time.Now().Add(MaxSkew-month)
			m.restart()
			m.set(-month-1, 0)
			m.set(-month, -month)
			m.set(0, 0)
			time.Sleep(bootGrace)
			m.set(-month, -month)
			m.set(0, 0)
			time.Sleep(time.Nanosecond)
			m.set(-month, 0)
		},
		"a deleted or damaged file": func(m *machine) {
			m.set(month, 0)
			os.Remove(m.path)
			m.restart()
			m.set(month, month)
			os.Truncate(m.path, 20)
			m.restart()
			m.set(0, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, sign := range []int{1, -1} {
				synctest.Test(t, func(t *testing.T) {
					m := &machine{t: t, sign: sign, path: filepath.Join(t.TempDir(), "clock")}
					m.reboot()
					m.set(0, 0)
					story(m)
				})
			}
		})
	}
}

// A shifted monotonic reading would make every wait that spans a jump as long as the jump.
func TestClock_correctedHasNoMonotonicReading(t *testing.T) {
	t.Parallel()
	c := &Clock{Wall: time.Now}
	c.Set(time.Now().Add(month), time.Now())
	if now := c.Now(); now.String() != now.Round(0).String() {
		t.Errorf("the agreed time is %s", now)
	}
}

func TestMachineBoot(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	if b := MachineBoot(); b.ID == "" || b.ID != MachineBoot().ID || b.Uptime() <= 0 {
		t.Errorf("the boot is %q", b.ID)
	}
}
