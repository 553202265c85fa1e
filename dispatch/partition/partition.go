// Package partition maps destinations to partitions ([Of]) and partitions to nodes ([Assign]).
// A [Duty] runs on the leader of the config group and keeps the partition table up to date.
//
// It does not decide which nodes are alive, and sends nothing. See DESIGN.md.
package partition

import (
	"cmp"
	"slices"

	"example.com/belfry/fsm/model"
)

// Of returns the partition of a destination, from 0 to model.Partitions-1. It
// is part of the data format: it never changes.
func Of(account, destination string) int {
	const offset, prime = 14695981039346656037, 1099511628211 // FNV-1a, 64 bits
	h := uint64(offset)
	for i := range len(account) {
		h = (h ^ uint64(account[i])) * prime
	}
	h *= prime // a zero byte: account ids hold none
	for i := range len(destination) {
		h = (h ^ uint64(destination[i])) * prime
	}
	return int((h ^ h>>32) % model.Partitions)
}

// Member is a node as the leader sees it.
type Member struct {
	NodeID string
	// Live: the leader hears from it.
	Live bool
	// Draining: it asked to own no partitions.
	Draining bool
	// LeaseExpired: it has been silent for so long that it cannot hold a lease,
	// whatever its clock says.
	LeaseExpired bool
}

// Assign returns the table that should follow prev; prev itself if nothing has
// to change. members must include every node that may still hold a lease; an
// owner that is missing holds none. Their order does not matter.
func Assign(prev model.PartitionTable, members []Member) model.PartitionTable {
	members = slices.Clone(members)
	slices.SortStableFunc(members, func(a, b Member) int { return cmp.Compare(a.NodeID, b.NodeID) })
	members = slices.CompactFunc(members, func(a, b Member) bool { return a.NodeID == b.NodeID })

	owners := owners(members)
	if len(owners) == 0 {
		return prev
	}
	var free []int
	held := 0 // slots of silent nodes whose lease may be valid
	for slot, a := range prev.Slots {
		if i := slices.IndexFunc(owners, func(o *owner) bool { return o.id == a.Owner }); i >= 0 {
			owners[i].slots = append(owners[i].slots, slot)
			continue
		}
		// INV partition-lease-respected: the slots of a silent node move only
		// after its lease has expired.
		if silent(members, a.Owner) {
			held++
			continue
		}
		free = append(free, slot)
	}
	setShares(owners, model.Partitions-held)

	// INV partition-minimal-moves: only slots above a node's share move, and
	// the odd ones stay where they save the most moves.
	for _, o := range owners {
		if len(o.slots) > o.share {
			free = append(free, o.slots[o.share:]...)
			o.slots = o.slots[:o.share]
		}
	}
	slices.Sort(free)
	next := prev
	for _, o := range owners {
		n := o.share - len(o.slots)
		for _, slot := range free[:n] {
			// INV partition-epoch-per-owner: the epoch rises when the owner
			// changes.
			next.Slots[slot] = model.Assignment{Owner: o.id, Epoch: prev.Slots[slot].Epoch + 1}
		}
		free = free[n:]
	}
	if next != prev {
		next.Version++
	}
	return next
}

// silent reports whether a node is not heard from, but may hold a lease.
func silent(members []Member, id string) bool {
	return slices.ContainsFunc(members, func(m Member) bool { return m.NodeID == id && !m.Live && !m.LeaseExpired })
}

// owner is a node that can own slots.
type owner struct {
	id    string
	slots []int
	share int
}

func owners(members []Member) []*owner {
	var os []*owner
	for _, m := range members {
		if m.Live && !m.Draining && m.NodeID != "" {
			os = append(os, &owner{id: m.NodeID})
		}
	}
	return os
}

// setShares distributes total slots evenly; the odd ones go to the owners that
// have the most.
//
// INV partition-balanced: shares differ by at most one.
func setShares(os []*owner, total int) {
	most := slices.Clone(os)
	slices.SortStableFunc(most, func(a, b *owner) int { return cmp.Compare(len(b.slots), len(a.slots)) })
	for i, o := range most {
		o.share = total / len(os)
		if i < total%len(os) {
			o.share++
		}
	}
}
