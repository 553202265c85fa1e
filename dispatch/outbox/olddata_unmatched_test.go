package outbox

import "testing"

func TestSenders_limit(t *testing.T) {
	t.Parallel()
	var written, s tallySenders
	for id := range uint64(maxTallySenders) {
		written.Advance(id, 1)
	}
	if err := s.Read(written.Append(nil)); err != nil || s.Advance(0, 1) || !s.Advance(0, 2) {
		t.Fatalf("the first of %d senders is not remembered: %v", maxTallySenders, err)
	}
	s.Advance(maxTallySenders, 1)
	if len(s) != maxTallySenders || s.Advance(0, 2) || !s.Advance(1, 1) {
		t.Error("one more does not displace the one that has been silent longest")
	}
}

func TestCounts_signed(t *testing.T) {
	t.Parallel()
	want := usageCounts{-1, 0, 1, 1 << 62, -1 << 63}
	if got, err := decodeUsage(want.Append(nil)); err != nil || got != want {
		t.Errorf("%v, %v", got, err)
	}
}
