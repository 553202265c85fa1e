package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// RefusingFor is how long after the last rejection events still count as being rejected. It is
	// twice the longest Retry-After.
	RefusingFor = time.Minute
	// fleetFor is how long pages reuse the nodes' health reports. An open page refreshes them in the
	// background, so that the next page does not wait for a node that hangs.
	fleetFor = 6 * time.Second
	// unavailable is all that a customer learns of a failure of the cluster.
	unavailable = "The service is temporarily unavailable"
)

// StatusLine is the line at the top of every page. On the overview its first statement is the page's
// answer, so the two cannot disagree.
//
// INV console-no-false-green: it is green only if all that the caller may see was read and is well.
type StatusLine struct {
	Items []statusItem // worst first
	// Others are the nodes that a page offers when its own has stopped answering.
	Others []client.Node
	// Operator reports whether the caller may see the cluster. Nobody else is told about nodes.
	Operator bool
	// Answers reports whether the line is that of the overview.
	Answers bool

	v        *Visit
	refusing bool // the line already says that events are being rejected
}

// statusItem is one statement: Text in bold, with a link if there is more to see, and then Why.
type statusItem struct{ Tone, Text, Why, Href string }

// byUrgency lists the tones, most urgent first.
var byUrgency = []string{"bad", "warn", "ok"}

// Status reads the current state and returns the status line.
func (p *Page) Status() *StatusLine {
	s := &StatusLine{v: p.v, Operator: p.v.Can(model.ScopeAdminCluster)}
	s.Answers = p.v.screen.Path == "/" || p.v.screen.Path == statePath && p.v.Query(answerParam) != ""
	if s.Operator {
		s.addNodes()
	}
	s.addReadiness()
	if p.v.Can(model.ScopeEventsRead) {
		s.addDeliveries()
	}
	slices.SortStableFunc(s.Items, func(a, b statusItem) int { return slices.Index(byUrgency, a.Tone) - slices.Index(byUrgency, b.Tone) })
	if s.Tone() != "ok" {
		s.Items = slices.DeleteFunc(s.Items, func(i statusItem) bool { return i.Tone == "ok" })
	}
	if text := s.summary(); s.Answers && text != "" {
		s.Items = slices.Insert(s.Items, 0, statusItem{Tone: s.Tone(), Text: text})
	}
	return s
}

// summary returns one sentence for all statements, or "" if the first of them says all that is known.
func (s *StatusLine) summary() string {
	switch {
	case s.Tone() == "ok" && s.v.Can(model.ScopeEventsRead):
		return "Everything is all right."
	case s.Tone() != "ok" && len(s.Items) > 1:
		return "Several things need attention."
	}
	return ""
}

// answerParam is the query parameter that asks statePath for the line of the overview.
const answerParam = "answer"

// Source returns the address from which an open page renews the line.
func (s *StatusLine) Source() string {
	if s.Answers {
		return At(statePath) + "?" + answerParam + "=true"
	}
	return At(statePath)
}

// Tone returns the tone of the worst statement, or "" if the caller may see nothing to judge by.
func (s *StatusLine) Tone() string {
	if len(s.Items) == 0 {
		return ""
	}
	return s.Items[0].Tone
}

func (s *StatusLine) add(tone, href, text, why string) {
	if why != "" {
		why = strings.TrimSuffix(why, ".") + "."
	}
	s.Items = append(s.Items, statusItem{tone, text, why, href})
}

// linkFor returns the address of a screen, or "" if the caller lacks its scope.
func (s *StatusLine) linkFor(scope model.Scope, path string) string {
	if !s.v.Can(scope) {
		return ""
	}
	return At(path)
}

// overview returns the address of the overview, or "" on that page and in the portal, where no link
// leads to it.
func (s *StatusLine) overview() string {
	if s.Answers || s.v.InPortal() {
		return ""
	}
	return At("/")
}

// addReadiness reports that this node cannot make changes or accept events, even if no request has
// failed yet.
func (s *StatusLine) addReadiness() {
	why := format.Sentence(s.v.c.readiness(s.v.Ctx(), false).refusing)
	if s.v.Outage != "" {
		why = "This node has no quorum: " + s.v.Outage
		s.add("warn", "", "Read-only.", "Changes are temporarily unavailable")
	}
	if s.refusing = why != ""; !s.refusing {
		return
	}
	if !s.Operator {
		why = unavailable
	}
	s.add("bad", "", "Events are being rejected.", why)
}

