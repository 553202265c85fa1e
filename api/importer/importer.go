// Package importer implements "belfry import". [Run] copies the configuration of an account
// from one server of the /subscriptions/1 API to another. Either may be belfry. See DESIGN.md.
package importer

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// Options say what to copy and how.
type Options struct {
	// From and To are the source and the target, and FromURL and ToURL their names in the report.
	From, To       *client.Client
	FromURL, ToURL string
	// Rate is the maximum number of requests per second to a server other than belfry.
	Rate int
	// SlowSource applies Rate to the source of an import into belfry even if that source is belfry too.
	SlowSource bool
	Secrets    Secrets
	// Overwrite updates objects that differ, and DryRun only reports.
	Overwrite, DryRun bool
	// AcceptUnknown imports subscriptions without the fields and events that belfry does not know.
	AcceptUnknown bool
	// Exact makes it an error if what only the target has changes who gets an event.
	Exact bool
	// Sleep waits before a request is retried.
	Sleep func(context.Context, time.Duration) error
}

// Run copies the configuration. An error means that the import ended early; the report
// then has what was done until then. Problems with single objects are only in the report.
func Run(ctx context.Context, o Options) (*Report, error) {
	m := &importer{
		from:    &server{c: o.From, limiter: rate.NewLimiter(rate.Limit(o.Rate), 1), sleep: o.Sleep, maxObjects: maxObjects},
		to:      &server{c: o.To, limiter: rate.NewLimiter(rate.Inf, 1), sleep: o.Sleep, maxObjects: maxObjects},
		secrets: o.Secrets, overwrite: o.Overwrite, dryRun: o.DryRun, acceptUnknown: o.AcceptUnknown, slowSource: o.SlowSource,
		report: newReport(o.FromURL, o.ToURL, o.DryRun),
	}
	m.to.warn, m.report.exact = m.report.warnOnce, o.Exact
	err := m.run(ctx)
	if len(m.report.Diverging) > 0 && !o.Exact {
		m.report.warnf("%s", m.report.divergenceText())
	}
	slices.SortStableFunc(m.report.Objects, func(a, b Object) int { return cmp.Compare(a.Channel, b.Channel) })
	return m.report, err
}

// importer is the state of one run.
type importer struct {
	from, to          *server
	secrets           Secrets
	overwrite, dryRun bool
	acceptUnknown     bool
	slowSource        bool
	report            *Report
	// fromBelfry: the source returns a mask for every secret that it has.
	fromBelfry bool
	writer     writer
	catalogues catalogues
	router     router
	signer     signer
	// hmac says by id which authentication settings sign.
	hmac map[string]bool
	// temporary are the temporary profiles, which a target other than belfry does not get.
	temporary map[string]bool
	// lists have the objects that others can refer to.
	lists map[*kind]*list
	// used are the certificates and settings that a profile of the source refers to.
	used map[*kind]map[string]bool
}

// run copies objects before those that refer to them.
func (m *importer) run(ctx context.Context) error {
	m.lists, m.hmac, m.used = map[*kind]*list{}, map[string]bool{}, map[*kind]map[string]bool{certificates: {}, security: {}}
	if err := m.detectServers(ctx); err != nil {
		return err
	}
	lists := map[*kind][]map[string]any{}
	for _, k := range []*kind{certificates, security, profiles} {
		list, err := m.from.all(ctx, k.path, k.id)
		if lists[k], err = m.readable(list, err, k.plural); err != nil {
			return err
		}
	}
	m.catalogues = catalogues{from: m.from, to: m.to, report: m.report, planned: map[string]any{}}
	if err := m.catalogues.copy(ctx, m.fromBelfry); err != nil {
		return err
	}
	m.writer.channels = m.catalogues.planned
	m.signer = signer{from: m.from, to: m.to, warnings: map[string][]string{}}
	for _, s := range lists[security] {
		m.hmac[security.idOf(s)] = s["type"] == string(model.CredentialsHMAC)
	}
	for _, profile := range lists[profiles] {
		fields, _ := profiles.flatten(profile)
		if m.report.Foreign && fields["temporary"] == true {
			id, _ := fields[profiles.id].(string)
			m.temporary[id] = true
		}
		for k, used := range m.used {
			id, _ := fields[configfile.ReferenceField(profiles.list, k.list)].(string)
			used[id] = true
		}
	}
	for _, k := range []*kind{certificates, security, profiles} {
		l, err := m.newList(ctx, k, "", lists[k])
		if err != nil {
			return err
		}
		if err := m.copyList(ctx, l, func(bool) bool { return true }); err != nil {
			return err
		}
		if err := m.finishList(ctx, l); err != nil {
			return err
		}
	}
	if m.fromBelfry && !m.report.Foreign {
		m.signer.finish(ctx, m.report)
	}
	return m.copySubscriptions(ctx)
}

