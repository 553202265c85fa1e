package query

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
)

// addRefusals adds to h the refused posts and rejected events that all nodes have counted.
func (s *Service) addRefusals(h *event.Health, account string) {
	peers := s.heard.Load()
	if peers == nil {
		peers = &heard{unreachable: s.o.Peers()}
	}
	sums := map[string]event.Refusal{}
	for _, r := range append(s.o.Stats.Refusals(), peers.refusals...) {
		if account == "" || r.Account == account {
			sums[r.Account] = sums[r.Account].Plus(r)
		}
	}
	maps.DeleteFunc(sums, func(name string, _ event.Refusal) bool { return name != "" && s.account(name).deleted })
	all := slices.SortedFunc(maps.Values(sums), func(a, b event.Refusal) int {
		return cmp.Or(b.Requests-a.Requests, strings.Compare(a.Account, b.Account))
	})
	h.Refusals, h.Truncated, h.Unreachable = all[:min(len(all), MaxHealth)], len(all) > MaxHealth, peers.unreachable

	kinds := map[event.Rejection]event.Rejection{}
	for _, r := range append(s.o.Stats.Rejections(), peers.rejections...) {
		if account == "" || r.Account == account {
			kinds[r.Kind()] = kinds[r.Kind()].Plus(r)
		}
	}
	maps.DeleteFunc(kinds, func(k, _ event.Rejection) bool { return k.Account != "" && s.account(k.Account).deleted })
	h.Rejections = slices.SortedFunc(maps.Values(kinds), func(a, b event.Rejection) int {
		return cmp.Or(b.Events-a.Events, strings.Compare(a.Account, b.Account), strings.Compare(a.Field, b.Field), strings.Compare(a.Reason, b.Reason))
	})
	if len(h.Rejections) > MaxHealth {
		h.Rejections, h.Truncated = h.Rejections[:MaxHealth], true
	}
}
