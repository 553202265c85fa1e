package publish

// Release 0.1 remembered an event id with the digest of the payload as it was spelled.

import (
	"context"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// sameAsFirst reports whether such a digest is that of e in another spelling, by reading the earlier event.
func (p *Publisher) sameAsFirst(ctx context.Context, e *event.Event, digest [16]byte) (bool, error) {
	first, err := p.opts.First(ctx, e.Account, e.ID)
	switch {
	case ctx.Err() != nil:
		return false, unavailable("the request ended before its events were compared with earlier ones").WithCause(ctx.Err())
	case model.CodeOf(err) == model.CodeNotFound:
		return false, nil
	case err != nil:
		return false, unavailable("the earlier event with the same id could not be read").WithCause(err)
	}
	was := event.Digest(&first.Event)
	return [16]byte(was[:16]) == digest && event.Identity(&first.Event) == event.Identity(e), nil
}
