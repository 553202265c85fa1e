package flow

import (
	"testing"
	"time"
)

func TestSilence(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for _, tt := range []struct {
		took []time.Duration
		long time.Duration
	}{
		{nil, MinSilence},
		{[]time.Duration{time.Millisecond}, MinSilence},
		{[]time.Duration{2 * time.Second}, SilenceFactor * 2 * time.Second},
		{[]time.Duration{time.Second, 9 * time.Second}, SilenceFactor * 3 * time.Second},
	} {
		var s Silence
		for _, took := range tt.took {
			s.End(now.Add(-time.Hour), took)
		}
		s.Begin(now)
		if s.Long(now.Add(tt.long-1)) || !s.Long(now.Add(tt.long)) {
			t.Errorf("after responses in %v, a silence is not long from %s on", tt.took, tt.long)
		}
		s.End(now.Add(tt.long), 0)
		if s.Long(now.Add(tt.long)) {
			t.Error("a response has not ended it")
		}
	}
}
