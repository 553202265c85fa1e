package datafile

import (
	"fmt"
	"strings"
	"syscall"
)

// resourceErrors are the system errors that say nothing about the content of a file. ENFILE comes
// before EMFILE, whose text is a prefix of its text.
var resourceErrors = []syscall.Errno{
	syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG, syscall.EROFS, syscall.ENFILE, syscall.EMFILE,
	syscall.ENOMEM, syscall.ENOLCK, syscall.EAGAIN, syscall.EACCES, syscall.EPERM,
}

// Lacking returns the error of the operating system if reason, an error or the value of a panic,
// is a lack of memory, descriptors, space or permission, and otherwise nil. It looks at the
// text, which is all that raft and bbolt pass on.
func Lacking(reason any) error {
	text := fmt.Sprint(reason)
	for _, e := range resourceErrors {
		if strings.Contains(text, e.Error()) {
			return e
		}
	}
	return nil
}

// Suspect appends AdviceDamaged to an error about a file of the data directory, unless Lacking finds
// that the machine is short of a resource.
//
// INV datafile-lack-is-no-damage: nobody is told to give up data that is sound.
func Suspect(err error) error {
	if Lacking(err) != nil {
		return err
	}
	return fmt.Errorf("%w; if it is damaged, %s", err, AdviceDamaged)
}
