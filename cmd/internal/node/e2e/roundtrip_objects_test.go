package e2e

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// awkwardTexts are what forms, YAML, JSON and shells are tempted to read as something else.
var awkwardTexts = []string{
	"", "plain", " before", "after ", "two  words", "urn:example:tenant", "a: b", "ends:", "a,b", "# no comment", "- no item", `"quoted"`, `""`, "it's", `back\slash`,
	"<b>&amp;</textarea>", "100%+%41", "{a}", "[a]", "*a", "&a", "!env A", "${HOME}", "|", ">", "?", "<<", "a***b", "=", "@a", "`a`", "~", "null", "true", "no", "off",
	"0123", "0o17", "0x1F", "1e3", "1_000", ".5", ".inf", "12:30:45", "2026-01-02", "2026-01-02T03:04:05Z", "9007199254740993",
	"žluťoučký", "e\u0301", "שלום", "🔔", "a\u00a0", "a\u2028b", "a\u0085b", "\ufeffa", "a\tb", "\ta\nb", "a\nb", "a\n", "\na", "a\r\nb", "a\rb", "a\x00b", "a\x7fb",
}

// objectMaker draws objects from the schemas of the API document, so that it knows a member
// as soon as the document does. Whether they are valid is for a node to say.
type objectMaker struct {
	*rand.Rand
	// known makes the members that no schema describes well enough, by their paths. Any other
	// text is one of awkwardTexts, or the example of its schema.
	known   map[string]func() any
	channel model.Channel // of the subscription that is being made
}

func oneOfThese[T any](m *objectMaker, values ...T) T { return values[m.IntN(len(values))] }

func newObjectMaker(t *testing.T, seed uint64) *objectMaker {
	t.Helper()
	m := &objectMaker{Rand: rand.New(rand.NewPCG(seed, 0))}
	of := func(values ...any) func() any { return func() any { return oneOfThese(m, values...) } }
	expression := func(sources ...string) func() any {
		return func() any {
			return oneOfThese(m, "", "", "\n", " ", "// a: b\n", "\t") + oneOfThese(m, sources...) + oneOfThese(m, "", "\n", "\n\n", "\r\n", " ", " \n", " // ž")
		}
	}
	authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: dispatchtest.NewCA(t).Certificate().Raw}))
	m.known = map[string]func() any{
		"webhook.notifyUrl":     of("https://hooks.example.com/a", "http://hooks.example.com:8080/ž?a=b&c=%20+", "https://hooks.example.com", ""),
		"webhook.contentType":   of("application/json", "application/xml", "application/json; charset=utf-8", " Application/XML ", model.ContentTypeForm),
		"headerPrefix":          of("Acme-", "x-a.b-", "NONE", "Belfry-"),
		"computedHeaders[]":     expression("event.entityId", "payload.?a.orValue(\"<&>: #\")"),
		"signing.scheme":        func() any { return oneOfThese(m, scheme.Names()...) },
		"clientCertificateId":   of(tripCertificate),
		"caCertificates":        of(authority, strings.ReplaceAll(authority, "\n", "\r\n")),
		"transform":             expression("payload", "{\n  \"to\": payload.to,\r\n  \"text\": '''a\n b'''\n}"),
		"filter":                expression("!has(payload.error)", "true", "payload.a == \"<&>\"\n  && payload.b > 1"),
		"hosts[]":               of("hooks.example.com", "*.example.com", "Login.Example.com.", "[2001:db8::1]"),
		"credentials.tokenUrl":  of("https://login.example.com/token", "https://login.example.com/t?tenant=a:b"),
		"credentials.grantType": of(model.GrantClientCredentials, model.GrantPassword, model.GrantRefreshToken),
		"events[]":              func() any { return m.event() },
	}
	return m
}

func (m *objectMaker) event() any {
	name := oneOfThese(m, m.channel.Events...)
	if m.channel.FormatAware && m.IntN(2) == 0 {
		return map[string]any{"event": name, "format": oneOfThese(m, awkwardTexts...)}
	}
	return name
}

// secret is one that a variable or a file can hold: there, nothing means no secret, and a byte order mark is an editor's.
func (m *objectMaker) secret() string {
	return cmp.Or(strings.TrimPrefix(oneOfThese(m, awkwardTexts...), "\ufeff"), "secret")
}

// membersOf are the properties of a schema and of those that it is made of.
func membersOf(s *openapi3.Schema) openapi3.Schemas {
	all := openapi3.Schemas{}
	for _, part := range s.AllOf {
		maps.Copy(all, membersOf(part.Value))
	}
	maps.Copy(all, s.Properties)
	return all
}

