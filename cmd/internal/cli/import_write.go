package cli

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

	"golang.org/x/time/rate"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// importer copies the configuration of an account, the objects that others refer to first.
type importer struct {
	from, to          *contractReader
	secrets           importSecrets
	overwrite, dryRun bool
	report            *importReport
	// fromBelfry: the other server shows a mask for every secret that it has.
	fromBelfry bool
	rehearsal  rehearsal
	// fleeting are the temporary profiles that the way back leaves out.
	fleeting map[string]bool
	// here are the objects of the account that others can refer to, by id.
	here map[*importKind]map[string]bool
	// used are the certificates and settings that a profile of the other server names.
	used map[*importKind]map[string]bool
}

// run copies everything. Its errors are those that end the import; all else is in the
// report.
func (m *importer) run(ctx context.Context) error {
	m.here, m.used = map[*importKind]map[string]bool{}, map[*importKind]map[string]bool{importCertificates: {}, importSecurity: {}}
	lists := map[*importKind][]map[string]any{}
	for _, k := range []*importKind{importCertificates, importSecurity, importProfiles} {
		var err error
		if lists[k], err = m.read(ctx, k, k.path, k.plural); err != nil {
			return err
		}
	}
	if err := m.meet(ctx); err != nil {
		return err
	}
	for _, profile := range lists[importProfiles] {
		members, _ := importProfiles.flatten(profile)
		if id, _ := members[importProfiles.id].(string); m.report.back && members["temporary"] == true {
			m.fleeting[id] = true
		}
		for k, name := range importReferences[importProfiles] {
			id, _ := members[name].(string)
			m.used[k][id] = true
		}
	}
	for _, k := range []*importKind{importCertificates, importSecurity, importProfiles} {
		if err := m.copy(ctx, k, "", k.path, lists[k]); err != nil {
			return err
		}
	}
	return m.subscriptions(ctx)
}

// meet finds out which of the servers are belfry.
func (m *importer) meet(ctx context.Context) error {
	m.fromBelfry, _ = m.from.isBelfry(ctx) // what is wrong shows when its subscriptions are read
	toBelfry, err := m.to.isBelfry(ctx)
	if err != nil {
		return err
	}
	m.report.back, m.fleeting, m.rehearsal.to = !toBelfry, map[string]bool{}, m.to
	switch {
	case !toBelfry:
		if m.to.pace = m.from.pace; m.fromBelfry { // --rate is for servers that are not belfry
			m.from.pace = rate.NewLimiter(rate.Inf, 1)
		}
		m.rehearsal.unable = "a server other than belfry cannot be asked whether it would accept them"
	case m.dryRun:
		return m.rehearsal.begin(ctx)
	}
	return nil
}

// importReferences are the members by which objects name others.
var importReferences = map[*importKind]map[*importKind]string{
	importProfiles:      {importCertificates: "clientCertificateId", importSecurity: "security.authId"},
	importSubscriptions: {importProfiles: "profile.profileId"},
}

// subscriptions copies those of each channel, as there is no list of all.
func (m *importer) subscriptions(ctx context.Context) error {
	found := false
	for _, c := range model.Channels() {
		path := importSubscriptions.path + c.Name
		list, err := m.from.all(ctx, path, importSubscriptions.id)
		if isUnknownPath(err) {
			if !c.Reserved { // which only belfry has
				m.report.ChannelsNotThere = append(m.report.ChannelsNotThere, c.Name)
			}
			continue
		}
		found = true
		if list, err = m.readable(list, err, "subscriptions of "+c.Name); err != nil {
			return err
		}
		if c.Reserved && m.report.back {
			m.report.ignore(importSubscriptions, slices.Repeat([]string{"channel " + c.Name}, len(list)))
			continue
		}
		if err := m.copy(ctx, importSubscriptions, c.Name, path, list); err != nil {
			return err
		}
	}
	if !found {
		m.report.Unread = append(m.report.Unread, unreadList{importSubscriptions.plural, "the other server has none of belfry's channels"})
	}
	return nil
}

func (m *importer) read(ctx context.Context, k *importKind, path, what string) ([]map[string]any, error) {
	list, err := m.from.all(ctx, path, k.id)
	return m.readable(list, err, what)
}

// readable notes a list that the other server refuses. What depends on it is not created
// later, so that the others can be.
func (m *importer) readable(list []map[string]any, err error, what string) ([]map[string]any, error) {
	switch code := model.CodeOf(err); {
	case err == nil:
		return list, nil
	case code == model.CodeForbidden, code == model.CodeNotFound, code == model.CodeInvalid:
		m.report.Unread = append(m.report.Unread, unreadList{what, refusalText(err)})
		return nil, nil
	}
	if e, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return nil, fmt.Errorf("%s of the other server: %s; name the certificate of its authority with --from-ca FILE", what, e.Error())
	}
	return nil, fmt.Errorf("%s of the other server: %w", what, err)
}