// detectServers finds out which of the servers are belfry.
func (m *importer) detectServers(ctx context.Context) error {
	err := m.from.identify(ctx)
	if e, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("cannot read from the source server: %s; pass its CA certificate with --from-ca FILE", e.Error())
	}
	if err != nil && model.CodeOf(err) != model.CodeForbidden { // a refusal comes up again when the lists are read
		return fmt.Errorf("cannot read from the source server: %w", err)
	}
	if err := m.to.identify(ctx); err != nil {
		return err
	}
	m.fromBelfry = m.from.isBelfry()
	m.report.Foreign, m.temporary = !m.to.isBelfry(), map[string]bool{}
	m.writer = writer{to: m.to, router: &m.router, dryRun: m.dryRun, planned: configfile.Planned{}}
	if m.report.Foreign {
		m.to.limiter = m.from.limiter
	}
	if m.fromBelfry && (m.report.Foreign || !m.slowSource) { // belfry says when requests come too fast
		m.from.limiter = rate.NewLimiter(rate.Inf, 1)
	}
	switch {
	case m.report.Foreign:
		m.writer.unchecked = "only belfry can validate changes without applying them"
		return nil
	case m.to.me.Routing == "": // it would drop groups and keywords, and send every event to all that match
		return errors.New("the target runs release 0.3 or older: upgrade it first")
	}
	return m.writer.readQuotas(ctx)
}

func (m *importer) refuseAll(k *kind, channel string, source []map[string]any, reason string) {
	for _, it := range slices.Backward(source) {
		id, _ := it[k.id].(string)
		m.report.add(k, Object{Kind: k.name, Channel: channel, ID: id, State: StateRefused, Reason: reason, Unused: m.used[k] != nil && !m.used[k][id]})
	}
}

// readable records a list that the source does not return. The import continues, and
// skips the objects that depend on that list.
func (m *importer) readable(list []map[string]any, err error, what string) ([]map[string]any, error) {
	switch code := model.CodeOf(err); {
	case err == nil:
		return list, nil
	case code == model.CodeForbidden, code == model.CodeNotFound, code == model.CodeInvalid:
		m.report.Unread = append(m.report.Unread, UnreadList{what, errorText(err)})
		return nil, nil
	}
	return nil, fmt.Errorf("cannot read %s from the source server: %w", what, err)
}

// decide compares one object with the existing one, and returns what to do with it. It returns nil for an
// object that is left out.
//
// INV cli-import-whole: nothing is created without a secret or a reference that it needs.
func (m *importer) decide(l *list, it Object, source map[string]any) *change {
	k, target := l.kind, l.current[it.ID]
	wanted, unknown := k.flatten(source)
	if wanted["disabledReason"] != nil {
		delete(wanted, "enabled") // the source disabled it automatically; a manual disable would skip events
	}
	m.report.warn(&it, wanted)
	m.report.ignore(k, unknown)
	events := unknownEvents(m.catalogues.target, it.Channel, wanted)
	m.report.ignore(k, events)
	if len(events) > 0 && !m.acceptUnknown {
		m.report.Incomplete++
	}
	current, _ := k.flatten(target)
	if kept := m.clearExtensions(wanted, current); len(kept) > 0 {
		m.report.warnf("%s %s keeps %s, which the source does not have", k.name, it.ID, strings.Join(kept, ", "))
		if slices.Contains(kept, "filter") || slices.Contains(kept, "enabled") {
			m.report.addDiverging(it)
		}
	}
	var left []string
	var needed string
	if m.report.Foreign {
		if profile, _ := cmp.Or(wanted["profileId"], wanted["profile.profileId"]).(string); m.temporary[profile] {
			m.report.ignore(k, []string{"temporary"})
			return nil
		}
		left, needed = k.forContract(wanted, current)
	}
	m.report.ignore(k, left)
	var unsupported string
	var otherSecret bool
	switch k {
	case subscriptions:
		unsupported = m.unsupportedReason(unknown)
	case profiles:
		otherSecret = m.copySigning(it.ID, wanted, current)
	}
	it.Fields = m.reveal(k, it.ID, wanted, current)
	secret := m.secrets[k][it.ID] != nil || slices.ContainsFunc(slices.Collect(maps.Keys(wanted)), func(name string) bool {
		t, _, _ := k.find(name)
		return (t&masked != 0 || t&sensitive != 0 && current[name] == model.SecretMask) && !isMask(wanted[name])
	})
	switch {
	case unsupported != "":
		it.State, it.Reason = StateRefused, unsupported
	case target == nil && needed != "":
		it.State, it.Fields, it.Reason = StateRefused, []string{needed}, "only belfry supports "+needed+", so the endpoint would receive events that it does not receive now: remove the field, or create the object on the target yourself"
	case target == nil && len(it.Fields) > 0:
		it.State, it.Reason = StateSecretMissing, "the source server does not return this secret"
	case target == nil:
		if it.State, it.Reason = m.blocked(k, wanted); it.State != "" {
			break
		}
		return m.pendingChange(l, it, StateCreated, wanted, nil)
	case len(it.Fields) > 0:
		it.State, it.Reason = StateDifferent, "the source server does not return this secret"
	default:
		if it.Fields = k.differences(wanted, current); otherSecret && !slices.Contains(it.Fields, fieldSecret) {
			it.Fields = append(it.Fields, fieldSecret)
		}
		var masks []string
		if m.report.Foreign {
			masks = k.maskedFields(wanted)
		}
		switch {
		case k == certificates && len(it.Fields) > 0:
			it.State, it.Reason = StateDifferent, "certificates cannot be replaced: upload this one with a different ID"
		case m.overwrite && len(it.Fields) > 0 && len(masks) > 0:
			it.State, it.Reason = StateDifferent, "the target might store the mask as the secret: add "+strings.Join(masks, ", ")+" to the --secrets file"
		case m.overwrite && (len(it.Fields) > 0 || secret) && k != certificates && len(masks) == 0:
			return m.pendingChange(l, it, StateOverwritten, wanted, current)
		case len(it.Fields) > 0:
			it.State = StateDifferent
		default:
			it.State = StateUnchanged
		}
	}
	return &change{Object: it}
}

