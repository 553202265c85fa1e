package cmdutil

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// maxWaiting is how many bytes may wait before lines are dropped. As many again may be on
	// their way to the reader.
	maxWaiting = 1 << 20
	// maxWrite bounds a write of several lines. Up to this size (PIPE_BUF), Linux does not mix
	// it with what others write to the same pipe.
	maxWrite = 4096
)

// logQueueOptions configures a logQueue. Both fields are required.
type logQueueOptions struct {
	Out io.Writer
	// Notice returns the line that tells the reader how many lines it has missed, and since when.
	Notice func(lines int, since time.Time) []byte
}

// logQueue is an io.Writer for whole lines that never blocks. It stands between a node and the reader of
// its log, so that a reader that stalls or is gone costs log lines and nothing else. It has a goroutine
// only while it holds lines.
type logQueue struct {
	o           logQueueOptions
	partialLine bool // a failed write has left half a line; only drain uses it

	mu       sync.Mutex
	waiting  []byte
	draining bool
	empty    chan struct{} // closed unless draining
	dropped  int
	reported int       // dropped lines that a notice has reported to the reader
	since    time.Time // no unreported line was dropped before this time
}

// newLogQueue returns an empty logQueue.
func newLogQueue(o logQueueOptions) *logQueue {
	q := &logQueue{o: o, empty: make(chan struct{})}
	close(q.empty)
	return q
}

// Write queues lines, or drops and counts them. It never fails.
//
// INV logqueue-never-waits: whoever logs does not wait for the reader.
func (q *logQueue) Write(lines []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) >= maxWaiting {
		q.drop(lines)
	} else {
		q.add(lines)
	}
	return len(lines), nil
}

// Keep queues a line even if the queue is full.
func (q *logQueue) Keep(line []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.add(line)
}

// Dropped returns how many lines found the queue full, or could not be written.
func (q *logQueue) Dropped() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// Empty returns a channel that is closed when nothing is left to write.
func (q *logQueue) Empty() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.empty
}

// add queues lines and starts the goroutine that writes them, unless it is running. The caller holds mu.
func (q *logQueue) add(lines []byte) {
	q.waiting = append(q.waiting, lines...)
	if !q.draining {
		q.draining, q.empty = true, make(chan struct{})
		go q.drain()
	}
}

// drop counts lines as dropped. The caller holds mu.
func (q *logQueue) drop(lines []byte) {
	if q.dropped == q.reported {
		q.since = time.Now()
	}
	q.dropped += bytes.Count(lines, []byte("\n"))
}

func (q *logQueue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.waiting) > 0 {
		lines, missed, since := q.waiting, q.dropped-q.reported, q.since
		q.waiting = nil
		q.mu.Unlock()
		// The notice comes first, so that a fatal error stays the last line.
		reported := missed > 0 && len(q.write(q.o.Notice(missed, since))) == 0
		rest := q.write(lines)
		q.mu.Lock()
		if reported {
			q.reported += missed
		}
		q.drop(rest)
	}
	q.draining = false
	close(q.empty)
}

// write writes lines to Out, and returns the part that it could not write.
func (q *logQueue) write(lines []byte) (rest []byte) {
	if q.partialLine {
		if _, err := io.WriteString(q.o.Out, "\n"); err != nil {
			return lines
		}
		q.partialLine = false
	}
	for len(lines) > 0 {
		size := 0
		for line := range bytes.Lines(lines) {
			if size > 0 && size+len(line) > maxWrite {
				break
			}
			size += len(line)
		}
		if n, err := q.o.Out.Write(lines[:size]); err != nil {
			q.partialLine = n > 0 && lines[n-1] != '\n'
			return lines[n:]
		}
		lines = lines[size:]
	}
	return nil
}
