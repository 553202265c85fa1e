// Package capacity chooses limits that fit the machine. [Choose] scales requests in
// flight, open connections and cached destination state with the memory and the file descriptor
// limit. [Watch] reports which of them a node has reached. [StorageFor] scales the history, the dead
// letters and the backlog with the memory and the disk.
//
// Delivery gets half of the memory that remains after the node itself and --memory-budget. The
// backlog with its reserve gets the other half, and dead letters a sixteenth. A quarter of the
// descriptors is left for files, peers and API clients. These are upper bounds, each for its worst
// case: nothing is allocated before it is used, and garbage, the bodies of API requests and the
// page cache have what is not.
package capacity

import (
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"example.com/belfry/dispatch"
)

const (
	// nodeBytes is the memory of an idle node and the garbage of a busy one.
	nodeBytes = 128 << 20
	// ownDescriptors are left at least, unless that is more than half of all.
	ownDescriptors = 512

	// The memory of one open TLS connection, of a request on it (stacks, attempt, a body of up to
	// dispatch.SmallRequest and its payloads), and of a TLS session with its certificates.
	connectionBytes = 50 << 10
	requestBytes    = 48 << 10
	sessionBytes    = 8 << 10

	// minSlots fit into any memory in which a node runs.
	minSlots = 512
	// maxSlots leaves room for the outcomes that wait for a commit. The limit of deliveries in
	// flight does not grow with the machine: a node that takes over relies on it.
	maxSlots = dispatch.DefaultMaxUnsettled - dispatch.MaxSettling
	// maxConnections stays below the 28,232 local ports that Linux has for connections to one
	// address, which is where all go behind an egress proxy.
	maxConnections = 24_576

	// What is assumed of a machine that does not tell.
	unknownMemory      = 1 << 30
	unknownDescriptors = 1024
)

// Source is what has decided a size, as logs and health name it.
type Source string

// The sources of sizes.
const (
	ByFlag        Source = "flag"
	ByMemory      Source = "memory"
	ByDescriptors Source = "descriptors"
	ByMaximum     Source = "maximum"
)

// MemoryLimit names, for the log, the limit that decides how much memory the process may use.
type MemoryLimit string

// These are the sources of a memory limit.
const (
	OfMachine    MemoryLimit = "machine"
	OfCgroup     MemoryLimit = "cgroup"
	OfMemoryHigh MemoryLimit = "memory.high"
	OfRuntime    MemoryLimit = "GOMEMLIMIT"
	OfUnknown    MemoryLimit = "unknown"
)

// Remedy returns advice on how to raise the limit. Adding memory to the machine does not help while another limit
// is lower.
func (l MemoryLimit) Remedy() string {
	switch l {
	case OfCgroup:
		return "raise the container's memory limit or systemd's MemoryMax=, or add nodes"
	case OfMemoryHigh:
		return "raise systemd's MemoryHigh= (the cgroup's memory.high), or add nodes"
	case OfRuntime:
		return "raise GOMEMLIMIT, or add nodes"
	case OfMachine, OfUnknown:
	}
	return "add memory or nodes"
}

// Sizes are the limits of delivery on one node.
type Sizes struct {
	Slots, Connections, Sessions int
	SlotsBy, ConnectionsBy       Source
	BodyBytes                    int // payloads of requests in flight
	IdleBytes                    int // what is remembered of idle destinations
	MemoryOf                     MemoryLimit
}

// machine is what the process may use.
type machine struct {
	memory      int64
	memoryOf    MemoryLimit
	descriptors int
}

// Choose returns the sizes for this process and logs them. slots is --delivery-slots, and
// outboxBytes --memory-budget.
func Choose(slots int, outboxBytes int64, log hclog.Logger) Sizes {
	m := thisMachine()
	s := m.sizes(slots, outboxBytes)
	s.MemoryOf = m.memoryOf
	log.Info("delivery limits", "slots", s.Slots, "slots_by", s.SlotsBy, "connections", s.Connections, "connections_by", s.ConnectionsBy,
		"tls_sessions", s.Sessions, "bodies_mib", s.BodyBytes>>20, "memory_mib", m.memory>>20, "memory_of", m.memoryOf, "open_files", m.descriptors)
	return s
}

// Memory returns the bytes that this process may use.
func Memory() int64 { return thisMachine().memory }

func thisMachine() machine {
	return measure(memlimit.FromSystem, memlimit.FromCgroup, memoryHigh(os.DirFS("/")))
}

// measure takes the lowest of the memory limits that can be read.
func measure(system, cgroup, high memlimit.Provider) machine {
	m := machine{memory: math.MaxInt64, descriptors: unknownDescriptors}
	lower := func(of MemoryLimit, limit memlimit.Provider) {
		if n, err := limit(); err == nil && n > 0 && n < math.MaxInt64 && int64(n) < m.memory {
			m.memory, m.memoryOf = int64(n), of
		}
	}
	lower(OfMachine, system)
	lower(OfCgroup, cgroup)
	lower(OfMemoryHigh, high)
	if n := debug.SetMemoryLimit(-1); n < m.memory { // a negative limit only reads it
		m.memory, m.memoryOf = n, OfRuntime
	}
	if m.memoryOf == "" {
		m.memory, m.memoryOf = unknownMemory, OfUnknown
	}
	// The Go runtime has raised the soft limit to the hard one.
	if l := (unix.Rlimit{}); unix.Getrlimit(unix.RLIMIT_NOFILE, &l) == nil {
		m.descriptors = int(min(l.Cur, 1<<30))
	}
	return m
}

// spareMemory is what remains after the node itself and --memory-budget.
func spareMemory(memory, outboxBytes int64) int64 { return max(0, memory-nodeBytes-outboxBytes) }

func (m machine) sizes(slots int, outboxBytes int64) Sizes {
	budget := spareMemory(m.memory, outboxBytes) / 2
	// part is how many things of a size fit into the fraction 1/n of the budget.
	part := func(n, size, least, most int64) int { return int(max(least, min(budget/n/size, most))) }
	sockets := max(1, m.descriptors/2, m.descriptors-max(ownDescriptors, m.descriptors/4))
	lowest := func(byMemory, most int) (int, Source) {
		switch {
		case sockets < byMemory:
			return sockets, ByDescriptors
		case byMemory < most:
			return byMemory, ByMemory
		}
		return most, ByMaximum
	}
	s := Sizes{
		Sessions:  part(8, sessionBytes, 2048, 1<<17),
		BodyBytes: part(8, 2, 8<<20, 1<<30), // a body is a copy of its payloads
		IdleBytes: part(32, 1, 2<<20, 96<<20),
	}
	s.Slots, s.SlotsBy = lowest(part(4, requestBytes, minSlots, maxSlots), maxSlots)
	s.Connections, s.ConnectionsBy = lowest(part(2, connectionBytes, minSlots, maxConnections), maxConnections)
	if slots > 0 {
		s.Slots, s.SlotsBy = slots, ByFlag
	}
	// Busy connections count too, and some must be left to be used again.
	if n := s.Slots + s.Slots/2; n > sockets {
		s.Connections, s.ConnectionsBy = sockets, ByDescriptors
	} else if n > s.Connections {
		s.Connections, s.ConnectionsBy = n, s.SlotsBy
	}
	return s
}
