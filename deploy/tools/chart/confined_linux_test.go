package chart

import (
	"os"
	"syscall"
)

// confined makes a process the first one of a container with that root folder and user.
func confined(root string, uid, gid, fsGroup int) *syscall.SysProcAttr {
	a := &syscall.SysProcAttr{Chroot: root, Cloneflags: syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	if os.Geteuid() == 0 {
		a.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid), Groups: []uint32{uint32(fsGroup)}}
		return a
	}
	a.Cloneflags |= syscall.CLONE_NEWUSER
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: uid, HostID: os.Geteuid(), Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: fsGroup, HostID: os.Getegid(), Size: 1}}
	return a
}
