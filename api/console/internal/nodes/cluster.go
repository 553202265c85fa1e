package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func clusterScreens() []web.Screen {
	const admin = model.ScopeAdminCluster
	return append(backupScreens(), []web.Screen{
		{Path: "/cluster", File: "cluster.html", Title: "Cluster", Scope: admin, Get: showCluster},
		changeScreen("/cluster/transfer", "Transfer leadership", transfer, transferLeadership),
		changeScreen("/cluster/nodes/{node}/drain", "Drain node", drain, drainNode),
		changeScreen("/cluster/nodes/{node}/undrain", "Undrain node", undrain, undrainNode),
		{Path: "/cluster/digests", File: "digests.html", Title: "Compare node states", Scope: admin, Get: showDigests},
		changeScreen("/cluster/nodes/{node}/remove", "Remove node", removal, removeNode),
	}...)
}

// changeScreen returns a screen that asks a question and then changes the cluster. change returns the
// message for its success.
func changeScreen(path, title string, question func(*web.Visit) (web.Confirmation, error), change func(*web.Visit) (string, error)) web.Screen {
	s := web.Screen{Path: path, File: "confirm.html", Title: title, Scope: model.ScopeAdminCluster}
	s.Get = func(v *web.Visit) (*web.Answer, error) {
		k, err := question(v)
		return v.Confirm(k).Under("Cluster", web.At("/cluster")), err
	}
	s.Post = func(v *web.Visit) (*web.Answer, error) {
		k, err := question(v)
		if err != nil {
			return nil, err
		}
		if again, yes := v.Confirmed(k); !yes {
			return again, nil
		}
		done, err := change(v)
		if err != nil {
			return v.Refused(k, err)
		}
		return v.Done(web.At("/cluster"), "%s", done), nil
	}
	return s
}

const roleLeader = "LEADER"

// clusterView is the cluster as seen by the node that serves the page.
type clusterView struct {
	Nodes []clusterNode
	Tiles []web.Tile
	// Slots are the partitions in numerical order. Cells are their positions in the partition diagram.
	Slots  []client.Partition
	Cells  []cell
	Height int
	Owners []owner
	// Summary describes the diagram in words.
	Summary string
	// Orphans counts partitions whose owner is not reachable.
	Orphans int
	health  clusterHealth

	// Health and Groups are the nodes' own reports. Unreachable names the nodes that did not respond,
	// and Missing explains why no report could be loaded.
	Health      []nodeHealth
	Groups      []groupHealth
	Unreachable []string
	Missing     string

	EventGroups client.EventGroups
}

// clusterNode is one row of the table of nodes.
type clusterNode struct {
	client.Node
	// Behind is how many log entries the node lags behind the most advanced node.
	Behind uint64
	// Owns is the number of partitions that the node owns.
	Owns int
	Mark int // its colour in the diagram, or 0 if it owns no partition
}

// cell is one partition in the diagram.
type cell struct {
	X, Y, Mark int
	Letter     string
	Title      string
	Lost       bool
}

// owner is one line of the diagram's legend.
type owner struct {
	Name, Letter string
	Mark, Count  int
	Lost         bool
}

// The layout of the partition diagram, with sizes in SVG units. There are clusterMarks colours.
// Further owners reuse them and differ by their letter.
const (
	cellsInRow   = 16
	cellWidth    = 40
	cellHeight   = 32
	clusterMarks = 8
)

func showCluster(v *web.Visit) (*web.Answer, error) {
	nodes, err := v.API.Nodes(v.Ctx())
	if err != nil {
		return nil, err
	}
	slots, err := v.API.Partitions(v.Ctx())
	if err != nil {
		return nil, err
	}
	view := newClusterView(nodes, slots)
	if view.EventGroups, err = v.API.EventGroups(v.Ctx()); err != nil {
		return nil, err
	}
	view.addHealth(v)
	return v.Show(view), nil
}

func newClusterView(nodes []client.Node, slots []client.Partition) clusterView {
	c := clusterView{Slots: slots, health: healthOf(nodes)}
	count, live := map[string]int{}, map[string]bool{}
	for _, s := range slots {
		count[s.Owner]++
	}
	for _, n := range nodes {
		live[n.NodeID] = n.Live
	}
	c.addOwners(nodes, count, live)
	marks := map[string]owner{}
	for _, o := range c.Owners {
		marks[o.Name] = o
		if o.Lost {
			c.Orphans += o.Count
		}
	}
	for _, n := range nodes {
		c.Nodes = append(c.Nodes, clusterNode{Node: n, Behind: c.health.ahead - min(n.AppliedIndex, c.health.ahead), Owns: count[n.NodeID], Mark: marks[n.NodeID].Mark})
	}
	for i, s := range slots {
		o := marks[s.Owner]
		c.Cells = append(c.Cells, cell{
			X: i % cellsInRow * cellWidth, Y: i / cellsInRow * cellHeight, Mark: o.Mark, Letter: o.Letter, Lost: o.Lost,
			Title: fmt.Sprintf("Partition %d: %s, epoch %d", s.Partition, ownerName(s.Owner), s.Epoch),
		})
	}
	c.Height = (len(slots) + cellsInRow - 1) / cellsInRow * cellHeight
	c.Tiles = c.tiles()
	return c
}

