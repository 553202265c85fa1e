// Package process runs a belfry cluster of real processes for the chaos suite. [Build] builds
// the binary, and [Open] returns a [Cluster] whose nodes can be killed and paused. [Net]
// controls the network between them, and a [Disk] can fail or lose unsynced data.
//
// There are two kinds of network. With proxies, nodes run on loopback. Every node advertises a
// listener of this process instead of its own, so all peer traffic passes through Net, which
// identifies the dialling node by the owner of the connection's other end. Each ordered pair of
// nodes has its own path, which can be cut, delayed and throttled. A cut holds bytes back until
// it is lifted. This needs no privileges.
//
// With Options.Namespaces, every node has its own network namespace on a shared bridge, and
// runs as in production, with peer TLS. A cut drops packets, in one direction if desired, which
// exercises the kernel's TCP: retransmissions, lost acknowledgements and connect timeouts. Only
// cuts are possible. This needs Linux, root and a process started by [RunApart], so that the
// machine's own network is never changed.
//
// Clients connect through a proxy in both cases.
//
// Disks that lose unsynced data need Linux, root and /dev/fuse. Wall clocks cannot be moved: a
// statically linked program takes its time from the kernel, which has one clock for all.
package process
