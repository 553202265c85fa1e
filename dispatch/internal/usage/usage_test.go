package usage

import "testing"

func TestSenders_limit(t *testing.T) {
	t.Parallel()
	var written, s Senders
	for id := range uint64(maxSenders) {
		written.Advance(id, 1)
	}
	if err := s.Read(written.Append(nil)); err != nil || s.Advance(0, 1) || !s.Advance(0, 2) {
		t.Fatalf("the first of %d senders is not remembered: %v", maxSenders, err)
	}
	s.Advance(maxSenders, 1)
	if len(s) != maxSenders || s.Advance(0, 2) || !s.Advance(1, 1) {
		t.Error("one more does not displace the one that has been silent longest")
	}
}

func TestCounts_signed(t *testing.T) {
	t.Parallel()
	want := Counts{-1, 0, 1, 1 << 62, -1 << 63}
	if got, err := Decode(want.Append(nil)); err != nil || got != want {
		t.Errorf("%v, %v", got, err)
	}
}
