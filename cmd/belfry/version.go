package main

import (
	"cmp"
	_ "embed"
	"strings"
)

// sourceVersion is the version of the source. Those of binaries, packages and the chart follow from it.
//
//go:embed VERSION
var sourceVersion string

// version is set by the linker, as in -X main.version=1.2.3. The Makefile passes what
// deploy/package/version.sh prints.
var version = ""

func currentVersion() string {
	return cmp.Or(version, strings.TrimSpace(sourceVersion))
}