// RefusalReason returns the reason why events were rejected, worded for the caller's scopes.
func RefusalReason(v *Visit, r event.Refusal) string {
	if v.Can(model.ScopeAdminCluster) || r.Code == string(model.CodeLimit) {
		return format.Sentence(r.Reason)
	}
	return unavailable
}

func (s *StatusLine) addDeliveries() {
	v, all := s.v, s.v.OverseesAll()
	h := v.Health(0)
	if h.Err != nil {
		s.add("warn", "", "Delivery status is unknown.", "")
		return
	}
	if len(h.Unreachable) > 0 && !slices.ContainsFunc(s.Items, func(i statusItem) bool { return i.Tone != "ok" }) {
		s.add("warn", "", "Recent metrics may be incomplete.", "")
	}
	one, many, failing := "webhook", "webhooks", s.overview()
	if v.InPortal() {
		one, many, failing = "endpoint", "endpoints", s.linkFor(model.ScopeSubscriptionsRead, "/endpoints")
	}
	s.addRefusals(h.Health, all)
	s.addUnmatched(h.Unmatched, all)
	if len(h.Fillers) > 0 {
		s.add("warn", s.overview(), "The room for dead letters is filling up.", "When it is full, new events are rejected")
	}
	if h.Disabled > 0 {
		s.add("bad", failing, format.Plural(h.Disabled, ProfileWord(v)+" was", ProfileWord(v)+"s were")+" disabled automatically.", "")
	}
	if h.PlainHTTP > 0 {
		s.add("bad", failing, format.Plural(h.PlainHTTP, one+" uses", many+" use")+" plain HTTP, which is not allowed.", "")
	}
	switch {
	case h.Failing > 0:
		s.add("bad", failing, format.Plural(h.Failing, one+" is", many+" are")+" failing.", "")
	case h.Degraded > 0:
		s.add("warn", failing, "Some deliveries to "+format.Plural(h.Degraded, one, many)+" have failed.", "")
	case slices.ContainsFunc(h.Webhooks, func(w event.WebhookHealth) bool { return w.Pending > 0 }):
		s.add("warn", failing, "Deliveries are delayed.", format.Number(h.Pending)+" pending")
	case h.Disabled+h.PlainHTTP > 0:
	case all:
		s.add("ok", "", "No failing webhooks in any account.", "")
	default:
		s.add("ok", "", "No failing "+many+".", "")
	}
	if n := h.ExpiredCertificates; n > 0 {
		s.add("bad", s.linkFor(model.ScopeSubscriptionsRead, "/certificates"), format.Plural(n, "client certificate has", "client certificates have")+" expired.", "")
	}
	if n := h.ExpiringCertificates; n > 0 {
		s.add("warn", s.linkFor(model.ScopeSubscriptionsRead, "/certificates"), format.Plural(n, "client certificate expires", "client certificates expire")+" within 30 days.", "")
	}
}

func (s *StatusLine) addRefusals(h event.Health, all bool) {
	type cause struct{ account, name, why string }
	var current []cause
	for _, r := range h.Refusals {
		if h.At.Sub(r.LastAt) <= RefusingFor {
			current = append(current, cause{r.Account, r.AccountName, RefusalReason(s.v, r)})
		}
	}
	for _, r := range h.Rejections {
		// In the portal it is the platform that posts, and only it can correct an event.
		if h.At.Sub(r.LastAt) <= RefusingFor && !s.v.InPortal() {
			current = append(current, cause{r.Account, r.AccountName, format.Sentence(r.Why())})
		}
	}
	if len(current) == 0 || s.refusing {
		return
	}
	worst, whose := current[0], ""
	switch {
	case worst.account == "" || slices.ContainsFunc(current, func(c cause) bool { return c.account != worst.account }):
		whose = " from multiple accounts"
	case all:
		whose = " from " + cmp.Or(worst.name, worst.account)
	}
	s.add("bad", s.overview(), "Events"+whose+" are being rejected.", worst.why)
}

