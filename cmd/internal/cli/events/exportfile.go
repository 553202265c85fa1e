package events

import (
	"errors"
	"fmt"
	"io"
	"os"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

func exportFormOf(name string) (client.ExportForm, error) {
	form := map[string]client.ExportForm{"csv": client.CSV, "ndjson": client.NDJSON}[name]
	if form == "" {
		return "", cmdutil.Usagef("--format must be csv or ndjson, got %q", name)
	}
	return form, nil
}

// writeOut gives write the new file of --out, or the standard output. A file to which a
// failed command has written nothing is removed, so that it can be run again.
func writeOut(o *cmdutil.Options, out string, write func(io.Writer) error) error {
	if out == "" || out == "-" {
		return write(o.Stdout)
	}
	f, err := os.OpenFile(out, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // the path is the caller's own argument
	if err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	if err = write(f); err != nil {
		if size, _ := f.Seek(0, io.SeekCurrent); size == 0 {
			err = errors.Join(err, os.Remove(out))
		}
	}
	return errors.Join(err, f.Close())
}
