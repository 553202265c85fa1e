package process

import (
	"os"
	"slices"
	"strings"
)

// Environ returns the environment for a node under test: that of this process, without the
// settings that would make the node write to the bucket or folder of whoever runs the test.
func Environ() []string {
	return append(slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "AWS_") || strings.HasPrefix(v, "BELFRY_HISTORY_ARCHIVE") || strings.HasPrefix(v, "BELFRY_BACKUP_")
	}), "AWS_EC2_METADATA_DISABLED=true")
}
