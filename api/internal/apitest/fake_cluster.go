package apitest

import (
	"context"
	"io"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Calls counts the changes that were asked of the cluster.
func (c *FakeCluster) Calls() int { return c.Transfers + len(c.Removed) + len(c.Drains) }

// FakeBackup writes its parts one after the other.
type FakeBackup []string

// Backup implements rest.Backup.
func (f FakeBackup) Backup(_ context.Context, w io.Writer) (uint64, error) {
	for _, s := range f {
		if _, err := io.WriteString(w, s); err != nil {
			return 0, err
		}
	}
	return 7, nil
}

// BackupEvents looks whether the node is current between events and configuration.
func (FakeBackup) BackupEvents(ctx context.Context, current func(context.Context) error, w io.Writer) (uint64, error) {
	if err := current(ctx); err != nil {
		return 0, err
	}
	_, err := io.WriteString(w, "with events")
	return 1, err
}

// FakeEventGroups keeps a number of event groups.
type FakeEventGroups struct {
	rest.Fleet
	have model.EventGroups
	Free int64 // on a disk with a reserve of 10
	Err  error
}

// EventGroups implements rest.EventGroups.
func (f *FakeEventGroups) EventGroups() (groups []client.EventGroup, _ error) {
	for g := range f.have.Count() {
		groups = append(groups, client.EventGroup{Group: model.EventGroupName(g), Leader: "n1", Pending: 3})
	}
	return groups, nil
}

// SetEventGroups implements rest.EventGroups.
func (f *FakeEventGroups) SetEventGroups(_ context.Context, _ model.Actor, count int) error {
	if f.Err != nil {
		return f.Err
	}
	if err := f.have.Allows(count); err != nil {
		return err
	}
	f.have.Added = make([][]model.Founder, count-1)
	return nil
}

// Health implements rest.Fleet.
func (f *FakeEventGroups) Health(context.Context) client.ClusterHealth {
	return client.ClusterHealth{Nodes: []client.NodeHealth{{NodeID: "n2", Disk: client.DiskHealth{TotalBytes: 100, FreeBytes: f.Free, MinFreeBytes: 10}}}}
}

// FakeFleet answers what tests set.
type FakeFleet struct {
	HealthResult  client.ClusterHealth
	DigestsResult client.Digests
	Asked         []string // group and node of Digests
}

// Health implements rest.Fleet.
func (f *FakeFleet) Health(context.Context) client.ClusterHealth { return f.HealthResult }

// Digests implements rest.Fleet.
func (f *FakeFleet) Digests(_ context.Context, group, nodeID string) client.Digests {
	f.Asked = append(f.Asked, group+" "+nodeID)
	return f.DigestsResult
}

// FakeCluster is a Cluster whose answers tests set.
type FakeCluster struct {
	mu            sync.Mutex
	Linearized    int
	Err           error  // of Linearize
	OnCatchUp     func() // what Linearize brings
	Behind        bool   // AppliedEverywhere answers false
	Stale         time.Duration
	Unbounded     bool // StateAge knows no age
	NodeList      []client.Node
	PartitionList []client.Partition
	Removed       []string
	Drains        []string // ids, with a minus for the end of a drain
	Transfers     int
}

// Linearize implements rest.Cluster.
func (c *FakeCluster) Linearize(context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Linearized++
	if c.Err == nil && c.OnCatchUp != nil {
		c.OnCatchUp()
	}
	return c.Err
}

// Fresh implements rest.Cluster.
func (c *FakeCluster) Fresh() bool { return !c.Unbounded }

// Refresh implements rest.Cluster. Like a node without a leader, it leaves the refusal to the publisher.
func (c *FakeCluster) Refresh(ctx context.Context) (context.Context, error) { return ctx, nil }

// StateAge implements rest.Cluster.
func (c *FakeCluster) StateAge() (time.Duration, bool) { return c.Stale, !c.Unbounded }

// AppliedEverywhere implements rest.Cluster.
func (c *FakeCluster) AppliedEverywhere(uint64) bool { return !c.Behind }

// Nodes implements rest.Cluster.
func (c *FakeCluster) Nodes() []client.Node { return c.NodeList }

// Partitions implements rest.Cluster.
func (c *FakeCluster) Partitions() []client.Partition { return c.PartitionList }

// NodeID implements rest.Cluster.
func (c *FakeCluster) NodeID() string { return "n1" }

// TransferLeadership implements rest.Cluster.
func (c *FakeCluster) TransferLeadership(context.Context) error { c.Transfers++; return c.Err }

// RemoveNode implements rest.Cluster.
func (c *FakeCluster) RemoveNode(_ context.Context, id string) error {
	c.Removed = append(c.Removed, id)
	return c.Err
}

// SetDraining implements rest.Cluster.
func (c *FakeCluster) SetDraining(_ context.Context, id string, on bool) error {
	if !on {
		id = "-" + id
	}
	c.Drains = append(c.Drains, id)
	return c.Err
}

// FakeJoinTokens knows one token.
type FakeJoinTokens struct{ By string }

// CreateJoinToken implements rest.JoinTokens.
func (f *FakeJoinTokens) CreateJoinToken(_ context.Context, by model.Actor) (model.JoinToken, model.Secret, error) {
	f.By = by.Name
	return model.JoinToken{ID: "j1"}, model.NewSecret("the-token"), nil
}

// JoinTokens implements rest.JoinTokens.
func (*FakeJoinTokens) JoinTokens() ([]model.JoinToken, error) {
	return []model.JoinToken{{ID: "j1", Hash: []byte("hash"), UsedBy: "n2"}}, nil
}

// RevokeJoinToken implements rest.JoinTokens.
func (*FakeJoinTokens) RevokeJoinToken(_ context.Context, _ model.Actor, id string) error {
	if id != "j1" {
		return model.Errorf(model.CodeNotFound, "there is no join token %s", id)
	}
	return nil
}

// Authority implements rest.JoinTokens.
func (*FakeJoinTokens) Authority() (string, error) { return "a certificate", nil }

// FakeMasterKeys answers what tests set.
type FakeMasterKeys struct {
	StatusResult client.MasterKeys
	Err          error
	By           []string
}

// MasterKeys implements rest.MasterKeys.
func (f *FakeMasterKeys) MasterKeys(context.Context) (client.MasterKeys, error) {
	return f.StatusResult, nil
}

// RotateMasterKey implements rest.MasterKeys.
func (f *FakeMasterKeys) RotateMasterKey(_ context.Context, by model.Actor) error {
	f.By = append(f.By, by.Name)
	return f.Err
}

// PassedOver is a cluster whose node has caught up once, and has missed changes since.
type PassedOver struct{ *FakeCluster }

// Fresh implements rest.Cluster.
func (PassedOver) Fresh() bool { return false }

// Refresh implements rest.Cluster.
func (p PassedOver) Refresh(ctx context.Context) (context.Context, error) {
	return ctx, p.Linearize(ctx)
}
