package cmdutil

import (
	"fmt"
	"io"
	"math"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// reader takes nothing until reads is closed, and fails when it has no room.
type logReader struct {
	reads  chan struct{}
	room   int
	writes []string
}

func (r *logReader) Write(b []byte) (int, error) {
	<-r.reads
	n := min(len(b), r.room)
	r.room, r.writes = r.room-n, append(r.writes, string(b[:n]))
	if n < len(b) {
		return n, syscall.ENOSPC
	}
	return n, nil
}

func testQueue(room int) (*logQueue, *logReader) {
	r := &logReader{reads: make(chan struct{}), room: room}
	return newLogQueue(logQueueOptions{Out: r, Notice: func(lines int, since time.Time) []byte {
		return fmt.Appendf(nil, "missed %d in %s\n", lines, time.Since(since))
	}}), r
}

// INV logqueue-never-waits.
func TestLogQueue_stalledReader(t *testing.T) {
	t.Parallel()
	line := strings.Repeat("x", 127) + "\n"
	fit := maxWaiting / len(line)
	for beyond, notice := range []string{"", "missed 1 in 1m0s\n", "missed 2 in 1m0s\n"} {
		synctest.Test(t, func(t *testing.T) {
			q, r := testQueue(math.MaxInt)
			io.WriteString(q, "first\n")
			time.Sleep(time.Minute)
			for range fit + beyond {
				io.WriteString(q, line)
			}
			long := strings.Repeat("y", maxWrite) + "\n"
			q.Keep([]byte(long))
			time.Sleep(time.Minute)
			if q.Dropped() != beyond {
				t.Errorf("%d dropped, want %d", q.Dropped(), beyond)
			}
			close(r.reads)
			<-q.Empty()
			io.WriteString(q, "later\n")
			<-q.Empty()
			if got := strings.Join(r.writes, ""); got != "first\n"+notice+strings.Repeat(line, fit)+long+"later\n" {
				t.Errorf("%d beyond the limit: %d bytes, %.60q", beyond, len(got), got)
			}
			for _, w := range r.writes {
				if len(w) > maxWrite && w != long || !strings.HasSuffix(w, "\n") {
					t.Fatalf("a write of %d bytes may be mixed with others", len(w))
				}
			}
		})
	}
}

func TestLogQueue_failedWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		q, r := testQueue(len("one\ntw"))
		close(r.reads)
		for _, lines := range []string{"one\ntwo\n", "three\n"} {
			io.WriteString(q, lines)
			time.Sleep(time.Second)
		}
		<-q.Empty()
		r.room = math.MaxInt
		io.WriteString(q, "four\n")
		<-q.Empty()
		if got := strings.Join(r.writes, ""); got != "one\ntw\nmissed 2 in 2s\nfour\n" || q.Dropped() != 2 {
			t.Errorf("%q, %d dropped", got, q.Dropped())
		}
	})
}
