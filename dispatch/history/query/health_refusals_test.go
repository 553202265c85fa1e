package query

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func TestHealth_rejectionsOfAllNodes(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	n1, there, began := c.peers["n1"], c.peers["n2"].o.Stats, c.now
	there.Rejected(event.Rejection{Account: "acme", Field: "/user", Reason: "is wrong", Events: 1})
	there.Rejected(event.Rejection{Account: "acme", Field: "/event", Reason: "is unknown", Events: 2, Event: "FIRST"})
	c.now = c.now.Add(time.Second)
	n1.o.Stats.Rejected(event.Rejection{Account: "acme", Field: "/event", Reason: "is unknown", Events: 3, Event: "SECOND"})
	for i := range MaxHealth - 1 {
		there.Rejected(event.Rejection{Account: strconv.Itoa(i), Reason: "is wrong", Events: 1})
	}
	n1.fetchNews(t.Context())
	want := []event.Rejection{
		{Account: "acme", Field: "/event", Reason: "is unknown", Events: 5, Since: began, LastAt: c.now, Event: "SECOND"},
		{Account: "acme", Field: "/user", Reason: "is wrong", Events: 1, Since: began, LastAt: began},
	}
	if h, err := n1.Health("acme"); err != nil || !slices.Equal(h.Rejections, want) || h.Truncated {
		t.Errorf("of one account: %+v, %v", h, err)
	}
	if h, err := n1.Health(""); err != nil || len(h.Rejections) != MaxHealth || h.Rejections[0] != want[0] || !h.Truncated {
		t.Errorf("of all: %d, truncated: %v, %v", len(h.Rejections), h.Truncated, err)
	}
}
