package books

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// noticeLag is how far apart the customer and the platform may get a notice, without a fault.
const noticeLag = 2 * time.Second

// deletion is the time within which an endpoint was deleted.
type deletion struct {
	id       string
	from, to time.Time
}

// checkNotices: whatever the customer and the platform were told of an endpoint, it was the same.
func (s *shop) checkNotices(ctx context.Context) error {
	return s.await(ctx, Told, func() (string, error) {
		for _, id := range endpointIDs {
			own, all := s.inbox.noticesOf(s.name, s.name, id), s.inbox.noticesOf(platform, s.name, id)
			if !s.agree(own, all) {
				return fmt.Sprintf("of %s the customer was told %v, and the platform %v", id, own, all), nil
			}
		}
		return "", nil
	})
}

// agree compares the notices that two listeners have about the id of an endpoint.
func (s *shop) agree(a, b []notice) bool {
	return slices.EqualFunc(s.dueTo(b, a), s.dueTo(a, b), notice.same)
}

// dueTo returns those of one listener's notices that the other must have too. An endpoint that is
// deleted while it fails gets no further notice, also if only one of them has been told so far.
func (s *shop) dueTo(other, told []notice) (due []notice) {
	for i, n := range told {
		recovers := n.name == recovered || i+1 < len(told) && told[i+1].name == recovered
		if recovers || slices.ContainsFunc(other, n.same) || !s.deletedAround(n) {
			due = append(due, n)
		}
	}
	return due
}

// deletedAround reports whether the endpoint of a notice was deleted as that arrived, or both happened under faults.
func (s *shop) deletedAround(n notice) bool {
	defer s.world.lock()()
	from, to := n.arrived.Add(-noticeLag), n.arrived.Add(noticeLag)
	return slices.ContainsFunc(s.deletions, func(d deletion) bool {
		switch {
		case d.id != n.ProfileID:
			return false
		case d.from.After(to):
			return s.world.disturbed(from, to) && s.world.disturbed(d.from.Add(-noticeLag), d.from)
		case d.to.Before(from):
			return s.world.disturbed(from, to) && s.world.disturbed(d.to, d.to.Add(noticeLag))
		}
		return true
	})
}