// copy creates the objects of one list, the oldest first.
func (m *importer) copy(ctx context.Context, k *importKind, channel, path string, theirs []map[string]any) error {
	ours, err := m.to.all(ctx, path, k.id)
	if m.report.back && isUnknownPath(err) {
		for _, it := range slices.Backward(theirs) {
			id, _ := it[k.id].(string)
			m.report.add(k, imported{Kind: k.name, Channel: channel, ID: id, State: stateRefused, Reason: "the target has no such list: " + refusalText(err), Unused: m.used[k] != nil && !m.used[k][id]})
		}
		return nil
	}
	if err != nil {
		return err
	}
	current := map[string]map[string]any{}
	m.here[k] = map[string]bool{}
	for _, it := range ours {
		id := it[k.id].(string) //nolint:forcetypeassert // all has looked
		current[id], m.here[k][id] = it, true
	}
	for _, it := range slices.Backward(theirs) {
		id := it[k.id].(string) //nolint:forcetypeassert // all has looked
		unused := m.used[k] != nil && !m.used[k][id]
		if err := m.place(ctx, k, imported{Kind: k.name, Channel: channel, ID: id, Unused: unused}, path, it, current[id]); err != nil {
			return fmt.Errorf("%s %s: %w", k.name, id, err)
		}
		delete(current, id)
	}
	if theirs == nil { // not read
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(current)) {
		m.report.add(k, imported{Kind: k.name, Channel: channel, ID: id, State: stateOnlyHere})
	}
	return nil
}

// place creates one object or compares it with the one there is.
//
// INV cli-import-whole: nothing is created without a secret or a reference that it needs.
func (m *importer) place(ctx context.Context, k *importKind, it imported, path string, theirs, ours map[string]any) error {
	wanted, unknown := k.flatten(theirs)
	if wanted["disabledReason"] != nil {
		delete(wanted, "enabled") // nobody has asked for that, and as a person's choice it would skip events
	}
	m.report.warn(&it, wanted)
	m.report.ignore(k, unknown)
	m.report.ignore(k, unknownEvents(it.Channel, wanted))
	current, _ := k.flatten(ours)
	var left []string
	var needed string
	if m.report.back {
		if profile, _ := cmp.Or(wanted["profileId"], wanted["profile.profileId"]).(string); m.fleeting[profile] {
			m.report.ignore(k, []string{"temporary"})
			return nil
		}
		left, needed = k.forContract(wanted, current)
	}
	m.report.ignore(k, left)
	it.Members = m.reveal(k, it.ID, wanted, current)
	secret := m.secrets[k][it.ID] != nil || slices.ContainsFunc(slices.Collect(maps.Keys(wanted)), func(name string) bool {
		t, _, _ := k.find(name)
		return t&masked != 0 && !isMask(wanted[name])
	})
	narrower := slices.IndexFunc(unknown, func(name string) bool { return strings.HasPrefix(name, "criteria[].") })
	switch {
	case narrower >= 0:
		it.State, it.Reason = stateRefused, "belfry has no "+unknown[narrower]+", and without it more events would match"
	case ours == nil && needed != "":
		it.State, it.Members, it.Reason = stateRefused, []string{needed}, "only belfry has "+needed+", and without it the receiver would get what it does not get now: remove it, or create the object there yourself"
	case ours == nil && len(it.Members) > 0:
		it.State, it.Reason = stateNoSecret, "the other server does not show this secret"
	case ours == nil:
		if it.State, it.Reason = m.blocked(k, wanted); it.State != "" {
			break
		}
		return m.write(ctx, k, it, stateCreated, path, wanted, nil)
	case len(it.Members) > 0:
		it.State, it.Reason = stateDifferent, "the other server does not show this secret"
	default:
		it.Members = k.differences(wanted, current)
		var masks []string
		if m.report.back {
			masks = k.maskedMembers(wanted)
		}
		switch {
		case k == importCertificates && len(it.Members) > 0:
			it.State, it.Reason = stateDifferent, "certificates cannot be replaced: upload this one with another id"
		case m.overwrite && len(it.Members) > 0 && len(masks) > 0:
			it.State, it.Reason = stateDifferent, "the target could store a mask: name "+strings.Join(masks, ", ")+" in the file for --secrets"
		case m.overwrite && (len(it.Members) > 0 || secret) && k != importCertificates && len(masks) == 0:
			return m.write(ctx, k, it, stateOverwritten, path, wanted, current)
		case len(it.Members) > 0:
			it.State = stateDifferent
		default:
			it.State = stateUnchanged
		}
	}
	m.report.add(k, it)
	return nil
}

