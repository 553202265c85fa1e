package model

import "testing"

func TestSameResource(t *testing.T) {
	t.Parallel()
	for bare, want := range map[string]bool{
		"123456": false, "1234567": true, "123456789012345": true, "1234567890123456": false,
		"": false, "ShopSender": false, "+441632960100": false, "44 1632960100": false, "441632960100x": false,
	} {
		plus := "+" + bare
		if SameResource(bare, plus) != want || SameResource(plus, bare) != want || (ResourceKey(plus) == ResourceKey(bare)) != want {
			t.Errorf("%q and %q: want the same resource: %t", bare, plus, want)
		}
		if !SameResource(plus, plus) || SameResource("1"+bare, bare) {
			t.Errorf("%q differs from itself, or a digit counts as a plus", plus)
		}
	}
}