func (s *StatusLine) addUnmatched(kinds []event.Unmatching, all bool) {
	if len(kinds) == 0 {
		return
	}
	worst, whose := kinds[0], ""
	switch {
	case slices.ContainsFunc(kinds, func(u event.Unmatching) bool { return u.Account != worst.Account }):
		whose = " from multiple accounts"
	case all:
		whose = " from " + cmp.Or(worst.AccountName, worst.Account)
	}
	s.add("warn", s.overview(), "Events"+whose+" no longer match any subscription.", "")
}

func (s *StatusLine) addNodes() {
	v, cluster := s.v, At("/cluster")
	h, healthErr := v.cachedClusterHealth()
	nodes, err := v.API.Nodes(v.Ctx())
	if err != nil || healthErr != nil {
		s.add("warn", cluster, "Node status is unknown.", "")
		return
	}
	var down []string
	for _, n := range nodes {
		// Without a leader nobody has a lease.
		if n.Live = (n.Live || v.Outage != "") && !slices.Contains(h.Unreachable, n.NodeID); !n.Live {
			down = append(down, n.NodeID)
		}
		if n.NodeID != v.direct.answeredBy() && n.APIAddress != "" {
			s.Others = append(s.Others, n)
		}
	}
	if len(down) > 0 {
		s.add("bad", cluster, fmt.Sprintf("%d of %d nodes down:", len(down), len(nodes)), strings.Join(down, ", "))
	} else {
		s.add("ok", "", format.Plural(len(nodes), "node is", "nodes are")+" up.", "")
	}
	for _, n := range h.Nodes {
		if !n.Ready && v.Outage == "" {
			s.add("warn", cluster, "Node "+n.NodeID+" is not ready:", n.NotReady)
		} else if len(n.Warnings) > 0 {
			s.add("warn", cluster, "Node "+n.NodeID+":", strings.Join(n.Warnings, "; "))
		}
	}
	if c := FirstNodeCertificate(v.Now(), h); c != nil && c.Tone != "ok" {
		s.add(c.Tone, cluster, c.Label+" of "+c.NodeID+":", c.Words)
	}
}

// fleet caches the nodes' latest health reports. All callers who may see them share it.
type fleet struct {
	mu     sync.Mutex
	at     time.Time
	health client.ClusterHealth
}

// cachedClusterHealth is [Visit.ClusterHealth] with the cache, for the status line. The caller of the
// page must have admin:cluster.
func (v *Visit) cachedClusterHealth() (client.ClusterHealth, error) {
	f := &v.c.fleet
	f.mu.Lock()
	h, age, err := f.health, v.Now().Sub(f.at), v.fleetErr
	f.mu.Unlock()
	if err != nil || age < fleetFor && v.screen.Path != statePath {
		return h, err
	}
	return v.ClusterHealth()
}

// ClusterHealth returns the health of all nodes, and caches it so that the status line agrees with the
// page.
func (v *Visit) ClusterHealth() (client.ClusterHealth, error) {
	h, err := v.API.ClusterHealth(v.Ctx())
	f := &v.c.fleet
	f.mu.Lock()
	defer f.mu.Unlock()
	v.fleetErr = err
	if err == nil {
		f.at, f.health = v.Now(), h
	}
	return h, err
}

const statePath = "/state"

// stateFile is the page through which the status line is rendered. Any would do, since each has the
// shared parts.
const stateFile = "problem.html"

func stateScreens() []Screen {
	return []Screen{{Path: statePath, Get: showState}, {Path: "/alive", Public: true, Get: showAlive}}
}

// showState answers with the status line, for pages that are open already.
func showState(v *Visit) (*Answer, error) {
	b, err := v.c.pages.part(stateFile, "state", v.page(v.Show(nil)))
	if err != nil {
		return nil, err
	}
	return v.Fragment("text/html; charset=utf-8", b), nil
}

// showAlive tells an open page, every second, that its node is still there.
func showAlive(v *Visit) (*Answer, error) {
	v.w.WriteHeader(http.StatusNoContent)
	return &Answer{written: true}, nil
}