// addOwners lists the owners of partitions: the nodes in their order, then former members, then
// "nobody" for partitions without an owner.
func (c *clusterView) addOwners(nodes []client.Node, count map[string]int, live map[string]bool) {
	var names []string
	for _, n := range nodes {
		names = append(names, n.NodeID)
	}
	var others []string
	for name := range count {
		if !slices.Contains(names, name) {
			others = append(others, name)
		}
	}
	slices.SortFunc(others, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	total := 0
	for i, name := range append(names, others...) {
		if count[name] == 0 {
			continue
		}
		o := owner{Name: name, Letter: letter(i), Mark: i%clusterMarks + 1, Count: count[name], Lost: !live[name]}
		c.Owners = append(c.Owners, o)
		total += o.Count
	}
	c.Summary = format.Plural(total, "partition", "partitions")
	for i, o := range c.Owners {
		c.Summary += map[bool]string{true: ": ", false: ", "}[i == 0] + fmt.Sprintf("%s (%s) owns %d", ownerName(o.Name), o.Letter, o.Count)
	}
}

// letter returns the label of the i-th owner in the diagram: A to Z, then numbers from 27.
func letter(i int) string {
	if i < 26 {
		return "ABCDEFGHIJKLMNOPQRSTUVWXYZ"[i : i+1]
	}
	return strconv.Itoa(i + 1)
}

func ownerName(s string) string { return cmp.Or(s, "nobody") }

// clusterHealth summarizes the list of nodes.
type clusterHealth struct {
	leader       string
	voters, live int
	ahead, lag   uint64 // the highest applied index, and the largest lag of a live node
}

func healthOf(nodes []client.Node) clusterHealth {
	var h clusterHealth
	for _, n := range nodes {
		h.ahead = max(h.ahead, n.AppliedIndex)
		if n.Role == roleLeader {
			h.leader = n.NodeID
		}
		if n.Voter {
			h.voters++
			if n.Live {
				h.live++
			}
		}
	}
	for _, n := range nodes {
		if n.Live {
			h.lag = max(h.lag, h.ahead-n.AppliedIndex)
		}
	}
	return h
}

func (h clusterHealth) quorum() int { return h.voters/2 + 1 }

func (c *clusterView) tiles() []web.Tile {
	h := c.health
	leader := web.Tile{Label: "Leader", Value: h.leader, Note: "coordinates all changes", Tone: "ok"}
	if h.leader == "" {
		leader = web.Tile{Label: "Leader", Value: "none", Note: "changes unavailable", Tone: "bad"}
	}
	voters := web.Tile{Label: "Live voters", Value: fmt.Sprintf("%d of %d", h.live, h.voters), Tone: "ok"}
	switch spare := h.live - h.quorum(); {
	case spare < 0:
		voters.Tone, voters.Note = "bad", fmt.Sprintf("%d needed", h.quorum())
	case spare == 0 && h.voters > 1:
		voters.Tone, voters.Note = "warn", "cannot tolerate a node failure"
	case spare == 0:
		voters.Note = "a single node has no redundancy"
	default:
		voters.Note = "tolerates " + format.Plural(spare, "node failure", "node failures")
	}
	lag := web.Tile{Label: "Replication lag", Value: format.Plural(h.lag, "entry", "entries"), Note: "maximum across live nodes"}
	parts := web.Tile{Label: "Partitions", Value: format.Number(len(c.Slots)), Note: "all have a live owner"}
	if c.Orphans > 0 {
		parts.Note, parts.Tone = fmt.Sprintf("%d without an owner", c.Orphans), "warn"
	}
	return []web.Tile{leader, voters, lag, parts}
}

// transfer returns the confirmation for transferring leadership.
func transfer(v *web.Visit) (web.Confirmation, error) {
	nodes, err := v.API.Nodes(v.Ctx())
	if err != nil {
		return web.Confirmation{}, err
	}
	h := healthOf(nodes)
	k := web.Confirmation{
		Question: "Transfer leadership?", Verb: "Transfer leadership", Cancel: web.At("/cluster"),
		Effects: []string{"The most up-to-date node becomes the leader.", "Changes pause briefly. No acknowledged changes are lost.", "Deliveries continue."},
	}
	switch {
	case v.Outage != "":
		k.Refused = "This node has no quorum: " + v.Outage + "."
	case h.live < 2:
		k.Refused = "No other live voter can take over."
	case h.leader != "":
		k.Effects = slices.Insert(k.Effects, 0, "The current leader is "+h.leader+".")
	}
	return k, nil
}

func transferLeadership(v *web.Visit) (string, error) {
	return "Leadership was transferred.", v.API.TransferLeadership(v.Ctx())
}

// removal returns the confirmation for removing a node.
func removal(v *web.Visit) (web.Confirmation, error) {
	id := v.Param("node")
	nodes, i, err := nodeOfPath(v)
	if err != nil {
		return web.Confirmation{}, err
	}
	n, h := nodes[i], healthOf(nodes)
	k := web.Confirmation{Question: "Remove node " + id + "?", Name: id, Verb: "Remove node", Cancel: web.At("/cluster")}
	k.Effects = []string{"Its partitions move to the other nodes.", "It cannot rejoin with its old data. Replace it with a new node."}
	if n.Voter {
		left := h.voters - 1
		k.Effects = append(k.Effects, fmt.Sprintf("%s will remain, of which %d must be live.", format.Plural(left, "voter", "voters"), left/2+1))
	}
	if n.Live {
		k.Effects = append(k.Effects, "The node is running. It will finish in-flight requests, then stop.")
	}
	switch {
	case v.Outage != "":
		k.Refused = "This node has no quorum: " + v.Outage + "."
	case len(nodes) == 1:
		k.Refused = "You cannot remove the only node."
	}
	return k, nil
}

func removeNode(v *web.Visit) (string, error) {
	id := v.Param("node")
	return "The node " + id + " was removed.", v.API.RemoveNode(v.Ctx(), id)
}
