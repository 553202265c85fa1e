//go:build !linux

package webhook

import "net"

const canPeek = false

func quiet(net.Conn) bool { return true }

func ignored(net.Conn) bool { return false }
