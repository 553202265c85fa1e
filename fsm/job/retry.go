package job

import (
	"context"
	"time"
)

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Retry calls f until it succeeds, with a pause between the calls. When ctx ends,
// it returns the last error of f.
func Retry(ctx context.Context, pause time.Duration, f func(context.Context) error) error {
	for {
		if err := f(ctx); err == nil || !Sleep(ctx, pause) {
			return err
		}
	}
}
