package nodes

import (
	"fmt"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// drain returns the confirmation for draining a node.
func drain(v *web.Visit) (web.Confirmation, error) {
	nodes, i, err := nodeOfPath(v)
	if err != nil {
		return web.Confirmation{}, err
	}
	n := nodes[i]
	k := web.Confirmation{
		Question: "Drain node " + n.NodeID + "?", Verb: "Drain node", Cancel: web.At("/cluster"),
		Effects: []string{
			"The node finishes in-flight requests, then its partitions move to the other nodes. Nothing is lost, and nothing is sent twice unless a request hangs.",
			"It remains a voter, serves requests and can be the leader. Load balancers that check /readyz stop sending it traffic.",
			"It stays drained, even after a restart, until you undrain it.",
		},
	}
	others := 0
	for _, o := range nodes {
		if o.NodeID != n.NodeID && o.Voter && o.Live && !o.Draining {
			others++
		}
	}
	switch {
	case v.Outage != "":
		k.Refused = "This node has no quorum: " + v.Outage + "."
	case n.Draining:
		k.Refused = "The node is already drained or shutting down."
	case !n.Live:
		k.Refused = "The node is not responding. The other nodes take over its partitions automatically."
	case others == 0:
		k.Refused = "No other live node would be left to deliver events."
	default:
		k.Effects = append(k.Effects, fmt.Sprintf("%s will continue delivering events.", format.Plural(others, "node", "nodes")))
	}
	return k, nil
}

// undrain returns the confirmation for ending a node's drain.
func undrain(v *web.Visit) (web.Confirmation, error) {
	nodes, i, err := nodeOfPath(v)
	if err != nil {
		return web.Confirmation{}, err
	}
	k := web.Confirmation{
		Question: "Undrain node " + nodes[i].NodeID + "?", Verb: "Undrain node", Cancel: web.At("/cluster"),
		Effects: []string{"The node takes back its share of partitions and resumes deliveries.", "Its /readyz reports ready again."},
	}
	switch {
	case v.Outage != "":
		k.Refused = "This node has no quorum: " + v.Outage + "."
	case !nodes[i].Live:
		k.Refused = "The node is not responding."
	}
	return k, nil
}

// nodeOfPath returns all nodes and the index of the one in the URL path.
func nodeOfPath(v *web.Visit) ([]client.Node, int, error) {
	id := v.Param("node")
	nodes, err := v.API.Nodes(v.Ctx())
	if err != nil {
		return nil, 0, err
	}
	i := slices.IndexFunc(nodes, func(n client.Node) bool { return n.NodeID == id })
	if i < 0 {
		return nil, 0, model.Errorf(model.CodeNotFound, "node %s not found", id)
	}
	return nodes, i, nil
}

func drainNode(v *web.Visit) (string, error) {
	id := v.Param("node")
	return "The node " + id + " is draining. Its partitions will move within a few seconds.", v.API.DrainNode(v.Ctx(), id)
}

func undrainNode(v *web.Visit) (string, error) {
	id := v.Param("node")
	return "The node " + id + " is no longer drained.", v.API.UndrainNode(v.Ctx(), id)
}