// reveal puts secrets into wanted that the other server does not show: those of --secrets,
// or what belfry shows of those that it has. It returns the places of the others.
func (m *importer) reveal(k *importKind, id string, wanted, current map[string]any) []string {
	hidden := map[string]bool{}
	if name := k.neededSecret(k.body(wanted)); name != "" && (k == importCertificates || !m.fromBelfry) {
		hidden[name] = wanted[name] == nil
	}
	for name, value := range wanted {
		if t, _, _ := k.find(name); t&concealed != 0 && isMask(value) && (t&masked != 0 || !m.fromBelfry) {
			hidden[name] = true
		}
	}
	for name, value := range m.secrets[k][id] {
		wanted[name], hidden[name] = value, false
	}
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(hidden)) {
		if !hidden[name] {
			continue
		}
		if delete(wanted, name); current[name] != nil {
			wanted[name] = current[name] // belfry takes its own mask for the secret that it has
		} else if len(current) == 0 || k != importCertificates {
			missing = append(missing, name)
		}
	}
	return missing
}

// neededSecret is the place of the secret without which an object is of no use.
func (k *importKind) neededSecret(object map[string]any) string {
	switch k {
	case importCertificates:
		return memberContent
	case importSecurity:
		switch at, needed := credentialsSecret(object); {
		case lookAt(object, "credentials.grantType") == model.GrantRefreshToken:
			return "credentials.refreshToken"
		case needed && !withoutSecret(object):
			return at
		}
	}
	return ""
}

// unknownEvents are the events of a subscription that belfry has no name for.
func unknownEvents(channel string, members map[string]any) []string {
	c, ok := model.ChannelByName(channel)
	list, _ := members[memberEvents].([]any)
	if !ok || len(list) == 0 {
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
			unknown = append(unknown, memberEvents+": "+channel+" "+name)
		}
	}
	if len(known) > 0 { // no events would be all events
		members[memberEvents] = known
	}
	return unknown
}

// blocked says what an object refers to that is not here.
func (m *importer) blocked(k *importKind, members map[string]any) (state, reason string) {
	for _, other := range []*importKind{importCertificates, importSecurity, importProfiles} {
		if id, _ := members[importReferences[k][other]].(string); id != "" && !m.here[other][id] {
			return stateBlocked, fmt.Sprintf("%s %s is not here", other.name, id)
		}
	}
	return "", ""
}

// write creates or overwrites an object. A refusal is for the report; other errors end the import.
func (m *importer) write(ctx context.Context, k *importKind, it imported, done, path string, wanted, current map[string]any) (err error) {
	it.State = done
	switch {
	case m.dryRun:
		it.Reason, err = m.rehearsal.judge(ctx, k, it, k.whole(wanted, current))
		m.report.Unchecked = m.rehearsal.unable
	case done == stateCreated:
		err = m.to.write(ctx, http.MethodPost, path, k.body(wanted))
	default:
		err = m.to.write(ctx, http.MethodPut, path+"/"+url.PathEscape(it.ID), k.change(wanted, current))
	}
	switch code := model.CodeOf(err); {
	case err == nil:
	case code == model.CodeInvalid, code == model.CodeQuota, code == model.CodeTooLarge, code == model.CodeNotFound, code == model.CodeExists, code == model.CodeInUse:
		it.Reason = refusalText(err)
	default:
		return err
	}
	if it.Reason != "" {
		it.State = stateRefused
	} else {
		m.here[k][it.ID] = true
	}
	m.report.add(k, it)
	return nil
}

// write makes one change, and again as long as the server proves that it has done nothing.
func (r *contractReader) write(ctx context.Context, method, path string, body map[string]any) error {
	for n := 1; ; n++ {
		if err := r.pace.Wait(ctx); err != nil {
			return err
		}
		err := r.c.Do(ctx, method, path, body, nil)
		code := model.CodeOf(err)
		wait := askedWait(err, min(maxReadWait, firstReadWait<<(n-1)))
		if err == nil || n == maxReadTries || code != model.CodeLimit && code != model.CodeUnavailable || wait > maxRetryAfter {
			return err
		}
		if err := r.sleep(ctx, wait); err != nil {
			return err
		}
	}
}

// refusalText says in full why a server refused a request.
func refusalText(err error) string {
	if e, ok := errors.AsType[*client.StatusError](err); ok {
		return fmt.Sprintf("%d: %s", e.Status, e.Text)
	}
	return oneLine(err.Error())
}
