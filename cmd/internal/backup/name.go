package backup

import (
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// A dated name has the time of the backup, the cluster, and a mark if the schedule took it:
// belfry-20260131T020000.000Z-1955135a2e0-scheduled.backup. Names sort by their time.
const (
	nameStart     = "belfry-"
	nameTime      = "20060102T150405.000Z"
	nameScheduled = "-scheduled"
	nameEnd       = ".backup"
)

// datedName also matches the API's downloads, which lack milliseconds and cluster, and temporary files.
var datedName = regexp.MustCompile(`^belfry-(\d{8}T\d{6})(?:\.\d{3})?Z(?:-([0-9a-f]{1,12}))?(-scheduled)?\.backup(\.\d+\.part)?$`)

// nameInfo holds the parts of a dated name.
type nameInfo struct {
	at              time.Time // zero if the digits are not a valid time
	cluster         string    // the cluster's creation time, as Unix milliseconds in hexadecimal; empty if unknown
	scheduled, part bool      // taken by the schedule; a temporary file
}

func parseName(name string) (d nameInfo, ok bool) {
	m := datedName.FindStringSubmatch(name)
	if m == nil {
		return d, false
	}
	at, _ := time.Parse("20060102T150405", m[1])
	return nameInfo{at: at, cluster: m[2], scheduled: m[3] != "", part: m[4] != ""}, true
}

func makeName(at, clusterCreated time.Time, scheduled bool) string {
	name := nameStart + at.UTC().Format(nameTime)
	if ms := clusterCreated.UnixMilli(); ms > 0 {
		name += fmt.Sprintf("-%x", ms)
	}
	if scheduled {
		name += nameScheduled
	}
	return name + nameEnd
}

// describe identifies the backup's cluster by its creation time, for error messages.
func (d nameInfo) describe() string {
	ms, err := strconv.ParseInt(d.cluster, 16, 64)
	if err != nil {
		return "cluster unknown"
	}
	return "cluster created " + time.UnixMilli(ms).UTC().Format(time.RFC3339)
}
