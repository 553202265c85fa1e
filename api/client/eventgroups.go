package client

import "context"

const eventGroupsPath = "/cluster/1/event-groups"

// EventGroups lists the event groups with their leaders and backlogs.
func (c *Client) EventGroups(ctx context.Context) (EventGroups, error) {
	return get[EventGroups](ctx, c, eventGroupsPath, nil)
}

// SetEventGroups raises the number of event groups, which cannot be undone. It returns
// before the new ones are in use.
func (c *Client) SetEventGroups(ctx context.Context, count int) (EventGroups, error) {
	return put[EventGroups](ctx, c, eventGroupsPath, map[string]int{"count": count})
}
