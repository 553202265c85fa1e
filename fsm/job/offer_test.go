package job_test

import (
	"testing"

	"example.com/belfry/fsm/job"
)

func TestOffer(t *testing.T) {
	t.Parallel()
	ch := make(chan string, 1)
	job.Offer(ch, "first")
	job.Offer(ch, "second")
	if got := <-ch; got != "first" || len(ch) != 0 {
		t.Errorf("got %q and %d more, want only the first", got, len(ch))
	}
}
