package objects

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// INV configfile-references-unprinted holds for warnings too.
func TestWarnings_concealReferences(t *testing.T) {
	t.Parallel()
	var printed strings.Builder
	o := &cmdutil.Options{Stderr: &printed, Environ: []string{"WORD=open sesame"}}
	set := newFileSet(o)
	if err := set.Add("f.yaml", []byte("subscriptions: [{keywords: [{env: WORD}]}]")); err != nil {
		t.Fatal(err)
	}
	warn := newWarningPrinter(o, set)
	for range 2 {
		warn("open sesame can never match")
	}
	if got := printed.String(); got != "belfry: warning: {env: WORD} can never match\n" {
		t.Error(got)
	}
}
