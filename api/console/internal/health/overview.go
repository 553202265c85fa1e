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

// What the overview looks at.
const (
	worstMost  = 8
	recentMost = 8
	expiryMost = 20
)

func overviewScreens() []web.Screen {
	return []web.Screen{{
		Path: "/", File: "overview.html", Title: "Overview", Scripts: ChartScripts, Nav: &web.NavItem{Group: web.NavTop, Label: "Overview", Icon: "gauge", Key: 'o'}, Get: showOverview,
	}}
}

// overviewView is the health of the account's deliveries and of the cluster,
// as far as the caller may see them. What could not be read is nil.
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
	// Live and Voters count the nodes; Lag is how many entries the last one is
	// behind.
	Live, Voters int
	Lag          uint64
	Partitions   int
	// Disk is the fullest one; nil: not known.
	Disk *nodeDisk
	// Certificate is that of a node which needs a look first; nil: there is none.
	Certificate *web.NodeCertificate
	Recent      []access.AuditRow
	Attention   *attention
	// Missing says what could not be read, and why.
	Missing []string
	// Fresh: nothing has been set up yet.
	Fresh bool
}

// destination is a profile with its figures.
type destination struct {
	event.ProfileStats
	Verdict verdict
	// Failing counts the attempts that did not succeed.
	Failing int64
	// Oldest is how long its oldest pending delivery has waited; empty: there is none.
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
				if r.Action != "account.view" && !strings.HasSuffix(r.Action, ".mismatch") && len(o.Recent) < recentMost { // those are no changes
					o.Recent = append(o.Recent, access.AuditRowOf(r, v.InPortal()))
				}
			}
		}
	}
	return v.Show(&o), nil
}

// missing notes what could not be read. It reports whether it could.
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
	p, err := EndingCertificates(v, client.Read{})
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

// addFresh finds out whether there is anything yet.
func (o *overviewView) addFresh(v *web.Visit) {
	p, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{}, client.Read{Size: 1})
	o.Fresh = o.missing("profiles", err) && p.Paging.TotalResults == 0
}

func (o *overviewView) addCluster(v *web.Visit, unreachable []string) {
	nodes, err := v.API.Nodes(v.Ctx())
	if o.missing("nodes", err) {
		o.Nodes = nodes
	}
	var first, last uint64
	for i, n := range nodes {
		nodes[i].Live = n.Live && !slices.Contains(unreachable, n.NodeID) // its lease may not have ended yet
		if n.Voter {
			o.Voters++
			if nodes[i].Live {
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

// addDisk finds the node whose disk has least room. The nodes that did not
// answer are among those that the page shows as not reachable.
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
