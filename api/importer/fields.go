package importer

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// trait says how a field is copied and compared.
type trait uint8

const (
	// defaulted: belfry has a default for it. Its absence is not a difference.
	defaulted trait = 1 << iota
	// readOnly: only responses have it.
	readOnly
	// compared: it is compared although it is read-only.
	compared
	// writeOnly: only requests have it.
	writeOnly
	// unordered: the order of the list does not matter.
	unordered
	// sensitive: servers may mask it.
	sensitive
	// masked: belfry masks it, so it cannot be compared.
	masked
	// belfryOnly: the contract does not have it.
	belfryOnly

	// extension is a field that only belfry has.
	extension = defaulted | belfryOnly
)

// kind is a kind of object that import creates.
type kind struct {
	name, plural string // in messages and reports
	id           string // the field with its id
	path         string // of the list
	list         string // in a configuration, and the name of its quota
	// fields by their path: "a.b" is b in the object a, "a.*" every field of a, "a[].b" is b
	// in the objects of the list a.
	fields map[string]trait
}

var certificates = &kind{
	name: "certificate", plural: "certificates", list: configfile.Certificates, id: "certificateId", path: "/subscriptions/1/certificates",
	fields: map[string]trait{
		"certificateId": 0, "serialNumber": readOnly | compared, "issuedBy": readOnly, "issuedTo": readOnly, "validFrom": readOnly, "validUntil": readOnly, "certificateStatus": readOnly, "sha256Fingerprint": readOnly,
		fieldContent: writeOnly, fieldPassphrase: writeOnly,
	},
}

const (
	fieldContent     = "certificateContent"
	fieldPassphrase  = "passphrase"
	fieldEvents      = "events"
	fieldGroup       = "subscriptionGroupId"
	fieldKeywords    = "keywords"
	fieldAllAccounts = "allAccounts"
	// fieldAllowArchived exists only in a configuration.
	fieldAllowArchived = "allowArchived"
)

var security = &kind{
	name: "security", plural: "authentication settings", list: configfile.SecuritySettings, id: "authId", path: "/subscriptions/1/security",
	fields: map[string]trait{
		"authId": 0, "type": 0, "hosts": extension | unordered,
		"credentials.username": 0, "credentials.algorithm": 0, "credentials.tokenUrl": 0, "credentials.grantType": 0,
		"credentials.clientId": 0, "credentials.scope": 0, "credentials.resource": 0,
		"credentials.headerName": extension, "credentials.encoding": extension, "credentials.previousSecretKeyValidUntil": extension,
		"credentials.audience": extension, "credentials.clientAuthMethod": extension, "credentials.parameters": extension,
		"credentials.password": sensitive | masked, "credentials.secretKey": sensitive | masked, "credentials.previousSecretKey": sensitive | masked | belfryOnly,
		"credentials.clientSecret": sensitive | masked, "credentials.refreshToken": sensitive | masked, "credentials.headers.*": sensitive | masked,
	},
}

var profiles = &kind{
	name: "profile", plural: "profiles", list: configfile.Profiles, id: "profileId", path: "/subscriptions/1/profiles",
	fields: withPlainFields(map[string]trait{
		"profileId": 0, "delivery": extension, "temporary": extension, "webhook.notifyUrl": 0, "webhook.contentType": defaulted, "security.authId": 0, "clientCertificateId": 0,
		"enabledSSLProtocols": unordered, "headers.*": sensitive, "transform": extension,
		"retry": extension, "ordering": extension, "enabled": extension, "paused": extension, "caCertificates": extension,
		"computedHeaders.*": sensitive | extension, "signing.scheme": extension, "signing.header": extension, "signing.secret": sensitive | masked | belfryOnly,
		"disabledReason": readOnly, "disabledBy": readOnly, "disabledAt": readOnly, "keptUntil": readOnly, "clientCertificateProblem": readOnly,
	}),
}

// withPlainFields adds the plain fields of a profile. Those with a feature level are not in the contract.
func withPlainFields(fields map[string]trait) map[string]trait {
	for _, f := range model.ProfileFields() {
		switch {
		case !f.Plain:
		case f.Level > 0:
			fields[f.Name] = extension
		case f.Default != 0:
			fields[f.Name] = defaulted
		default:
			fields[f.Name] = 0
		}
	}
	return fields
}

var subscriptions = &kind{
	name: "subscription", plural: "subscriptions", list: configfile.Subscriptions, id: "subscriptionId", path: "/subscriptions/1/subscription/",
	fields: map[string]trait{
		"subscriptionId": 0, "name": 0, "profile.profileId": 0, "profile.security.authId": readOnly,
		fieldEvents: unordered, "events[].event": 0, "events[].format": 0,
		"criteria": unordered, "criteria[].applicationId": 0, "criteria[].entityId": 0, "criteria[].callsConfigurationId": 0,
		"resources": unordered, "users": unordered, "filter": extension, fieldAllAccounts: extension, fieldGroup: 0, fieldKeywords: unordered,
	},
}

// find returns the trait of a field and the keys that lead to it.
func (k *kind) find(name string) (t trait, keys []string, known bool) {
	if t, known = k.fields[name]; known {
		return t, strings.Split(name, "."), true
	}
	for i := range len(name) {
		if name[i] != '.' {
			continue
		}
		if t, known = k.fields[name[:i]+".*"]; known {
			return t, append(strings.Split(name[:i], "."), name[i+1:]), true
		}
	}
	return 0, nil, false
}