// deliveryExtensions are the fields that only belfry has and that change which events a receiver gets, or
// whether it can read them.
var deliveryExtensions = []string{"filter", "transform", "envelope", fieldFormStyle, "enabled", "signing.header", fieldAllAccounts}

// clearExtensions handles the deliveryExtensions that only the target's object has. If the source is
// belfry, it sets them to nil in wanted, so that they count as differences. Any other source cannot have
// these fields, so the target keeps them and their names are returned.
func (m *importer) clearExtensions(wanted, current map[string]any) (kept []string) {
	for _, name := range deliveryExtensions {
		switch {
		case wanted[name] != nil, current[name] == nil, name == "enabled" && current[name] == true:
		case name == "enabled" && cmp.Or(wanted["disabledReason"], current["disabledReason"]) != nil:
		case m.fromBelfry:
			wanted[name] = nil
		default:
			kept = append(kept, name)
		}
	}
	return kept
}

// unknownEvents are the events of a subscription that belfry has no name for. On an own
// channel they stay, for the target to reject.
func unknownEvents(all *model.Catalogue, channel string, fields map[string]any) []string {
	c, ok := all.Channel(channel)
	list, _ := fields[fieldEvents].([]any)
	if !ok || c.Own || len(list) == 0 {
		return nil
	}
	var known []any
	var unknown []string
	for _, item := range list {
		name, _ := item.(string)
		if o, ok := item.(map[string]any); ok {
			name, _ = o["event"].(string)
		}
		if c.Has(strings.TrimSpace(name)) {
			known = append(known, item)
		} else {
			unknown = append(unknown, fieldEvents+": "+channel+" "+name)
		}
	}
	if len(known) > 0 { // no events would be all events
		fields[fieldEvents] = known
	}
	return unknown
}

// blocked reports a reference to an object that the target does not have.
func (m *importer) blocked(k *kind, fields map[string]any) (state, reason string) {
	for _, other := range []*kind{certificates, security, profiles} {
		if id, _ := fields[configfile.ReferenceField(k.list, other.list)].(string); id != "" && !m.lists[other].has(id) {
			return StateBlocked, fmt.Sprintf("%s %s does not exist on the target", other.name, id)
		}
	}
	return "", ""
}

// pendingChange returns the change that creates or overwrites an object, which then has the state done.
func (m *importer) pendingChange(l *list, it Object, done string, wanted, current map[string]any) *change {
	it.State, l.written[it.ID] = done, wanted
	c := &change{Object: it, wanted: wanted, current: current, whole: l.whole(wanted, current), pending: true}
	if l.kind == subscriptions {
		if m.catalogues.needsAllowArchived(parseSubscription(l.channel, c.whole)) {
			c.whole[fieldAllowArchived] = true
		}
		c.whole["channel"] = l.channel
	}
	return c
}
