package nodes

import (
	"fmt"
	"math"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
)

const (
	// clockWarnMs is the clock offset, in milliseconds, above which a node gets a warning. Retries and
	// certificates depend on the clock.
	clockWarnMs = 500
	// A disk is shown as nearly full if less than 1/diskWarnParts of it is free.
	diskWarnParts = 10
	// contactWarnMs is the time without contact with the leader, in milliseconds, above which a node
	// gets a warning.
	contactWarnMs = 2000
	// lagWarn is the lag, in log entries, above which a node gets a warning.
	lagWarn = 1000
)

// nodeHealth is a node's own health report, prepared for display.
type nodeHealth struct {
	client.NodeHealth
	Up        string
	Disk      DiskView
	Clock     string
	ClockTone string
	// Certificate is the one of its certificates that most needs attention, or nil.
	Certificate *web.NodeCertificate
}

// DiskView is the disk usage of a node, prepared for display.
type DiskView struct {
	// Used is the used share of the disk, in percent.
	Used float64
	// Free describes the free space, and Tone is its colour: ok, warn or bad.
	Free, Tone string
	// Parts has the size of each kind of data that the node stores.
	Parts []diskPart
	// Error explains why the disk usage could not be read.
	Error string
}

type diskPart struct{ Label, Size string }

// groupHealth is one raft group on one node.
type groupHealth struct {
	NodeID string
	client.GroupHealth
	Behind, BehindTone   string
	Contact, ContactTone string
}

// addHealth adds the nodes' health reports. If they cannot be loaded, the rest of the page is still
// shown.
func (c *clusterView) addHealth(v *web.Visit) {
	h, err := v.ClusterHealth()
	if err != nil {
		c.Missing = "Could not load node health: " + err.Error()
		return
	}
	c.Unreachable = h.Unreachable
	if len(c.Nodes) > 1 && h.History.State != "" {
		c.Tiles = append(c.Tiles, historyTile(h.History))
	}
	if h.Backups.IntervalSeconds > 0 {
		c.Tiles = append(c.Tiles, backupTile(h.Backups, h.At))
	}
	for _, n := range h.Nodes {
		row := nodeHealth{NodeHealth: n, Up: format.Duration(time.Duration(n.UptimeSeconds * float64(time.Second))), Disk: DiskOf(n.Disk)}
		row.Clock, row.ClockTone = clockOf(n)
		row.Certificate = web.FirstNodeCertificate(v.Now(), client.ClusterHealth{Nodes: []client.NodeHealth{n}})
		c.Health = append(c.Health, row)
		for _, g := range n.Groups {
			c.Groups = append(c.Groups, groupOf(n.NodeID, g))
		}
	}
}

// historyTile returns the tile that shows whether a node can be replaced without losing history.
func historyTile(h client.HistoryHealth) web.Tile {
	t := web.Tile{Label: "History copies", Value: "none", Note: "they need at least two nodes", Tone: "warn"}
	switch h.State {
	case client.HistoryCopied:
		t.Value, t.Note, t.Tone = "complete", "any one node can be replaced", "ok"
	case client.HistoryCopying:
		t.Value, t.Note = "in progress", "do not replace a node yet"
		if h.UncopiedBytes > 0 {
			t.Value = bytesOf(h.UncopiedBytes) + " left"
		}
	case client.HistoryWaiting:
		t.Value, t.Note = "waiting", "no report from "+strings.Join(h.WaitingFor, ", ")
	case client.HistoryNoCopies:
	}
	return t
}

// backupTile returns the tile that shows the age of the last scheduled backup.
func backupTile(h client.BackupHealth, now time.Time) web.Tile {
	t := web.Tile{Label: "Last backup", Value: "none yet", Note: "the first one is due", Tone: "warn"}
	if !h.LastAt.IsZero() {
		t.Value, t.Note, t.Tone = format.Duration(now.Sub(h.LastAt))+" ago", "on schedule", "ok"
	}
	if h.Overdue {
		t.Note, t.Tone = "overdue", "bad"
	}
	return t
}

// DiskOf prepares a node's disk usage for display. The tone is "bad" if the free space is below the
// minimum for accepting events, and "warn" if it is below twice that minimum or a tenth of the disk.
func DiskOf(d client.DiskHealth) DiskView {
	out := DiskView{Error: d.Error, Tone: "ok", Free: bytesOf(d.FreeBytes) + " of " + bytesOf(d.TotalBytes) + " free"}
	if d.TotalBytes > 0 {
		out.Used = 100 * float64(d.TotalBytes-d.FreeBytes) / float64(d.TotalBytes)
	}
	switch {
	case d.FreeBytes < d.MinFreeBytes:
		out.Tone = "bad"
		out.Free += ": events are rejected below " + bytesOf(d.MinFreeBytes)
	case d.FreeBytes < 2*d.MinFreeBytes, d.FreeBytes < d.TotalBytes/diskWarnParts:
		out.Tone = "warn"
	}
	for _, p := range []struct {
		label string
		bytes int64
	}{
		{"raft logs and snapshots", d.RaftBytes}, {"configuration", d.ConfigBytes}, {"pending deliveries", d.OutboxBytes}, {"attempts", d.AttemptsBytes}, {"other files", d.OtherBytes},
	} {
		out.Parts = append(out.Parts, diskPart{p.label, bytesOf(p.bytes)})
	}
	return out
}

