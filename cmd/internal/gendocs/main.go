// Command gendocs generates files from the code: docs/reference/configuration.md for "make generate", and
// the files that ship with the binary for "make install" and "make dist".
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"

	"example.com/belfry/config"
)

const usage = `usage:
  gendocs FILE         write the reference of all settings
  gendocs -share DIR   write man pages, completions, a sample configuration
                       and the licences of dependencies
`

func main() {
	share := flag.String("share", "", "")
	flag.Usage = func() { fmt.Fprint(os.Stderr, usage) }
	flag.Parse()
	var err error
	switch {
	case *share != "" && flag.NArg() == 0:
		err = writeShare(context.Background(), *share)
	case *share == "" && flag.NArg() == 1:
		err = writeReference(flag.Arg(0))
	default:
		flag.Usage()
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "gendocs:", err)
		os.Exit(1)
	}
}

func writeReference(path string) error {
	var b bytes.Buffer
	if err := config.WriteDocs(&b); err != nil {
		return err
	}
	return os.WriteFile(path, b.Bytes(), filePerm)
}
