package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
)

// MinIO lists nothing below a prefix while a file has the prefix's own name, but still serves the
// files there. So a pointer file with a fixed name holds the name of the last backup. The pointer file
// sorts before the backups, and their lifecycle rule covers it.
const (
	pointerName    = nameStart + "0-last.txt"
	maxPointerSize = 128 // bytes of the pointer file that are read
)

// writePointer stores the name of a new backup in the pointer file, if a file with the prefix's name
// hides the listing or the bucket does not allow checking for such a file.
func (p *Place) writePointer(ctx context.Context, name string) {
	if hidden, err := p.bucket.Has(ctx, ""); hidden || errors.Is(err, fs.ErrPermission) {
		_ = p.bucket.PutText(ctx, pointerName, name) // the backup is stored, and a bucket may forbid replacing
	}
}

// readPointer returns the backup name in the pointer file, or "" if there is no valid one.
func (p *Place) readPointer(ctx context.Context) string {
	f, err := p.bucket.Get(ctx, pointerName)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	name, err := io.ReadAll(io.LimitReader(f, maxPointerSize))
	if err != nil || !datedName.Match(name) {
		return ""
	}
	return string(name)
}