// clockOf describes the offset of a node's clock from that of the node that serves the page.
func clockOf(n client.NodeHealth) (words, tone string) {
	if n.ClockOffsetMs == nil {
		return "reference clock", ""
	}
	wrong := 0.0
	if n.ClockErrorMs != nil {
		wrong = *n.ClockErrorMs
	}
	off := math.Abs(*n.ClockOffsetMs)
	if off <= wrong {
		return "in sync, within " + format.Milliseconds(wrong), "ok"
	}
	side := "ahead"
	if *n.ClockOffsetMs < 0 {
		side = "behind"
	}
	tone = "ok"
	if off-wrong > clockWarnMs {
		tone = "warn"
	}
	return fmt.Sprintf("%s %s, within %s", format.Milliseconds(off), side, format.Milliseconds(wrong)), tone
}

func groupOf(node string, g client.GroupHealth) groupHealth {
	out := groupHealth{NodeID: node, GroupHealth: g, Behind: "–", Contact: "never", ContactTone: "bad"}
	if g.Lag != nil {
		out.Behind = format.Number(*g.Lag)
		if *g.Lag > lagWarn {
			out.BehindTone = "warn"
		}
	}
	if g.LeaderContactMs != nil {
		out.Contact, out.ContactTone = format.Milliseconds(*g.LeaderContactMs)+" ago", ""
		if *g.LeaderContactMs > contactWarnMs {
			out.ContactTone = "warn"
		}
	}
	return out
}

// bytesOf formats a number of bytes in the largest binary unit that it fills.
func bytesOf(n int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	x, i := float64(n), 0
	for x >= 1024 && i < len(units)-1 {
		x, i = x/1024, i+1
	}
	if i == 0 || x >= 100 {
		return fmt.Sprintf("%.0f %s", x, units[i])
	}
	return fmt.Sprintf("%.1f %s", x, units[i])
}

// digestGroup is one kind of state with the digests of the nodes.
type digestGroup struct {
	Title  string
	Rows   []digestRow
	Tone   string
	Result string
	// Unreachable names the nodes that did not respond. Missing explains why no digests could be
	// loaded.
	Unreachable []string
	Missing     string
}

type digestRow struct {
	client.Digest
	Same string // in words
	Tone string
}

// digestsView compares the states of the nodes.
type digestsView struct{ Groups []digestGroup }

func showDigests(v *web.Visit) (*web.Answer, error) {
	var view digestsView
	events, err := v.API.EventGroups(v.Ctx())
	if err != nil {
		return nil, err
	}
	states := []web.Option{{Value: client.GroupConfig, Label: "Configuration"}, {Value: client.GroupEvents, Label: "Pending deliveries and dead letters"}}
	for _, g := range events.Added() {
		states = append(states, web.Option{Value: g.Group, Label: "Pending deliveries and dead letters in " + g.Group})
	}
	for _, g := range states {
		d, err := v.API.Digests(v.Ctx(), g.Value, "")
		row := digestGroup{Title: g.Label, Unreachable: d.Unreachable}
		if err != nil {
			row.Missing, row.Tone = err.Error(), "warn"
		} else {
			row.compare(d.Digests)
		}
		view.Groups = append(view.Groups, row)
	}
	return v.Show(view).Under("Cluster", web.At("/cluster")), nil
}

// compare compares each digest with the others of the same log index. It does not say which one is
// right, because two nodes alone cannot show that.
func (g *digestGroup) compare(ds []client.Digest) {
	equal, differ, alone := 0, 0, 0
	for _, d := range ds {
		row := digestRow{Digest: d}
		same, other := 0, 0
		for _, o := range ds {
			if d.NodeID == o.NodeID || d.Index != o.Index || d.SHA256 == "" || o.SHA256 == "" {
				continue
			}
			if d.SHA256 == o.SHA256 {
				same++
			} else {
				other++
			}
		}
		switch {
		case d.SHA256 == "":
			row.Same, row.Tone = d.Error, "warn"
		case other > 0:
			row.Same, row.Tone = fmt.Sprintf("differs from %s", format.Plural(other, "node", "nodes")), "bad"
			differ++
		case same > 0:
			row.Same, row.Tone = fmt.Sprintf("matches %s", format.Plural(same, "node", "nodes")), "ok"
			equal++
		default:
			row.Same = "no other node is at this index"
			alone++
		}
		g.Rows = append(g.Rows, row)
	}
	switch {
	case differ > 0:
		g.Tone, g.Result = "bad", "Nodes at the same index have different states. One is corrupted. Stop the node that differs from the majority, move its data directory aside, and start it with a new join token or, without --auto-tls, with --join."
	case equal > 0 && alone == 0 && len(g.Unreachable) == 0 && equal == len(ds):
		g.Tone, g.Result = "ok", "All nodes have the same state."
	case equal > 0:
		g.Tone, g.Result = "info", strings.TrimSpace(fmt.Sprintf("%s at the same index have the same state; the others could not be compared.", format.Plural(equal, "node", "nodes")))
	default:
		g.Tone, g.Result = "info", "No two nodes were at the same index, so their states could not be compared. Reload to try again."
	}
}
