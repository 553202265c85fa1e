package cli

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// trait is what import must know of a member beside its name.
type trait uint8

const (
	// defaulted: belfry has a default for it. Absent, it says nothing.
	defaulted trait = 1 << iota
	// answered: only answers have it.
	answered
	// compared: that of an answer counts.
	compared
	// uploaded: only requests have it.
	uploaded
	// unordered: the order of the list does not count.
	unordered
	// concealed: servers may mask it.
	concealed
	// masked: belfry masks it, so it cannot be compared.
	masked
	// own: the contract does not have it.
	own

	// added is a member that only belfry has.
	added = defaulted | own
)

// importKind is a kind of object that import creates.
type importKind struct {
	name, plural string // for people and in reports
	id           string // the member with its id
	path         string // of the list
	list         string // in a configuration, and the name of its quota
	// members by their place: "a.b" is b in the object a, "a.*" all that a has, "a[].b" is b
	// in the objects of the list a.
	members map[string]trait
}

var importCertificates = &importKind{
	name: "certificate", plural: "certificates", list: configfile.Certificates, id: "certificateId", path: "/subscriptions/1/certificates",
	members: map[string]trait{
		"certificateId": 0, "serialNumber": answered | compared, "issuedBy": answered, "issuedTo": answered, "validFrom": answered, "validUntil": answered, "certificateStatus": answered, "sha256Fingerprint": answered,
		memberContent: uploaded, memberPassphrase: uploaded,
	},
}

const (
	memberContent    = "certificateContent"
	memberPassphrase = "passphrase"
	memberEvents     = "events"
)

var importSecurity = &importKind{
	name: "security", plural: "security settings", list: configfile.SecuritySettings, id: "authId", path: "/subscriptions/1/security",
	members: map[string]trait{
		"authId": 0, "type": 0, "hosts": added | unordered,
		"credentials.username": 0, "credentials.algorithm": 0, "credentials.tokenUrl": 0, "credentials.grantType": 0,
		"credentials.clientId": 0, "credentials.scope": 0, "credentials.resource": 0,
		"credentials.headerName": added, "credentials.encoding": added, "credentials.previousSecretKeyValidUntil": added,
		"credentials.audience": added, "credentials.clientAuthMethod": added, "credentials.parameters": added,
		"credentials.password": concealed | masked, "credentials.secretKey": concealed | masked, "credentials.previousSecretKey": concealed | masked | own,
		"credentials.clientSecret": concealed | masked, "credentials.refreshToken": concealed | masked, "credentials.headers.*": concealed | masked,
	},
}

var importProfiles = &importKind{
	name: "profile", plural: "profiles", list: configfile.Profiles, id: "profileId", path: "/subscriptions/1/profiles",
	members: map[string]trait{
		"profileId": 0, "delivery": added, "temporary": added, "webhook.notifyUrl": 0, "webhook.contentType": defaulted, "security.authId": 0, "clientCertificateId": 0,
		"maxBucketSize": defaulted, "windowSize": defaulted, "connectTimeout": defaulted, "readTimeout": defaulted,
		"enabledSSLProtocols": unordered, "headers.*": concealed, "responseRegex": 0, "responseBodyRegex": 0, "rateLimit": 0, "transform": added,
		"retry": added, "ordering": added, "enabled": added, "paused": added, "caCertificates": added,
		"disabledReason": answered, "disabledBy": answered, "disabledAt": answered, "clientCertificateProblem": answered,
	},
}

var importSubscriptions = &importKind{
	name: "subscription", plural: "subscriptions", list: configfile.Subscriptions, id: "subscriptionId", path: "/subscriptions/1/subscription/",
	members: map[string]trait{
		"subscriptionId": 0, "name": 0, "profile.profileId": 0, "profile.security.authId": answered,
		memberEvents: unordered, "events[].event": 0, "events[].format": 0,
		"criteria": unordered, "criteria[].applicationId": 0, "criteria[].entityId": 0, "criteria[].callsConfigurationId": 0,
		"resources": unordered, "users": unordered, "filter": added,
	},
}

