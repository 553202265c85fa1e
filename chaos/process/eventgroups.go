package process

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// addEventGroups raises the number of event groups, and waits until all are in use and their
// leaders are spread over the nodes: no leadership moves from then on without a fault.
func (c *Cluster) addEventGroups(ctx context.Context) error {
	count := c.o.EventGroups
	if count <= 1 {
		return nil
	}
	err := poll(ctx, func() error {
		for _, n := range c.Nodes() {
			if err := c.hasEventGroups(ctx, n, count); err != nil {
				return fmt.Errorf("%s: %w", n.id, err)
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("make %d event groups: %w", count, err)
	}
	_, err = c.Converge(ctx)
	return err
}

// hasEventGroups asks for the groups if the node does not have them, and says what is missing.
func (c *Cluster) hasEventGroups(ctx context.Context, n *Node, count int) error {
	cl, err := n.direct()
	if err != nil {
		return err
	}
	have, err := cl.EventGroups(ctx)
	if err == nil && have.Count < count {
		have, err = cl.SetEventGroups(ctx, count)
	}
	if err != nil {
		return err
	}
	leads := map[string]int{}
	for _, n := range c.Nodes() {
		leads[n.id] = 0
	}
	for _, g := range have.Groups {
		if g.Changing || g.Leader == "" {
			return fmt.Errorf("group %s is not in use yet", g.Group)
		}
		leads[g.Leader]++
	}
	if most := slices.Sorted(maps.Values(leads)); have.Count < count || most[len(most)-1]-most[0] > 1 {
		return fmt.Errorf("the nodes lead %v of %d groups", leads, count)
	}
	return nil
}
