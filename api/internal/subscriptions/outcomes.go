package subscriptions

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// memberSigningSecret is the name of a profile's signing secret in a [client.MemberChange].
const memberSigningSecret = "signing.secret"

// outcomesWire says what changes, with the names of the API.
func outcomesWire(list []model.ObjectOutcome) []client.ConfigurationChange {
	out := make([]client.ConfigurationChange, 0, len(list))
	for _, o := range list {
		kind := map[model.Entity]string{
			model.EntitySubscription: kindSubscriptions, model.EntityProfile: kindProfiles, model.EntitySecurity: kindSecurity, model.EntityCertificate: kindCertificates,
			model.EntityChannel: kindChannels, model.EntityDefaults: kindDefaults, model.EntityAccount: kindRouting,
		}[o.Entity]
		c := client.ConfigurationChange{Action: "update", Kind: kind, Channel: o.Channel, ID: o.ID}
		switch {
		case o.Before == nil:
			c.Action, c.Members = "create", defaultsTaken(o.After)
		case o.After == nil:
			c.Action = "delete"
		default:
			c.Members = membersChanged(o.Before, o.After)
		}
		switch after := o.After.(type) {
		case model.ChannelSpec:
			before, _ := o.Before.(model.ChannelSpec)
			c.Members = channelMembers(before, after)
		case bool: // of HideBuiltIn
			c.Kind, c.Members = kindHideBuiltIn, []client.MemberChange{{Member: kindHideBuiltIn, Before: rawJSON(o.Before), After: rawJSON(after)}}
		}
		out = append(out, c)
	}
	return out
}

// fingerprint finds the versions of these objects through the interface.
var _ = []rest.Versioned{model.Certificate{}, model.Profile{}, model.ProfileDefaults{}, model.Security{}, model.Subscription{}}

// fingerprint is the same for the same changes of the same versions. Dropped deliveries
// are no part of it: they come and go.
func fingerprint(list []model.ObjectOutcome) uint64 {
	h := sha256.New()
	for i, c := range outcomesWire(list) {
		var version uint64
		switch v := list[i].Before.(type) {
		case rest.Versioned:
			version = v.Version()
		case model.ChannelSpec:
			version = v.Version
		}
		b, _ := json.Marshal(c) // strings, numbers and lists of them: cannot fail
		fmt.Fprintf(h, "%d %d %s", version, len(b), b)
	}
	return binary.BigEndian.Uint64(h.Sum(nil))
}

func membersChanged(before, after any) []client.MemberChange {
	old, now := flatWire(before), flatWire(after)
	var out []client.MemberChange
	for _, name := range sortedMembers(old, now) {
		if reflect.DeepEqual(old[name], now[name]) {
			continue
		}
		m := client.MemberChange{Member: name, Before: rawJSON(old[name]), After: rawJSON(now[name])}
		if field, header, _ := strings.Cut(name, "."); (field == "headers" || field == "computedHeaders") && model.SecretHeader(header) {
			m = client.MemberChange{Member: name, Secret: true}
		}
		out = append(out, m)
	}
	out = withSigningSecret(out, before, after)
	a, ok1 := before.(model.Security)
	b, ok2 := after.(model.Security)
	if !ok1 || !ok2 {
		return out
	}
	secrets := func(s model.Security) map[string]any {
		m := map[string]any{}
		for f := range s.Secrets {
			m["credentials."+secretPath(f)] = f
		}
		return m
	}
	all := secrets(b)
	maps.Copy(all, secrets(a))
	for _, name := range sortedMembers(all, nil) {
		if f, _ := all[name].(model.SecretField); !bytes.Equal(a.Secrets[f], b.Secrets[f]) {
			out = append(out, client.MemberChange{Member: name, Secret: true})
		}
	}
	return out
}

// rawJSON encodes a value of flatWire; nil stays nil.
func rawJSON(value any) json.RawMessage {
	if value == nil {
		return nil
	}
	b, _ := json.Marshal(value) // it came from JSON
	return b
}

// flatWire gives the members of an object by their paths; lists are values. Secrets are
// not among them.
func flatWire(of any) map[string]any {
	var shown any
	switch x := of.(type) {
	case model.Subscription:
		shown = subscriptionWith(x, "")
	case model.Profile:
		shown = profileWire(x)
	case model.Routing:
		shown = map[string]any{kindRouting: x}
	case model.ProfileDefaults:
		shown = defaultsWire(x)
	case model.Security:
		shown = securityWire(x, func(model.SecretField) string { return "" })
	}
	b, _ := json.Marshal(shown) // as in every answer
	var tree map[string]any
	_ = json.Unmarshal(b, &tree)
	flat := map[string]any{}
	flatten(flat, "", tree)
	return flat
}

func flatten(into map[string]any, path string, tree map[string]any) {
	for name, v := range tree {
		p := name
		if path != "" {
			p = path + "." + name
		}
		if inner, ok := v.(map[string]any); ok {
			flatten(into, p, inner)
			continue
		}
		into[p] = v
	}
}
