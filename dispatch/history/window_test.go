package history

import (
	"testing"
	"time"
)

// TestLog_Window: it is told when attempts go before their age because the limit is
// reached, until all that went would be too old anyway.
func TestLog_Window(t *testing.T) {
	t.Parallel()
	clock := time.Date(2026, 11, 24, 9, 0, 0, 0, time.UTC)
	l := open(t, Options{MaxBytes: 1 << 20, MaxAge: 24 * time.Hour, Now: func() time.Time { return clock }})
	for i := range 8 {
		fill(t, l, 50*i, 50)
		clock = clock.Add(time.Hour)
	}
	if promised, now := l.Window(); promised != 24*time.Hour || now != promised {
		t.Errorf("with room for all: %s of %s", now, promised)
	}
	for i := range 8 {
		fill(t, l, 1000+100*i, 100)
		clock = clock.Add(time.Hour)
	}
	if _, now := l.Window(); now < time.Hour || now > 15*time.Hour {
		t.Errorf("over the limit attempts are kept for %s", now)
	}
	clock = clock.Add(24 * time.Hour)
	if promised, now := l.Window(); now != promised {
		t.Errorf("a day later they are kept for %s", now)
	}
}