// holds reports whether any field has a path with this prefix.
func (k *kind) holds(prefix string) bool {
	for name := range k.fields {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// flatten returns the non-empty fields of an object by their paths, and the
// paths of those that belfry does not know.
func (k *kind) flatten(object map[string]any) (fields map[string]any, unknown []string) {
	fields = map[string]any{}
	var walk func(prefix string, object map[string]any)
	walk = func(prefix string, object map[string]any) {
		for name, value := range object {
			at := prefix + name
			inner, nested := value.(map[string]any)
			t, _, known := k.find(at)
			switch {
			case value == "" && t == sensitive: // a header without a value is sent
				fields[at] = value
			case isEmpty(value):
			case known && !strings.HasSuffix(prefix, "[]."):
				fields[at] = value
				items, _ := value.([]any)
				for _, item := range items {
					if o, ok := item.(map[string]any); ok && k.holds(at+"[].") {
						walk(at+"[].", o)
					}
				}
				if items != nil && k.holds(at+"[].") {
					fields[at] = k.knownItems(at, items)
				}
			case known:
			case nested && k.holds(at+"."):
				walk(at+".", inner)
			case hasValue(value):
				unknown = append(unknown, at)
			}
		}
	}
	walk("", object)
	slices.Sort(unknown)
	return fields, slices.Compact(unknown)
}

// body is the JSON object with these fields, without the read-only ones.
func (k *kind) body(fields map[string]any) map[string]any {
	out := map[string]any{}
	for name, value := range fields {
		if t, keys, ok := k.find(name); ok && t&readOnly == 0 {
			setAt(out, keys, value)
		}
	}
	if k == subscriptions && out[fieldEvents] == nil {
		out[fieldEvents] = []any{} // all events; the field is required
	}
	return out
}

// whole is current after change: fields that the source cannot report are kept.
//
// INV cli-import-keeps-own: fields that only belfry has stay when an object is overwritten.
func (k *kind) whole(wanted, current map[string]any) map[string]any {
	all := maps.Clone(wanted)
	for name, value := range current {
		_, given := all[name]
		if t, _, _ := k.find(name); t&(defaulted|masked) != 0 && !given && wanted["type"] == current["type"] {
			all[name] = value
		}
	}
	return k.body(all)
}

// change is the body of a PUT that makes current like wanted.
func (k *kind) change(wanted, current map[string]any) map[string]any {
	out := k.body(wanted)
	if k == subscriptions { // a PUT replaces the whole subscription
		out = k.whole(wanted, current)
	}
	delete(out, k.id)
	if k == subscriptions {
		return out
	}
	for name := range current {
		t, keys, ok := k.find(name)
		if _, keep := wanted[name]; keep || !ok || t&(defaulted|readOnly|masked) != 0 {
			continue
		}
		if name == "security.authId" || len(keys) == 2 && k.fields[keys[0]+".*"] != 0 {
			keys = keys[:1] // clear the whole object, unless part of it is wanted
		}
		if _, set := valueAt(out, keys); !set {
			setAt(out, keys, nil)
		}
	}
	return out
}

// differences are the fields of wanted and current that are not equal, as far as they
// can be compared.
func (k *kind) differences(wanted, current map[string]any) []string {
	var out []string
	all := maps.Clone(wanted)
	maps.Copy(all, current)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		a, inWanted := wanted[name]
		b, inCurrent := current[name]
		t, _, _ := k.find(name)
		switch {
		case t&(readOnly|compared) == readOnly, t&writeOnly != 0, !inWanted && t&(defaulted|masked) != 0, inWanted && inCurrent && (t&masked != 0 || t&sensitive != 0 && isMask(b)):
		case !inWanted || !inCurrent || canonical(a, t&unordered != 0) != canonical(b, t&unordered != 0):
			out = append(out, name)
		}
	}
	return out
}

// canonical gives equal values the same text.
func canonical(value any, anyOrder bool) string {
	switch v := value.(type) {
	case string:
		return norm.NFC.String(strings.TrimSpace(v))
	case []any:
		items := make([]string, len(v))
		for i, item := range v {
			items[i] = canonical(item, false)
		}
		if anyOrder {
			slices.Sort(items)
			items = slices.Compact(items)
		}
		return strings.Join(items, "\x00")
	case map[string]any:
		var b strings.Builder
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if !isEmpty(v[name]) {
				b.WriteString(name + "\x01" + canonical(v[name], false) + "\x02")
			}
		}
		return b.String()
	}
	b, _ := json.Marshal(value) // it came from JSON
	return string(b)
}

// isEmpty reports whether a value is equivalent to an absent one.
func isEmpty(value any) bool {
	switch v := value.(type) {
	case nil:
		return true
	case string:
		return v == ""
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return false
}

// hasValue reports whether a JSON value is or contains a value that is not empty, at any depth.
func hasValue(value any) bool {
	switch v := value.(type) {
	case []any:
		return slices.ContainsFunc(v, hasValue)
	case map[string]any:
		return hasValue(slices.Collect(maps.Values(v)))
	}
	return !isEmpty(value)
}

func setAt(object map[string]any, keys []string, value any) {
	for _, name := range keys[:len(keys)-1] {
		inner, ok := object[name].(map[string]any)
		if !ok {
			inner = map[string]any{}
			object[name] = inner
		}
		object = inner
	}
	object[keys[len(keys)-1]] = value
}

func valueAt(object map[string]any, keys []string) (value any, ok bool) {
	for i, name := range keys {
		if value, ok = object[name]; !ok || i == len(keys)-1 {
			break
		}
		if object, ok = value.(map[string]any); !ok {
			break
		}
	}
	return value, ok
}

// isMask reports whether a server shows this in place of a secret.
func isMask(value any) bool {
	s, ok := value.(string)
	return ok && (s == model.AuditMask || strings.Contains(s, "***") || strings.Contains(s, "•••"))
}
