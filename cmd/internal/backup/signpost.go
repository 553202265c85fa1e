package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
)

// MinIO lists nothing below a prefix while a file has the prefix's own name, but still serves the
// files there. So a signpost with a fixed name has the name of the last backup. It sorts before
// the backups, and their lifecycle rule covers it.
const (
	signpost    = nameStart + "0-last.txt"
	maxSignpost = 128 // bytes that are read of it
)

// writeSignpost points to a new backup if a file hides it, or if the bucket refuses to say.
func (p *Place) writeSignpost(ctx context.Context, name string) {
	if hidden, err := p.bucket.Has(ctx, ""); hidden || errors.Is(err, fs.ErrPermission) {
		_ = p.bucket.Note(ctx, signpost, name) // the backup is stored, and a bucket may forbid replacing
	}
}

// readSignpost returns the name of a backup below the prefix, or "".
func (p *Place) readSignpost(ctx context.Context) string {
	f, err := p.bucket.Get(ctx, signpost)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	name, err := io.ReadAll(io.LimitReader(f, maxSignpost))
	if err != nil || !datedName.Match(name) {
		return ""
	}
	return string(name)
}
