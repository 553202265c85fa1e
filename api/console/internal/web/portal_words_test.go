package web

import "testing"

func TestServiceWords_keepIDs(t *testing.T) {
	t.Parallel()
	const ids = "profile belfry-1 of belfry_shop at belfry.example.com, channel BELFRY_SHOP or BELFRY-2"
	if got, want := serviceWords.Replace(ids+": is set by belfry: no"), ids+": is set by the service: no"; got != want {
		t.Errorf("got %q", got)
	}
}
