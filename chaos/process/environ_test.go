package process

import (
	"slices"
	"strings"
	"testing"
)

func TestEnviron_leadsToNoBucket(t *testing.T) {
	for _, name := range []string{"AWS_PROFILE", "AWS_EC2_METADATA_DISABLED", "BELFRY_BACKUP_TO", "BELFRY_HISTORY_ARCHIVE", "BELFRY_LOG_LEVEL"} {
		t.Setenv(name, "inherited")
	}
	all := Environ()
	if !slices.Contains(all, "AWS_EC2_METADATA_DISABLED=true") {
		t.Error("the metadata service is not turned off")
	}
	kept := slices.DeleteFunc(all, func(v string) bool { return !strings.HasSuffix(v, "=inherited") })
	if !slices.Equal(kept, []string{"BELFRY_LOG_LEVEL=inherited"}) {
		t.Errorf("a node inherits %q", kept)
	}
}
