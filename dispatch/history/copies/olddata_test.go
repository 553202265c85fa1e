package copies

import (
	"testing"

	"github.com/hashicorp/go-hclog"
)

// This file reads a state file of release 0.3.

// In the file that release 0.3 wrote, n2 has one segment and knows that n1 has its copy.
func TestSavedState_released(t *testing.T) {
	t.Parallel()
	const id = 10223231845888585312
	c := newCopier(&Options{NodeID: "n2", Logger: hclog.NewNullLogger()}, Source{Log: newFakeLog(), StatePath: "../../../cmd/internal/released/testdata/59fca5ec/n2.holders"}, nil)
	if len(c.self.Segments.of(id)) != 1 || c.peers["n1"] == nil {
		t.Fatalf("the node has %+v and knows of %v", c.self, c.peers)
	}
	if h := c.peers["n1"].holdings; h.LogID != "326ad1d1b4a7c9e0" || h.Segments.bytes() != 605 || len(c.self.missingFrom([]segments{h.Segments})) > 0 {
		t.Errorf("n1 has %+v", h)
	}
}
