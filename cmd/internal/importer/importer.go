// Package importer copies the configuration of an account from one server of the
// /subscriptions/1 API to another. Either of them may be belfry.
package importer

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// Options say what to copy and how.
type Options struct {
	// From and To are the source and the target, and FromURL and ToURL their names in the report.
	From, To       *client.Client
	FromURL, ToURL string
	// Rate is the maximum number of requests per second to a server other than belfry.
	Rate    int
	Secrets Secrets
	// Overwrite updates objects that differ, and DryRun only reports.
	Overwrite, DryRun bool
	// Sleep waits before a request is retried.
	Sleep func(context.Context, time.Duration) error
}

// Run copies the configuration. An error means that the import ended early; the report
// then has what was done until then. Problems with single objects are only in the report.
func Run(ctx context.Context, o Options) (*Report, error) {
	m := &importer{
		from:    &server{c: o.From, limiter: rate.NewLimiter(rate.Limit(o.Rate), 1), sleep: o.Sleep, maxObjects: maxObjects},
		to:      &server{c: o.To, limiter: rate.NewLimiter(rate.Inf, 1), sleep: o.Sleep, maxObjects: maxObjects},
		secrets: o.Secrets, overwrite: o.Overwrite, dryRun: o.DryRun,
		report: newReport(o.FromURL, o.ToURL, o.DryRun),
	}
	err := m.run(ctx)
	return m.report, err
}

// importer is the state of one run.
type importer struct {
	from, to          *server
	secrets           Secrets
	overwrite, dryRun bool
	report            *Report
	// fromBelfry: the source returns a mask for every secret that it has.
	fromBelfry bool
	validator  validator
	// catalogue is the target's; nil: it has the built-in channels.
	catalogue *model.Catalogue
	// temporary are the temporary profiles, which a target other than belfry does not get.
	temporary map[string]bool
	// present are the objects of the target that others can refer to, by id.
	present map[*kind]map[string]bool
	// used are the certificates and settings that a profile of the source refers to.
	used map[*kind]map[string]bool
}

// run copies objects before those that refer to them.
func (m *importer) run(ctx context.Context) error {
	m.present, m.used = map[*kind]map[string]bool{}, map[*kind]map[string]bool{certificates: {}, security: {}}
	lists := map[*kind][]map[string]any{}
	for _, k := range []*kind{certificates, security, profiles} {
		list, err := m.from.all(ctx, k.path, k.id)
		if lists[k], err = m.readable(list, err, k.plural); err != nil {
			return err
		}
	}
	if err := m.detectServers(ctx); err != nil {
		return err
	}
	for _, profile := range lists[profiles] {
		fields, _ := profiles.flatten(profile)
		if id, _ := fields[profiles.id].(string); m.report.Foreign && fields["temporary"] == true {
			m.temporary[id] = true
		}
		for k, name := range references[profiles] {
			id, _ := fields[name].(string)
			m.used[k][id] = true
		}
	}
	for _, k := range []*kind{certificates, security, profiles} {
		if err := m.copy(ctx, k, "", k.path, lists[k]); err != nil {
			return err
		}
	}
	return m.copySubscriptions(ctx)
}

// detectServers finds out which of the servers are belfry.
func (m *importer) detectServers(ctx context.Context) error {
	m.fromBelfry, _ = m.from.isBelfry(ctx) // an error comes up again when its subscriptions are read
	toBelfry, err := m.to.isBelfry(ctx)
	if err != nil {
		return err
	}
	m.report.Foreign, m.temporary, m.validator.to = !toBelfry, map[string]bool{}, m.to
	switch {
	case !toBelfry:
		if m.to.limiter = m.from.limiter; m.fromBelfry { // --rate is for servers that are not belfry
			m.from.limiter = rate.NewLimiter(rate.Inf, 1)
		}
		m.validator.unavailable = "only belfry can validate changes without applying them"
	case m.dryRun:
		return m.validator.begin(ctx)
	}
	return nil
}

// references are the fields by which objects name others.
var references = map[*kind]map[*kind]string{
	profiles:      {certificates: "clientCertificateId", security: "security.authId"},
	subscriptions: {profiles: "profile.profileId"},
}

// copySubscriptions goes channel by channel, because the contract has no list of all.
func (m *importer) copySubscriptions(ctx context.Context) error {
	channels, err := m.channels(ctx)
	if err != nil {
		return err
	}
	found := false
	for _, c := range channels {
		path := subscriptions.path + c.Name
		list, err := m.from.all(ctx, path, subscriptions.id)
		if isUnknownPath(err) {
			if !c.Reserved && !c.Own { // which only belfry has
				m.report.ChannelsNotThere = append(m.report.ChannelsNotThere, c.Name)
			}
			continue
		}
		found = true
		if list, err = m.readable(list, err, "subscriptions of "+c.Name); err != nil {
			return err
		}
		if c.Reserved && m.report.Foreign {
			m.report.ignore(subscriptions, slices.Repeat([]string{"channel " + c.Name}, len(list)))
			continue
		}
		if _, known := m.catalogue.Channel(c.Name); !known {
			m.refuseAll(subscriptions, c.Name, list, "the target has no such channel: declare it first, for example with belfry export and belfry apply")
			continue
		}
		if err := m.copy(ctx, subscriptions, c.Name, path, list); err != nil {
			return err
		}
	}
	if !found {
		m.report.Unread = append(m.report.Unread, UnreadList{subscriptions.plural, "the source server has none of belfry's channels"})
	}
	return nil
}

