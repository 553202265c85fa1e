//go:build !linux

package chart

import "syscall"

// confined is nil: only Linux has containers.
func confined(string, int, int, int) *syscall.SysProcAttr { return nil }
