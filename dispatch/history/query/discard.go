package query

import (
	"context"
	"time"

	"example.com/belfry/dispatch/outbox"
)

// discardFor is how long one call of Discard starts further commands.
const discardFor = 2 * time.Second

// Discard removes the dead letters of a profile, of an origin of events' own URLs, or else all of an account, which
// is given by its id. Unless before is zero, later ones stay. more reports whether some may be left.
func (s *Service) Discard(ctx context.Context, accountID, profileID, origin string, before time.Time) (n int, more bool, _ error) {
	a, err := s.o.Account(accountID)
	if err != nil {
		return 0, false, err
	}
	var destination string
	if profileID != "" || origin != "" {
		destination = outbox.Target{ProfileID: profileID, URL: origin}.Destination()
	}
	for began := time.Now(); ; {
		removed, more, err := s.o.Outbox.Discard(ctx, a.EventName(), destination, before, s.o.Now())
		n += removed
		if err != nil || !more || time.Since(began) >= discardFor {
			return n, more, err
		}
	}
}
