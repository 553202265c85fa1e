package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra/doc"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/config"
)

const (
	dirPerm  = 0o755
	filePerm = 0o644 // documentation is for everybody
)

// writeShare writes what a package has beside the binary: man1/*.1, bash, zsh
// and fish completions, belfry.yaml and LICENSES.txt.
func writeShare(ctx context.Context, dir string) error {
	man := filepath.Join(dir, "man1")
	if err := os.MkdirAll(man, dirPerm); err != nil {
		return err
	}
	made, err := sourceDate()
	if err != nil {
		return err
	}
	root := cli.Root()
	root.DisableAutoGenTag = true
	header := &doc.GenManHeader{Title: "BELFRY", Section: "1", Source: "belfry", Manual: "belfry", Date: &made}
	if err := doc.GenManTree(root, header, man); err != nil {
		return err
	}
	for name, write := range map[string]func(*bytes.Buffer) error{
		"belfry.bash":  func(b *bytes.Buffer) error { return root.GenBashCompletionV2(b, true) },
		"_belfry":      func(b *bytes.Buffer) error { return root.GenZshCompletion(b) },
		"belfry.fish":  func(b *bytes.Buffer) error { return root.GenFishCompletion(b, true) },
		"belfry.yaml":  func(b *bytes.Buffer) error { return config.WriteSample(b, "/var/lib/belfry") },
		"LICENSES.txt": func(b *bytes.Buffer) error { return writeLicences(ctx, b) },
	} {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), b.Bytes(), filePerm); err != nil {
			return err
		}
	}
	return nil
}

// sourceDate is the date that man pages bear. SOURCE_DATE_EPOCH makes packages
// reproducible: https://reproducible-builds.org/specs/source-date-epoch/
func sourceDate() (time.Time, error) {
	text := os.Getenv("SOURCE_DATE_EPOCH")
	if text == "" {
		return time.Now().UTC(), nil
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("SOURCE_DATE_EPOCH must be seconds since 1970, is %q", text)
	}
	return time.Unix(seconds, 0).UTC(), nil
}
