package console

import (
	"fmt"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// drain is the question of a node's drain.
func drain(v *visit) (confirmation, error) {
	nodes, i, err := v.nodeOfPath()
	if err != nil {
		return confirmation{}, err
	}
	n := nodes[i]
	k := confirmation{
		Question: "Drain node " + n.NodeID + "?", Verb: "Drain node", Cancel: at("/cluster"),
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
	case v.outage != "":
		k.Refused = "This node has no quorum: " + v.outage + "."
	case n.Draining:
		k.Refused = "The node is already drained or shutting down."
	case !n.Live:
		k.Refused = "The node is not responding. The other nodes take over its partitions automatically."
	case others == 0:
		k.Refused = "No other live node would be left to deliver events."
	default:
		k.Effects = append(k.Effects, fmt.Sprintf("%s will continue delivering events.", plural(others, "node", "nodes")))
	}
	return k, nil
}

// undrain is the question of the end of a drain.
func undrain(v *visit) (confirmation, error) {
	nodes, i, err := v.nodeOfPath()
	if err != nil {
		return confirmation{}, err
	}
	k := confirmation{
		Question: "Undrain node " + nodes[i].NodeID + "?", Verb: "Undrain node", Cancel: at("/cluster"),
		Effects: []string{"The node takes back its share of partitions and resumes deliveries.", "Its /readyz reports ready again."},
	}
	switch {
	case v.outage != "":
		k.Refused = "This node has no quorum: " + v.outage + "."
	case !nodes[i].Live:
		k.Refused = "The node is not responding."
	}
	return k, nil
}

// nodeOfPath reads the nodes and finds the one of the address.
func (v *visit) nodeOfPath() ([]client.Node, int, error) {
	id := v.param("node")
	nodes, err := v.api.Nodes(v.ctx())
	if err != nil {
		return nil, 0, err
	}
	i := slices.IndexFunc(nodes, func(n client.Node) bool { return n.NodeID == id })
	if i < 0 {
		return nil, 0, model.Errorf(model.CodeNotFound, "node %s not found", id)
	}
	return nodes, i, nil
}

func askDrain(v *visit) (*answer, error) {
	k, err := drain(v)
	if err != nil {
		return nil, err
	}
	return v.confirm(k).under("Cluster", at("/cluster")), nil
}

func drainNode(v *visit) (*answer, error) {
	k, err := drain(v)
	if err != nil {
		return nil, err
	}
	if err := v.api.DrainNode(v.ctx(), v.param("node")); err != nil {
		return v.refused(k, err)
	}
	return v.done(at("/cluster"), "The node %s is draining. Its partitions will move within a few seconds.", v.param("node")), nil
}

func askUndrain(v *visit) (*answer, error) {
	k, err := undrain(v)
	if err != nil {
		return nil, err
	}
	return v.confirm(k).under("Cluster", at("/cluster")), nil
}

func undrainNode(v *visit) (*answer, error) {
	k, err := undrain(v)
	if err != nil {
		return nil, err
	}
	if err := v.api.UndrainNode(v.ctx(), v.param("node")); err != nil {
		return v.refused(k, err)
	}
	return v.done(at("/cluster"), "The node %s is no longer drained.", v.param("node")), nil
}