// channels are those of both servers. The target may have declared a channel that a source
// other than belfry has built in.
func (m *importer) channels(ctx context.Context) (_ []model.Channel, err error) {
	var source *model.Catalogue
	if m.fromBelfry {
		if source, err = m.from.c.Catalogue().Load(ctx, client.Read{}); err != nil && !isUnknownPath(err) {
			return nil, fmt.Errorf("cannot read the channels from the source server: %w", err)
		}
	}
	if !m.report.Foreign {
		if m.catalogue, err = m.to.c.Catalogue().Load(ctx, client.Read{}); err != nil && !isUnknownPath(err) {
			return nil, err
		}
	}
	all := slices.Concat(source.Channels(), m.catalogue.Channels())
	slices.SortStableFunc(all, func(a, b model.Channel) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b model.Channel) bool { return a.Name == b.Name }), nil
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
	if e, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return nil, fmt.Errorf("cannot read %s from the source server: %s; pass its CA certificate with --from-ca FILE", what, e.Error())
	}
	return nil, fmt.Errorf("cannot read %s from the source server: %w", what, err)
}

// copy creates the objects of one list, the oldest first.
func (m *importer) copy(ctx context.Context, k *kind, channel, path string, source []map[string]any) error {
	target, err := m.to.all(ctx, path, k.id)
	if m.report.Foreign && isUnknownPath(err) {
		m.refuseAll(k, channel, source, "the target has no such list: "+errorText(err))
		return nil
	}
	if err != nil {
		return err
	}
	current := map[string]map[string]any{}
	m.present[k] = map[string]bool{}
	for _, it := range target {
		id := it[k.id].(string) //nolint:forcetypeassert // checked by all
		current[id], m.present[k][id] = it, true
	}
	for _, it := range slices.Backward(source) {
		id := it[k.id].(string) //nolint:forcetypeassert // checked by all
		unused := m.used[k] != nil && !m.used[k][id]
		if err := m.importObject(ctx, k, Object{Kind: k.name, Channel: channel, ID: id, Unused: unused}, path, it, current[id]); err != nil {
			return fmt.Errorf("%s %s: %w", k.name, id, err)
		}
		delete(current, id)
	}
	if source == nil { // not read
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(current)) {
		m.report.add(k, Object{Kind: k.name, Channel: channel, ID: id, State: StateOnlyHere})
	}
	return nil
}

// importObject creates one object, or compares it with the existing one.
//
// INV cli-import-whole: nothing is created without a secret or a reference that it needs.
func (m *importer) importObject(ctx context.Context, k *kind, it Object, path string, source, target map[string]any) error {
	wanted, unknown := k.flatten(source)
	if wanted["disabledReason"] != nil {
		delete(wanted, "enabled") // the source disabled it automatically; a manual disable would skip events
	}
	m.report.warn(&it, wanted)
	m.report.ignore(k, unknown)
	m.report.ignore(k, unknownEvents(m.catalogue, it.Channel, wanted))
	current, _ := k.flatten(target)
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
	it.Fields = m.reveal(k, it.ID, wanted, current)
	secret := m.secrets[k][it.ID] != nil || slices.ContainsFunc(slices.Collect(maps.Keys(wanted)), func(name string) bool {
		t, _, _ := k.find(name)
		return t&masked != 0 && !isMask(wanted[name])
	})
	narrower := slices.IndexFunc(unknown, func(name string) bool { return strings.HasPrefix(name, "criteria[].") })
	switch {
	case narrower >= 0:
		it.State, it.Reason = StateRefused, "belfry does not support "+unknown[narrower]+", so more events would match"
	case target == nil && needed != "":
		it.State, it.Fields, it.Reason = StateRefused, []string{needed}, "only belfry supports "+needed+", so the endpoint would receive events that it does not receive now: remove the field, or create the object on the target yourself"
	case target == nil && len(it.Fields) > 0:
		it.State, it.Reason = StateSecretMissing, "the source server does not return this secret"
	case target == nil:
		if it.State, it.Reason = m.blocked(k, wanted); it.State != "" {
			break
		}
		return m.write(ctx, k, it, StateCreated, path, wanted, nil)
	case len(it.Fields) > 0:
		it.State, it.Reason = StateDifferent, "the source server does not return this secret"
	default:
		it.Fields = k.differences(wanted, current)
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
			return m.write(ctx, k, it, StateOverwritten, path, wanted, current)
		case len(it.Fields) > 0:
			it.State = StateDifferent
		default:
			it.State = StateUnchanged
		}
	}
	m.report.add(k, it)
	return nil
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
		if id, _ := fields[references[k][other]].(string); id != "" && !m.present[other][id] {
			return StateBlocked, fmt.Sprintf("%s %s does not exist on the target", other.name, id)
		}
	}
	return "", ""
}

// write creates or overwrites an object. A rejection goes into the report; other errors end the import.
func (m *importer) write(ctx context.Context, k *kind, it Object, done, path string, wanted, current map[string]any) (err error) {
	it.State = done
	switch {
	case m.dryRun:
		it.Reason, err = m.validator.check(ctx, k, it, k.whole(wanted, current))
		m.report.Unchecked = m.validator.unavailable
	case done == StateCreated:
		err = m.to.write(ctx, http.MethodPost, path, k.body(wanted))
	default:
		err = m.to.write(ctx, http.MethodPut, path+"/"+url.PathEscape(it.ID), k.change(wanted, current))
	}
	switch code := model.CodeOf(err); {
	case err == nil:
	case code == model.CodeInvalid, code == model.CodeQuota, code == model.CodeTooLarge, code == model.CodeNotFound, code == model.CodeExists, code == model.CodeInUse:
		it.Reason = errorText(err)
	default:
		return err
	}
	if it.Reason != "" {
		it.State = StateRefused
	} else {
		m.present[k][it.ID] = true
	}
	m.report.add(k, it)
	return nil
}