// find returns the trait of a member and the way to it.
func (k *importKind) find(name string) (t trait, way []string, known bool) {
	if t, known = k.members[name]; known {
		return t, strings.Split(name, "."), true
	}
	for i := range len(name) {
		if name[i] != '.' {
			continue
		}
		if t, known = k.members[name[:i]+".*"]; known {
			return t, append(strings.Split(name[:i], "."), name[i+1:]), true
		}
	}
	return 0, nil, false
}

// holds reports whether members stand below prefix.
func (k *importKind) holds(prefix string) bool {
	for name := range k.members {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// flatten gives the members of an object that are not empty by their places, and the
// places of those that belfry does not know.
func (k *importKind) flatten(object map[string]any) (members map[string]any, unknown []string) {
	members = map[string]any{}
	var walk func(prefix string, object map[string]any)
	walk = func(prefix string, object map[string]any) {
		for name, value := range object {
			at := prefix + name
			inner, nested := value.(map[string]any)
			t, _, known := k.find(at)
			switch {
			case value == "" && t == concealed: // a header without a value is sent
				members[at] = value
			case isEmpty(value):
			case known && !strings.HasSuffix(prefix, "[]."):
				members[at] = value
				items, _ := value.([]any)
				for _, item := range items {
					if o, ok := item.(map[string]any); ok && k.holds(at+"[].") {
						walk(at+"[].", o)
					}
				}
			case known:
			case nested && k.holds(at+"."):
				walk(at+".", inner)
			default:
				unknown = append(unknown, at)
			}
		}
	}
	walk("", object)
	slices.Sort(unknown)
	return members, slices.Compact(unknown)
}

// body is the JSON object with these members, without those that only answers have.
func (k *importKind) body(members map[string]any) map[string]any {
	out := map[string]any{}
	for name, value := range members {
		if t, way, ok := k.find(name); ok && t&answered == 0 {
			setAt(out, way, value)
		}
	}
	if k == importSubscriptions && out[memberEvents] == nil {
		out[memberEvents] = []any{} // all events; the member is required
	}
	return out
}

// whole is the object that change makes of current: what wanted cannot speak of stays.
//
// INV cli-import-keeps-own: members that only belfry has stay when an object is overwritten.
func (k *importKind) whole(wanted, current map[string]any) map[string]any {
	all := maps.Clone(wanted)
	for name, value := range current {
		if t, _, _ := k.find(name); t&(defaulted|masked) != 0 && all[name] == nil && wanted["type"] == current["type"] {
			all[name] = value
		}
	}
	return k.body(all)
}

// change is the body of a PUT that makes current like wanted.
func (k *importKind) change(wanted, current map[string]any) map[string]any {
	out := k.body(wanted)
	if k == importSubscriptions { // takes the place of all that was there
		out = k.whole(wanted, current)
	}
	if delete(out, k.id); k == importSubscriptions {
		return out
	}
	for name := range current {
		t, way, ok := k.find(name)
		if _, keep := wanted[name]; keep || !ok || t&(defaulted|answered|masked) != 0 {
			continue
		}
		if name == "security.authId" || len(way) == 2 && k.members[way[0]+".*"] != 0 {
			way = way[:1] // null is for the whole, if nothing else of it is wanted
		}
		if _, set := valueAt(out, way); !set {
			setAt(out, way, nil)
		}
	}
	return out
}

// differences are the members of wanted and current that are not equal, as far as they
// can be compared.
func (k *importKind) differences(wanted, current map[string]any) []string {
	var out []string
	all := maps.Clone(wanted)
	maps.Copy(all, current)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		a, inWanted := wanted[name]
		b, inCurrent := current[name]
		t, _, _ := k.find(name)
		switch {
		case t&(answered|compared) == answered, t&uploaded != 0, !inWanted && t&(defaulted|masked) != 0, inWanted && inCurrent && (t&masked != 0 || t&concealed != 0 && isMask(b)):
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

// isEmpty reports whether a value says as much as an absent one.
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

func setAt(object map[string]any, way []string, value any) {
	for _, name := range way[:len(way)-1] {
		inner, ok := object[name].(map[string]any)
		if !ok {
			inner = map[string]any{}
			object[name] = inner
		}
		object = inner
	}
	object[way[len(way)-1]] = value
}

func valueAt(object map[string]any, way []string) (value any, ok bool) {
	for i, name := range way {
		if value, ok = object[name]; !ok || i == len(way)-1 {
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
