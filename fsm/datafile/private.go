package datafile

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strconv"
	"syscall"
)

// packageGroup is the group that the packages run the node with.
const packageGroup = "belfry"

// CheckPrivate returns an error unless a file is fit to hold a secret: besides its owner, only
// a group of this process may read it, and nobody may change it. The error is the
// predicate of a sentence about the file at path, and names the remedy.
func CheckPrivate(path string, info fs.FileInfo) error {
	return checkPrivate(path, info, ownGroup)
}

// CheckPrivateMode is CheckPrivate for any group. It is for commands that change a file
// on behalf of a node, whose groups they do not know.
func CheckPrivateMode(path string, info fs.FileInfo) error {
	return checkPrivate(path, info, func(int) bool { return true })
}

func checkPrivate(path string, info fs.FileInfo, own func(gid int) bool) error {
	const groupRead, others = 0o040, 0o077
	mode := info.Mode().Perm()
	if beyond := mode & others &^ groupRead; beyond != 0 {
		how := "read"
		if beyond&0o004 == 0 {
			how = "changed or run"
		}
		return fmt.Errorf("can be %s by others (mode %04o): run \"chmod 600 %s\", or chmod 640 if the node reads it through its group", how, mode, path)
	}
	if st, ok := info.Sys().(*syscall.Stat_t); mode&groupRead != 0 && ok && !own(int(st.Gid)) {
		return fmt.Errorf("can be read by others (mode %04o, and this process is not in its group %d): run this as the node's user, give the file that user's group, or run \"chmod 600 %s\"", mode, st.Gid, path)
	}
	return nil
}

// ownGroup reports whether the process is in a group. Kubernetes makes fsGroup a
// supplementary one. Root checks and restores for the node of the packages.
func ownGroup(gid int) bool {
	if groups, _ := os.Getgroups(); gid == os.Getegid() || slices.Contains(groups, gid) { // without the list, the first group counts alone
		return true
	}
	if os.Geteuid() != 0 {
		return false
	}
	g, err := user.LookupGroup(packageGroup)
	return err == nil && g.Gid == strconv.Itoa(gid)
}