func memberAt(at, name string) string { return strings.TrimPrefix(at+"."+name, ".") }

// draw makes a value of a schema; at is its path, such as criteria[].entityId.
func (m *objectMaker) draw(s *openapi3.Schema, at string) any {
	members := membersOf(s)
	switch {
	case m.known[at] != nil:
		return m.known[at]()
	case s.Example != nil && m.IntN(2) == 0:
		return s.Example
	case len(s.Enum) > 0:
		return oneOfThese(m, s.Enum...)
	case len(s.OneOf) > 0:
		return m.draw(oneOfThese(m, s.OneOf...).Value, at)
	case len(members) > 0:
		object := map[string]any{}
		share := oneOfThese(m, 0, 2, 3, 3, 4) // of four members
		if !strings.HasSuffix(at, "[]") {
			share = max(share, 2)
		}
		for _, name := range slices.Sorted(maps.Keys(members)) {
			if m.IntN(4) < share || slices.Contains(s.Required, name) {
				object[name] = m.draw(members[name].Value, memberAt(at, name))
			}
		}
		return object
	case len(s.AllOf) > 0:
		return m.draw(s.AllOf[0].Value, at)
	case s.AdditionalProperties.Schema != nil:
		object := map[string]any{}
		for range m.IntN(4) {
			name := oneOfThese(m, oneOfThese(m, awkwardTexts...), oneOfThese(m, "X-Tenant", "x-a.b", "X-Api-Key", "env", "urn:example:tenant"))
			object[name] = m.draw(s.AdditionalProperties.Schema.Value, at+"[]")
			if at == "credentials.headers" || at != "computedHeaders" && model.SecretHeader(name) {
				object[name] = m.secret()
			}
		}
		return object
	case s.Type.Is(openapi3.TypeArray):
		list := []any{}
		for range m.IntN(4) {
			list = append(list, m.draw(s.Items.Value, at+"[]"))
		}
		return list
	case s.Type.Is(openapi3.TypeBoolean):
		return m.IntN(2) == 0
	case s.Type.Is(openapi3.TypeInteger), s.Type.Is(openapi3.TypeNumber):
		least, most := 0, 100
		if s.Min != nil && s.Max != nil {
			least, most = int(*s.Min), int(*s.Max)
		}
		return oneOfThese(m, least, most, least+m.IntN(most-least+1))
	case s.Format == "password":
		return m.secret()
	case s.Format == "date-time":
		return time.Now().Truncate(time.Hour).Add(2*time.Hour + time.Duration(m.IntN(1e8))*time.Millisecond).Format(time.RFC3339Nano)
	}
	return oneOfThese(m, awkwardTexts...)
}

var listIndex = regexp.MustCompile(`\[.*`)

// redraw changes the member that a node has refused, such as retry.schedule[2]: it is drawn
// again, or left out. It reports whether the schema has such a member.
func (m *objectMaker) redraw(object map[string]any, s *openapi3.Schema, at, refused string) bool {
	name, rest, _ := strings.Cut(listIndex.ReplaceAllString(refused, ""), ".")
	member := membersOf(s)[name]
	if member == nil {
		return false
	}
	if inner, ok := object[name].(map[string]any); ok && m.known[memberAt(at, name)] == nil && m.IntN(8) > 0 && m.redraw(inner, member.Value, memberAt(at, name), rest) {
		return true
	}
	object[name] = m.draw(member.Value, memberAt(at, name))
	if m.IntN(6) == 0 {
		delete(object, name)
	}
	return true
}

// unseen lists the members that can be written and are shown, and that none of the objects has.
func unseen(written, shown *openapi3.Schema, objects []any, at string) (paths []string) {
	if written.Items != nil && shown.Items != nil {
		var items []any
		for _, list := range objects {
			items = append(items, list.([]any)...)
		}
		return unseen(written.Items.Value, shown.Items.Value, items, at+"[]")
	}
	for name, member := range membersOf(shown) {
		if membersOf(written)[name] == nil {
			continue
		}
		var values []any
		for _, o := range objects {
			if v, ok := o.(map[string]any)[name]; ok && fmt.Sprint(v) != "[]" {
				values = append(values, v)
			}
		}
		if len(values) == 0 {
			paths = append(paths, memberAt(at, name))
		}
		paths = append(paths, unseen(membersOf(written)[name].Value, member.Value, values, memberAt(at, name))...)
	}
	return paths
}
