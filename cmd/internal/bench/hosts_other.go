//go:build !linux

package bench

import (
	"errors"
	"syscall"
)

// onlyLoopback fails: other systems have 127.0.0.1 alone unless root adds addresses.
func onlyLoopback(string, string, syscall.RawConn) error { return errors.ErrUnsupported }
