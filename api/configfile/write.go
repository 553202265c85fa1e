package configfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
)

// Objects are those of an account, as the API shows them.
type Objects struct {
	Security      []client.Security
	Certificates  []client.Certificate
	Profiles      []client.Profile
	Subscriptions []client.ChannelSubscription // the newest first
	// Channels and Defaults are the platform's. Of built-in channels only what was declared is written.
	Channels []client.Channel
	Defaults client.ProfileDefaults
	// Routing is the account's; empty: it is not written.
	Routing model.Routing
	// Catalogue says which subscriptions use archived event types, and whether built-in channels are hidden.
	Catalogue *model.Catalogue
}

// YAML writes the objects as a file: in the same order each time, without what is a default,
// and with references in the place of secrets, except for signing secrets that are not masked.
func (o Objects) YAML() ([]byte, error) {
	w := writer{names: map[string]bool{}}
	top := &yaml.Node{Kind: yaml.MappingNode}
	slices.SortFunc(o.Security, func(a, b client.Security) int { return cmp.Compare(a.AuthID, b.AuthID) })
	slices.SortFunc(o.Certificates, func(a, b client.Certificate) int { return cmp.Compare(a.CertificateID, b.CertificateID) })
	slices.SortFunc(o.Profiles, func(a, b client.Profile) int { return cmp.Compare(a.ProfileID, b.ProfileID) })
	o.routing(top)
	err := errors.Join(
		o.platform(&w, top),
		list(&w, top, SecuritySettings, "How requests to webhooks are authenticated.", o.Security, func(s client.Security) (any, string) { return s, s.AuthID }),
		list(&w, top, Certificates, "Client certificates: each file has the certificate and its key.", o.Certificates, func(c client.Certificate) (any, string) {
			return struct {
				ID      string `json:"certificateId"`
				Content string `json:"certificateContent"`
			}{c.CertificateID, model.SecretMask}, c.CertificateID
		}),
		list(&w, top, Profiles, "Where and how to deliver.", o.Profiles, func(p client.Profile) (any, string) { return withoutDefaults(p), p.ProfileID }),
		list(&w, top, Subscriptions, "Which events to deliver. No events: all of the channel.", o.inOrder(), o.subscription),
	)
	if err != nil {
		return nil, err
	}
	if len(top.Content) == 0 {
		return []byte("{}\n"), nil
	}
	var b bytes.Buffer
	y := yaml.NewEncoder(&b)
	y.SetIndent(2)
	err = errors.Join(y.Encode(top), y.Close())
	return b.Bytes(), err
}

// withoutDefaults leaves out what belfry would put in.
func withoutDefaults(p client.Profile) client.Profile {
	for _, f := range wire.PlainFields {
		if v := f.Shown(&p); v.Interface() == f.Default {
			v.SetZero()
		}
	}
	if p.Webhook != nil && p.Webhook.ContentType == model.DefaultContentType {
		w := *p.Webhook
		w.ContentType = ""
		p.Webhook = &w
	}
	if p.Webhook != nil && *p.Webhook == (client.Webhook{}) { // of a pull profile
		p.Webhook = nil
	}
	p.DisabledBy, p.DisabledAt, p.KeptUntil, p.ClientCertificateProblem = "", time.Time{}, time.Time{}, ""
	if p.DisabledReason != "" { // belfry did it, and whoever writes files did not
		p.DisabledReason, p.Enabled = "", nil
	}
	return p
}

type writer struct {
	names map[string]bool // of variables
}

func list[T any](w *writer, top *yaml.Node, kind, comment string, items []T, form func(T) (v any, id string)) error {
	if len(items) == 0 {
		return nil
	}
	seq := &yaml.Node{Kind: yaml.SequenceNode}
	for _, it := range items {
		v, id := form(it)
		b, err := json.Marshal(v)
		if err != nil {
			return fmt.Errorf("write %s %s: %w", kind, id, err)
		}
		n, err := Node(b)
		if err != nil {
			return fmt.Errorf("write %s %s: %w", kind, id, err)
		}
		w.plain(n, nil, id)
		seq.Content = append(seq.Content, n)
	}
	top.Content = append(top.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: kind, HeadComment: "# " + comment}, seq)
	return nil
}

// plain drops the braces and quotes of JSON where YAML needs none, and secrets.
func (w *writer) plain(n *yaml.Node, path []string, id string) {
	Unquote(n)
	if ofEventType(path) && size(n) > largePayload {
		n.Style = yaml.FlowStyle
	}
	switch n.Kind { //nolint:exhaustive // JSON has no others
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			Unquote(n.Content[i])
			w.plain(n.Content[i+1], append(slices.Clip(path), n.Content[i].Value), id)
		}
	case yaml.SequenceNode:
		for _, c := range n.Content {
			w.plain(c, path, id)
		}
		if slices.ContainsFunc(n.Content, func(c *yaml.Node) bool { return c.Kind != yaml.ScalarNode }) {
			return
		}
		n.Style = yaml.FlowStyle
	case yaml.ScalarNode:
		if secret(path) && n.Value != "" && (n.Value == model.SecretMask || !signingSecret(path)) { // its value is there only if it was asked for
			*n = w.reference(path, id)
		}
	}
}

// reference stands for a secret: it has a name for whoever applies the file to fill in.
func (w *writer) reference(path []string, id string) yaml.Node {
	kind := refEnv
	var to string
	if last(path) == "certificateContent" {
		kind, to = refFile, id+".pem"
	} else {
		base := variable(id + "_" + path[len(path)-1])
		if signingSecret(path) {
			base = variable(id + "_signingSecret")
		}
		to = base
		for i := 2; w.names[to]; i++ {
			to = fmt.Sprint(base, "_", i)
		}
		w.names[to] = true
	}
	return yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle, Content: []*yaml.Node{{Kind: yaml.ScalarNode, Value: kind}, {Kind: yaml.ScalarNode, Value: to}}}
}

// variable makes a name for the environment of a text: shop-hmac_secretKey becomes
// SHOP_HMAC_SECRET_KEY.
func variable(s string) string {
	var b strings.Builder
	var before rune
	for _, r := range s {
		switch {
		case unicode.IsUpper(r) && unicode.IsLower(before):
			b.WriteByte('_')
			b.WriteRune(r)
		case r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r)):
			b.WriteRune(unicode.ToUpper(r))
		default:
			b.WriteByte('_')
		}
		before = r
	}
	name := b.String()
	if unicode.IsDigit(rune(name[0])) {
		name = "_" + name
	}
	return name
}
