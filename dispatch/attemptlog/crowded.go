package attemptlog

// Crowded reports whether half of the buffer is in use. Who can choose when to record waits then.
func (l *Log) Crowded() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return 2*len(l.pending) >= MaxBuffered || 2*l.waiting >= MaxBufferedBytes
}
