package outbox

import "testing"

func TestUint24(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{-1: 0, 0: 0, 1: 1, 70_000: 70_000, maxUint24: maxUint24, maxUint24 + 1: maxUint24} {
		if got := toUint24(n).int(); got != want {
			t.Errorf("%d is kept as %d, want %d", n, got, want)
		}
	}
}
