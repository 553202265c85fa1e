package diskguard

import (
	"bytes"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/client"
)

// TestRetention: that things go too early is told once, when it gets much worse, and
// when it is over.
func TestRetention(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	r, warned := Retention{Logger: hclog.New(&hclog.LoggerOptions{Output: &log})}, map[string]float64{}
	for _, step := range []struct {
		now  float64
		want string
	}{{86_400, ""}, {7200, "now=2h0m0s"}, {5000, ""}, {3000, "now=50m0s"}, {80_000, ""}, {86_400, "again"}, {86_400, ""}, {60, "--event-id-bytes"}} {
		log.Reset()
		r.warn([]client.KeptHealth{
			{What: keptEventIDs, PromisedSeconds: 86_400, Seconds: step.now},
			{What: keptAttempts, PromisedSeconds: 60, Seconds: 60},
		}, warned)
		if got := log.String(); !strings.Contains(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("at %v s: %q, want %q", step.now, got, step.want)
		}
	}
}
