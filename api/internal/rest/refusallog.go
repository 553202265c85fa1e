package rest

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/job"
)

// The pace of a node's lines about refused requests. journald discards what a service writes beyond
// 10,000 lines in 30 s, audit records included.
const (
	// RefusalWindow is the period of the two limits.
	RefusalWindow = 30 * time.Second
	// MaxRefusalLines is for the access log's lines of requests with a status of 400 or above.
	MaxRefusalLines = 50
	// MaxRefusalWarnings is for the lines that say why. They have a limit of their own, so that a
	// flood of requests does not hide a failed sign-in.
	MaxRefusalWarnings = 200
	// LeftOutInterval is how often the lines beyond the limits are counted in the log.
	LeftOutInterval = 5 * time.Second
)

// RefusalLog is the log for lines that callers can cause without limit. Beyond the pace they
// get the level debug.
//
// INV api-refusals-paced: refused requests cause a bounded number of lines above debug, and the
// others are counted.
type RefusalLog struct {
	log hclog.Logger
	now func() time.Time

	mu              sync.Mutex
	since           time.Time // the start of the window
	lines, warnings int       // in the window
	leftOut         int       // since the last report
}

// Info writes a line of the access log.
func (l *RefusalLog) Info(msg string, fields ...any) {
	l.log.Log(l.level(hclog.Info, &l.lines, MaxRefusalLines), msg, fields...)
}

// Warn writes why requests are refused.
func (l *RefusalLog) Warn(msg string, fields ...any) {
	l.log.Log(l.level(hclog.Warn, &l.warnings, MaxRefusalWarnings), msg, fields...)
}

// Error writes why a request failed. It shares the limit of Warn.
func (l *RefusalLog) Error(msg string, fields ...any) {
	l.log.Log(l.level(hclog.Error, &l.warnings, MaxRefusalWarnings), msg, fields...)
}

// level counts a line in used, and returns usual unless it is beyond the limit.
func (l *RefusalLog) level(usual hclog.Level, used *int, limit int) hclog.Level {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := l.now(); now.Sub(l.since).Abs() >= RefusalWindow {
		l.since, l.lines, l.warnings = now, 0, 0
	}
	if *used == limit {
		l.leftOut++
		return hclog.Debug
	}
	*used++
	return usual
}

// Run logs how many lines were left out, every LeftOutInterval and when ctx ends.
func (l *RefusalLog) Run(ctx context.Context) error {
	defer l.report()
	for job.Sleep(ctx, LeftOutInterval) {
		l.report()
	}
	return ctx.Err()
}

func (l *RefusalLog) report() {
	l.mu.Lock()
	n := l.leftOut
	l.leftOut = 0
	l.mu.Unlock()
	if n > 0 {
		l.log.Warn("lines about refused requests were left out; the level debug has them all", "left_out", n)
	}
}
