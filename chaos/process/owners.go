package process

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"
)

// socketOwners finds the process that has a socket. It remembers the descriptors that it has read:
// if it read all for each connection, the burst of dials after an election would stall the proxies
// of healthy links. The zero value is ready to use.
type socketOwners struct {
	mu      sync.Mutex
	targets map[descriptor]string
	pids    map[string]int // by target
}

type descriptor struct {
	pid  int
	name string
}

// find returns which of the processes has the IPv4 TCP socket with these ends.
func (o *socketOwners) find(local, remote netip.AddrPort, pids map[int]string) (int, error) {
	inode, err := socketInode(local, remote)
	if err != nil {
		return 0, fmt.Errorf("whose connection it is: %w", err)
	}
	socket := fmt.Sprintf("socket:[%d]", inode)
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, ok := pids[o.pids[socket]]; !ok {
		o.scan(pids, o.targets)
	}
	if o.pids[socket] == 0 { // it may have the number of one that was closed
		o.scan(pids, nil)
	}
	if pid, ok := o.pids[socket]; ok {
		return pid, nil
	}
	return 0, errors.New("no node has that connection")
}

// scan lists the descriptors of the processes, and reads those that are not known.
func (o *socketOwners) scan(pids map[int]string, known map[descriptor]string) {
	o.targets, o.pids = make(map[descriptor]string, len(o.targets)), make(map[string]int, len(o.pids))
	for pid := range pids {
		dir := fmt.Sprintf("/proc/%d/fd/", pid)
		fds, err := os.ReadDir(dir)
		if err != nil {
			continue // it has ended
		}
		for _, fd := range fds {
			d := descriptor{pid, fd.Name()}
			target, ok := known[d]
			if !ok {
				if target, err = os.Readlink(dir + d.name); err != nil {
					continue // it was closed
				}
			}
			o.targets[d], o.pids[target] = target, pid
		}
	}
}
