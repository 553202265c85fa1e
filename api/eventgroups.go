package api

import (
	"context"
	"net/http"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const eventGroupsPath = "/cluster/1/event-groups"

// EventGroups shows the raft groups that store events, and adds more.
type EventGroups interface {
	// EventGroups lists them as this node knows them, in the order of their numbers.
	EventGroups() ([]EventGroup, error)
	// SetEventGroups returns when the number is committed; the groups start after that.
	// Errors: CodeInvalid, CodeConflict for a lower number or while a node runs an older
	// version, CodeUnavailable, CodeUnknownOutcome.
	SetEventGroups(ctx context.Context, by model.Actor, count int) error
}

type eventGroupsIn struct {
	Count int `json:"count" api:"required"`
}

// eventGroupHandler serves event groups.
type eventGroupHandler struct {
	fleet  Fleet
	groups EventGroups
}

func (h *eventGroupHandler) routes() []route {
	const admin = model.ScopeAdminCluster
	return []route{
		{method: http.MethodGet, path: eventGroupsPath, scope: admin, handle: h.listEventGroups},
		{method: http.MethodPut, path: eventGroupsPath, scope: admin, handle: h.setEventGroups},
	}
}

func (h *eventGroupHandler) eventGroups() ([]EventGroup, error) {
	if h.groups == nil {
		return nil, model.Errorf(model.CodeUnavailable, "this node cannot show its event groups")
	}
	return h.groups.EventGroups()
}

// listEventGroups answers without a quorum too.
func (h *eventGroupHandler) listEventGroups(r *request) error {
	r.showStaleness()
	groups, err := h.eventGroups()
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, client.EventGroups{Count: len(groups), MaxCount: model.MaxEventGroups, Groups: groups})
}

func (h *eventGroupHandler) setEventGroups(r *request) error {
	var in eventGroupsIn
	if err := r.decode(&in); err != nil {
		return err
	}
	if err := (model.EventGroups{}).Allows(in.Count); err != nil {
		return err
	}
	have, err := h.eventGroups()
	if err == nil && in.Count > len(have) {
		err = h.roomForGroups(r.ctx())
	}
	if err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.groups.SetEventGroups(ctx, r.caller.actor, in.Count); err != nil {
		return err
	}
	return h.listEventGroups(r)
}

// roomForGroups refuses while a disk is nearly full: every node creates files for a new
// group at once, and stops if it cannot.
func (h *eventGroupHandler) roomForGroups(ctx context.Context) error {
	if h.fleet == nil {
		return model.Errorf(model.CodeUnavailable, noFleet)
	}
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
