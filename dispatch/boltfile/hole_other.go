//go:build !linux

package boltfile

import (
	"errors"
	"io/fs"
	"os"
)

const readAhead = 0

func punchHole(*os.File, int64, int64) error { return errors.ErrUnsupported }

func allocated(f fs.FileInfo) int64 { return f.Size() }
