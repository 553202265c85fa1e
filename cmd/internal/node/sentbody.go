package node

import (
	"context"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/event"
)

type tenantBodies struct {
	all api.SentBodies
	tenants
}

// Body implements api.SentBodies.
func (t tenantBodies) Body(ctx context.Context, account string, ref event.AttemptRef) (event.SentBody, error) {
	return t.all.Body(ctx, t.name(account), ref)
}
