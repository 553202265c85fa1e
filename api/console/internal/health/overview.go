package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/access"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/nodes"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The maximum lengths of the overview's lists.
const (
	worstMost  = 8
	recentMost = 8
	expiryMost = 20
)

func overviewScreens() []web.Screen {
	return []web.Screen{{
		Path: "/", File: "overview.html", Title: "Overview", ForOperators: true, Scripts: ChartScripts, Get: showOverview,
	}}
}

// overviewView is the health of the account's deliveries and of the cluster, as far as the caller may
// see them. Parts that could not be loaded are nil.
type overviewView struct {
	Statistics
	Usage  []web.ExportLink
	Stats  *event.Stats
	Worst  []destination
	Expiry []expiring
	// ExpiryMore counts the certificates about to expire that are not shown.
	ExpiryMore int
	ExpiryRead bool
	Nodes      []client.Node
	Leader     string
	// Live is the number of live voters, and Voters that of all voters. Lag is how many log entries
	// the slowest node is behind.
	Live, Voters int
	Lag          uint64
	Partitions   int
	// Disk is the disk in the worst state, or nil if none is known.
	Disk *nodeDisk
	// Certificate is the node certificate that most needs attention, or nil if there is none.
	Certificate *web.NodeCertificate
	Recent      []access.AuditRow
	Attention   *attention
	// Missing lists the parts that could not be loaded, with the reasons.
	Missing []string
	// Fresh reports whether the account has no profiles yet.
	Fresh bool
}

// destination is a profile with its figures.
type destination struct {
	event.ProfileStats
	Verdict verdict
	// Failing counts the attempts that did not succeed.
	Failing int64
	// Oldest is the age of the oldest pending delivery, or empty if there is none.
	Oldest string
}

type expiring struct {
	client.Certificate
	Left string
	Tone string
}

func showOverview(v *web.Visit) (*web.Answer, error) {
	o := overviewView{Statistics: Statistics{Period: PeriodOf(v, "5m")}}
	events, operator := v.Can(model.ScopeEventsRead), v.Can(model.ScopeAdminCluster)
	var stats func() (client.Stats, error)
	var series func() (event.Series, error)
	var health func() (client.ClusterHealth, error)
	if events {
		stats = web.Ahead(func() (client.Stats, error) {
			return v.API.Stats(v.Ctx(), o.Period.Length, client.StatsFilter{Sort: "failing", Size: worstMost})
		})
		series = web.Ahead(func() (event.Series, error) { return v.API.Series(v.Ctx(), "", o.Period.charted()) })
	}
	if operator {
		health = web.Ahead(v.ClusterHealth)
	}
	if events {
		o.addAttention(v)
		o.addStats(v, stats)
		if s, err := series(); o.missing("chart data", err) {
			o.addAccepted(s)
		}
		o.Usage = usageLinks(false)
	}
	if v.Can(model.ScopeSubscriptionsRead) {
		o.addCertificates(v)
		o.addFresh(v)
	}
	if operator {
		h, err := health()
		o.missing("node disks", err)
		o.addCluster(v, h.Unreachable)
		o.addDisk(h)
		o.Certificate = web.FirstNodeCertificate(v.Now(), h)
	}
	if v.Can(model.ScopeAuditRead) {
		p, err := v.API.Audit(v.Ctx(), v.Caller.AccountID, client.Read{Size: model.MaxPageSize})
		if o.missing("audit log", err) {
			for _, r := range p.Results {
				if r.Action != "account.view" && !strings.HasSuffix(r.Action, ".mismatch") && len(o.Recent) < recentMost { // these actions change nothing
					o.Recent = append(o.Recent, access.AuditRowOf(r, v.InPortal()))
				}
			}
		}
	}
	return v.Show(&o), nil
}

// missing records a non-nil err as the reason why a part could not be loaded. It reports whether err
// is nil.
func (o *overviewView) missing(what string, err error) bool {
	if err != nil {
		o.Missing = append(o.Missing, what+": "+err.Error())
	}
	return err == nil
}

func (o *overviewView) addStats(v *web.Visit, read func() (client.Stats, error)) {
	st, err := read()
	if !o.missing("delivery statistics", err) {
		return
	}
	o.Stats = &st.Stats
	o.addTotal(v, st, st.Total)
	for _, p := range st.Profiles {
		d := rowOfStats(p, v.Now())
		if d.Failing > 0 || p.Backlog > 0 {
			d.Verdict = readWebhooks(v, "", nil).Of(p.ProfileID)
			o.Worst = append(o.Worst, d)
		}
	}
	if len(st.Unreachable) > 0 {
		o.Missing = append(o.Missing, v.Unreached("latest statistics", len(st.Unreachable)))
	}
}

func (o *overviewView) addCertificates(v *web.Visit) {
	p, err := ExpiringCertificates(v, client.Read{})
	if o.ExpiryRead = o.missing("certificates", err); !o.ExpiryRead {
		return
	}
	for _, k := range p.Results {
		left := time.UnixMilli(k.ValidUntil).Sub(v.Now())
		e := expiring{Certificate: k, Left: "expires in " + format.Duration(left), Tone: "warn"}
		if left <= 0 {
			e.Left, e.Tone = "expired", "bad"
		}
		o.Expiry = append(o.Expiry, e)
	}
	slices.SortFunc(o.Expiry, func(a, b expiring) int { return cmp.Compare(a.ValidUntil, b.ValidUntil) })
	o.Expiry = o.Expiry[:min(len(o.Expiry), expiryMost)]
	o.ExpiryMore = p.Paging.TotalResults - len(o.Expiry)
}

// addFresh sets Fresh if the account has no profiles.
func (o *overviewView) addFresh(v *web.Visit) {
	p, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{}, client.Read{Size: 1})
	o.Fresh = o.missing("profiles", err) && p.Paging.TotalResults == 0
}

func (o *overviewView) addCluster(v *web.Visit, unreachable []string) {
	members, err := v.API.Nodes(v.Ctx())
	if o.missing("nodes", err) {
		o.Nodes = members
	}
	var first, last uint64
	for i, n := range members {
		members[i].Live = n.Live && !slices.Contains(unreachable, n.NodeID) // its lease may not have ended yet
		if n.Voter {
			o.Voters++
			if members[i].Live {
				o.Live++
			}
		}
		if n.Role == "LEADER" {
			o.Leader = n.NodeID
		}
		if i == 0 || n.AppliedIndex < first {
			first = n.AppliedIndex
		}
		last = max(last, n.AppliedIndex)
	}
	o.Lag = last - first
	if ps, err := v.API.Partitions(v.Ctx()); o.missing("partitions", err) {
		o.Partitions = len(ps)
	}
}

// addDisk picks the disk with the worst tone, and among those the fullest. Nodes that did not respond
// are left out, because the page already shows them as unreachable.
func (o *overviewView) addDisk(h client.ClusterHealth) {
	worse := []string{"ok", "warn", "bad"}
	for _, n := range h.Nodes {
		d := nodeDisk{n.NodeID, nodes.DiskOf(n.Disk)}
		if d.Error != "" {
			d.Tone = "bad"
		}
		if o.Disk == nil || cmp.Or(cmp.Compare(slices.Index(worse, d.Tone), slices.Index(worse, o.Disk.Tone)), cmp.Compare(d.Used, o.Disk.Used)) > 0 {
			o.Disk = &d
		}
	}
}

// nodeDisk is the disk of a node.
type nodeDisk struct {
	NodeID string
	nodes.DiskView
}

// Quorum reports whether enough voters are alive.
func (o *overviewView) Quorum() bool { return o.Live > o.Voters/2 }
