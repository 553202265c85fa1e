package cluster

import (
	"context"
	"net/http"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const eventGroupsPath = "/cluster/1/event-groups"

type eventGroupsIn struct {
	Count int `json:"count" api:"required"`
}

// eventGroupHandler serves event groups.
type eventGroupHandler struct {
	fleet  rest.Fleet
	groups rest.EventGroups
}

func (h *eventGroupHandler) routes() []rest.Route {
	const admin = model.ScopeAdminCluster
	return []rest.Route{
		{Method: http.MethodGet, Path: eventGroupsPath, Scope: admin, Handle: h.listEventGroups},
		{Method: http.MethodPut, Path: eventGroupsPath, Scope: admin, Handle: h.setEventGroups},
	}
}

// listEventGroups answers without a quorum too.
func (h *eventGroupHandler) listEventGroups(r *rest.Request) error {
	r.ShowStaleness()
	groups, err := h.groups.EventGroups()
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, client.EventGroups{Count: len(groups), MaxCount: model.MaxEventGroups, Groups: groups})
}

func (h *eventGroupHandler) setEventGroups(r *rest.Request) error {
	var in eventGroupsIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	if err := (model.EventGroups{}).Allows(in.Count); err != nil {
		return err
	}
	have, err := h.groups.EventGroups()
	if err == nil && in.Count > len(have) {
		err = h.roomForGroups(r.Context())
	}
	if err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.groups.SetEventGroups(ctx, r.Caller.Actor, in.Count); err != nil {
		return err
	}
	return h.listEventGroups(r)
}

// roomForGroups refuses while a disk is nearly full: every node creates files for a new
// group at once, and stops if it cannot.
func (h *eventGroupHandler) roomForGroups(ctx context.Context) error {
	for _, n := range h.fleet.Health(ctx).Nodes {
		if n.Disk.TotalBytes > 0 && n.Disk.FreeBytes < n.Disk.MinFreeBytes {
			return model.Errorf(model.CodeConflict, "the disk of node %s is nearly full, and each event group needs its own files: free up disk space first", n.NodeID)
		}
	}
	return nil
}

// stateNames are the values of the parameter group of GET /cluster/1/digests.
func stateNames() []string {
	names := []string{GroupConfig, GroupEvents}
	for g := range model.MaxEventGroups {
		names = append(names, model.EventGroupName(g))
	}
	return names
}
