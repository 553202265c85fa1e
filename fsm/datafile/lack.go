package datafile

import (
	"fmt"
	"strings"
	"syscall"
)

// lacks are the errors that say nothing about the content of a file. The text of EMFILE
// begins that of ENFILE.
var lacks = []syscall.Errno{
	syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG, syscall.EROFS, syscall.ENFILE, syscall.EMFILE,
	syscall.ENOMEM, syscall.ENOLCK, syscall.EAGAIN, syscall.EACCES, syscall.EPERM,
}

// Lacking returns the error of the operating system if reason, an error or the value of a panic,
// is a lack of memory, descriptors, space or permission, and otherwise nil. It looks at the
// text, which is all that raft and bbolt pass on.
func Lacking(reason any) error {
	text := fmt.Sprint(reason)
	for _, e := range lacks {
		if strings.Contains(text, e.Error()) {
			return e
		}
	}
	return nil
}

// Suspect adds the advice on damage to an error over a file of a node, unless the machine lacks something.
//
// INV datafile-lack-is-no-damage: nobody is told to give up data that is sound.
func Suspect(err error) error {
	if Lacking(err) != nil {
		return err
	}
	return fmt.Errorf("%w; if it is damaged, %s", err, AdviceDamaged)
}
