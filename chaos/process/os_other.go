//go:build !linux

package process

import (
	"errors"
	"net/netip"
	"os"
)

func signalPause(*os.Process, bool) {}

// socketInode needs the tables of Linux.
func socketInode(_, _ netip.AddrPort) (uint32, error) { return 0, errors.ErrUnsupported }
