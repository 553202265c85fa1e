package query

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
)

func TestService_Destinations_gathersFromAllNodes(t *testing.T) {
	t.Parallel()
	knows := func(node string, ids ...string) dispatcher {
		return dispatcher{destinations: func(account string, asked []string) (out []event.DestinationState, err error) {
			if account != "a" || cmp.Diff([]string{"p", "q"}, asked) != "" {
				t.Errorf("%s was asked for %s %v", node, account, asked)
			}
			for _, id := range ids {
				out = append(out, event.DestinationState{ProfileID: id, NodeID: node})
			}
			return out, nil
		}}
	}
	stopping := dispatcher{destinations: func(string, []string) ([]event.DestinationState, error) { return nil, errors.New("stopping") }}
	others := peers{"n2": serviceOf(Options{Deliveries: knows("n2", "p")}), "n3": serviceOf(Options{Deliveries: knows("n3")})}
	p, q := event.DestinationState{ProfileID: "p", NodeID: "n2"}, event.DestinationState{ProfileID: "q", NodeID: "n1"}
	for name, tt := range map[string]struct {
		own  dispatcher
		want event.DestinationStates
	}{
		"all but a peer answer":         {knows("n1", "q"), event.DestinationStates{Destinations: []event.DestinationState{p, q}, Unreachable: []string{"n4"}}},
		"this node does not answer too": {stopping, event.DestinationStates{Destinations: []event.DestinationState{p}, Unreachable: []string{"n1", "n4"}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serviceOf(Options{NodeID: "n1", Deliveries: tt.own, Caller: others, Peers: func() []string { return []string{"n4", "n3", "n2"} }})
			got, err := s.Destinations(t.Context(), "a", []string{"p", "q"})
			if diff := cmp.Diff(tt.want, got); diff != "" || err != nil {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
		})
	}
}
