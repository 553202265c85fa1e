package configfile

import (
	"encoding/json"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"example.com/belfry/api/client"
)

// beside is a Set whose variables and files are the same.
func beside(values map[string]string) *Set {
	return &Set{
		Env: func(name string) (string, bool) { v, ok := values[name]; return v, ok },
		ReadFile: func(_, path string) ([]byte, error) {
			if v, ok := values[path]; ok {
				return []byte(v), nil
			}
			return nil, fs.ErrNotExist
		},
	}
}

func jsonOf(t *testing.T, v any) string {
	t.Helper()
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(b.String())
}

// An object is the same in a configuration, alone, and as a request.
func TestSet_oneReader(t *testing.T) {
	t.Parallel()
	values := map[string]string{"bom": "\ufeffmeant\r\n", "utf16": "\xff\xfem\x00e\x00\r\x00\n\x00", "pem": "\ufeff-----BEGIN X-----\n", "p12": "0\x82\x00\n"}
	for text, want := range map[string]string{
		`{headers: {A: 2024-06-20, B: 0123, C: 1.10, D: true, E: 1e3, F: 0x1F, enabled: true, data: 1}}`: `{"headers":{"A":"2024-06-20","B":"0123","C":"1.10","D":"true","E":"1e3","F":"0x1F","data":"1","enabled":"true"}}`,
		`{resources: [0044, +4479, 12:30], users: [7], name: 2024-06-20T10:00:00+02:00}`:                 `{"name":"2024-06-20T10:00:00+02:00","resources":["0044","+4479","12:30"],"users":["7"]}`,
		`{rateLimit: 010, windowSize: 089, readTimeout: 20_000, maxAge: 0x10, schedule: [01, 5e1]}`:      `{"maxAge":16,"rateLimit":10,"readTimeout":20000,"schedule":[1,5e1],"windowSize":89}`,
		`{enabled: False, temporary: true, rateLimit: .inf, name: ~, filter: }`:                          `{"enabled":false,"filter":null,"name":null,"rateLimit":".inf","temporary":true}`,
		`{filter: "!has(payload.x)", name: !!str 12, transform: a ! b, scope: !!binary YWJj}`:            `{"filter":"!has(payload.x)","name":"12","scope":"abc","transform":"a ! b"}`,
		`{a: &a {x: a, y: a}, b: &b {<<: *a, y: b, z: b}, c: {z: c, <<: [*b, {w: w, x: no}]}}`:           `{"a":{"x":"a","y":"a"},"b":{"x":"a","y":"b","z":"b"},"c":{"w":"w","x":"a","y":"b","z":"c"}}`,
		`{credentials: {password: {file: bom}, secretKey: {file: utf16}, clientSecret: {env: bom}}}`:     `{"credentials":{"clientSecret":"meant","password":"meant","secretKey":"me"}}`,
		`{certificateContent: {file: pem}, passphrase: {file: bom}}`:                                     `{"certificateContent":"LS0tLS1CRUdJTiBYLS0tLS0K","passphrase":"bWVhbnQ="}`,
		`{certificateContent: {file: p12}}`:                                                              `{"certificateContent":"MIIACg=="}`,
		`{headers: {env: prod}, parameters: {file: x}}`:                                                  `{"headers":{"env":"prod"},"parameters":{"file":"x"}}`,
	} {
		s := beside(values)
		if err := s.Add("f.yaml", []byte("profiles: ["+text+"]")); err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		alone, err := s.Object("f.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		request, err := s.Request("f.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range []any{s.objects[Profiles][0].wire, alone, request} {
			if got := jsonOf(t, v); got != want {
				t.Errorf("%s:\ngot  %s\nwant %s", text, got, want)
			}
		}
	}
}

func TestSet_json(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("n", 2000)
	s := beside(nil)
	text := "\ufeff{\n\t\"profiles\"\n:[\n{\"profileId\":\"a\\/b\\ud83d\\uded2\x7f\u0085\",\n\"rateLimit\":5.0,\"headers\":{\"<<\":1.10,\"" + long + "\":\"null\"}}]}"
	if err := s.Add("-", []byte(text)); err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"profileId": "a/b🛒\x7f\u0085", "rateLimit": json.Number("5.0"), "headers": map[string]any{"<<": "1.10", long: "null"}}
	if d := cmp.Diff(want, s.objects[Profiles][0].wire); d != "" {
		t.Error(d)
	}
	if got := s.Explain("/profiles/0/rateLimit", "x"); !strings.HasPrefix(got, "-:5: ") {
		t.Error(got)
	}
}

// A payload keeps its types and its digits, and has no references.
func TestSet_Request(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"users: 20": `{"users":20}`,
		`{"b": 12345678901234567890123, "a": "\/"}`: `{"b":12345678901234567890123,"a":"\/"}`,
		"- entityId: 7\n  payload: {a: 1.10, b: 01234, c: 2024-06-20, d: true, e: {file: x}, f: '1', password: '${X}'}": `[{"entityId":"7","payload":{"a":1.10,"b":"01234","c":"2024-06-20","d":true,"e":{"file":"x"},"f":"1","password":"${X}"}}]`,
		"# nothing": "null",
	} {
		s := beside(nil)
		v, err := s.Request("-", []byte(text))
		if got := jsonOf(t, v); err != nil || got != want || len(s.Warnings()) > 0 {
			t.Errorf("%s: got %s, %v, %v", text, got, err, s.Warnings())
		}
	}
	for depth, ok := range map[int]bool{maxPayloadDepth: true, maxPayloadDepth + 1: false} {
		if _, err := beside(nil).Request("-", []byte("payload: "+strings.Repeat("[", depth)+strings.Repeat("]", depth))); (err == nil) != ok {
			t.Errorf("%d levels: %v", depth, err)
		}
	}
}

// INV configfile-errors-no-values.
func TestSet_misreadings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"filter: !has(payload.canary)":                "f:2: filter begins with !, which YAML reads as a tag: put the value in quotes",
		"filter: ! has(payload.canary)":               "f:2: filter begins with !",
		"filter: &f ! has(payload.canary)":            "f:2: filter begins with !",
		"filter: !!has(payload.canary)":               "f:2: filter begins with !",
		"é: {é: é, b: ! canary}":                      "f:2: é.b begins with !",
		"filter: !has(payload.canary) && true":        "f: line 2: did not find expected alphabetic or numeric character; check the indentation, and put a value in quotes if it begins with one of !",
		"password: !env canary":                       "or write {env: NAME}",
		"password: !canary":                           "f:2: password begins with !",
		"password: !vault |\n  canary":                "f:2: password begins with !",
		"events: !include [canary]":                   "f:2: events begins with !",
		"password: *canary":                           "f: line 2: * starts an alias",
		"password: &canary":                           "f:2: password begins with &",
		"password: #canary":                           "f:2: password begins with #",
		"password: \"canary":                          "f: line 2: ",
		"password: {{ canary }}":                      "f:2: ",
		"password: can\x01ary":                        "f: line 2: remove the control character",
		"password: canary\xe9":                        "f:2: invalid UTF-8",
		"password: {file: latin}":                     "f:2: password is not UTF-8 text",
		"credentials: {password: a,canary}":           "f:2: credentials has text that is neither a key nor a value",
		"credentials: {username: u, password:canary}": "f:2: credentials has text that is neither a key nor a value",
		"a:\n\tb: canary":                             "line 3 has a tab or a no-break space",
		"a:\u00a0canary\nb: c":                        "line 2 has a tab or a no-break space",
		"<<: canary":                                  "f:2: the merge key << must have an object",
		"a: &a {<<: *a}":                              "nested deeper",
		"---\nname: canary":                           "f:3: has more than one object",
		"password: !!binary canary?":                  "f:2: password must be Base64",
	} {
		_, err := beside(map[string]string{"latin": "canary\xe9"}).Object("f", []byte("id: x\n"+text+"\n"))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
	if _, err := beside(nil).Object("f.JSON", []byte("{\n\"a\": \"\\/\",\n\"password\": \"canary\" \"b\"}")); err == nil || err.Error() != "f.JSON: line 3: invalid JSON: check the commas, quotes and brackets" {
		t.Error(err)
	}
	var into map[string]map[string]string
	if err := Plain("f", []byte("a: {}\nb: canary"), &into); err == nil || err.Error() != "f: line 2: has an unexpected structure" {
		t.Error(err)
	}
}

func TestSet_anchorsAtTheTop(t *testing.T) {
	t.Parallel()
	s := beside(nil)
	if err := s.Add("f", []byte("x-usual: &usual\n  rateLimit: 5\nx-all: &all\n- <<: *usual\n  profileId: p\nprofiles: *all\n")); err != nil {
		t.Fatal(err)
	}
	if got := jsonOf(t, s.Body(false)); got != `{"profiles":[{"profileId":"p","rateLimit":5}]}` {
		t.Error(got)
	}
	if got := s.Explain("/profiles/0/rateLimit", "x"); got != "f:2: profile p: rateLimit x" {
		t.Error(got)
	}
}

// An id such as 4711e25 loses its quotes in PyYAML.
func TestSet_idThatReadsAsNumber(t *testing.T) {
	t.Parallel()
	s := beside(nil)
	_, err := s.Request("f", []byte("entityId: 4711e25\npayload: {commit: 4711e25, quoted: '4711e25', number: 1e+25}"))
	if w := s.Warnings(); err != nil || len(w) != 1 || !strings.HasPrefix(w[0], "f:2: payload.commit is read as a number") {
		t.Errorf("%q, %v", w, err)
	}
}

func TestSet_secretsThatAreNotThere(t *testing.T) {
	t.Parallel()
	s := beside(map[string]string{"empty": "\n", "given": "${X}"})
	got, err := s.Object("f", []byte("headers: {Authorization: {env: A}}\npassword: {file: empty}\nname: ${X}\nsecretKey: {env: given}\ncredentials:\n  headers: {X-A: 'Bearer ${CANARY}'}\n"))
	if want := `{"credentials":{"headers":{"X-A":"Bearer ${CANARY}"}},"name":"${X}","secretKey":"${X}"}`; err != nil || jsonOf(t, got) != want {
		t.Errorf("%s, %v", jsonOf(t, got), err)
	}
	if d := cmp.Diff([]string{"env A", "file empty"}, s.Unset()); d != "" {
		t.Error(d)
	}
	if w := s.Warnings(); len(w) != 1 || !strings.HasPrefix(w[0], "f:6: credentials.headers.X-A looks like a variable") || strings.Contains(w[0], "CANARY") {
		t.Errorf("%q", w)
	}
}

// INV configfile-references-unprinted.
func TestSet_conceals(t *testing.T) {
	t.Parallel()
	s := beside(map[string]string{"URL": "https://canary.example/T0/tweety", "ID": "bird", "F": "payload.tweety ==", "APP": "canary"})
	if err := s.Add("f", []byte(`
profiles:
- {profileId: {env: ID}, webhook: {notifyUrl: {env: URL}}}
- {profileId: open, webhook: {notifyUrl: "https://b.example/"}}
subscriptions:
- {channel: SMS, subscriptionId: s, filter: {env: F}, criteria: [{applicationId: {env: APP}}]}
`)); err != nil {
		t.Fatal(err)
	}
	changed := func(names ...string) (out []client.MemberChange) {
		for _, name := range names {
			out = append(out, client.MemberChange{Member: name, Before: json.RawMessage("1"), After: json.RawMessage("2")})
		}
		return out
	}
	changes := []client.ConfigurationChange{
		{Kind: Profiles, ID: "bird", Members: changed("webhook.notifyUrl", "rateLimit")},
		{Kind: Profiles, ID: "open", Members: changed("webhook.notifyUrl")},
		{Kind: Subscriptions, Channel: "SMS", ID: "s", Members: changed("criteria")},
	}
	s.ConcealChanges(changes)
	if d := cmp.Diff([]client.ConfigurationChange{
		{Kind: Profiles, ID: "{env: ID}", Members: append([]client.MemberChange{{Member: "webhook.notifyUrl", Secret: true}}, changed("rateLimit")...)},
		{Kind: Profiles, ID: "open", Members: changed("webhook.notifyUrl")},
		{Kind: Subscriptions, Channel: "SMS", ID: "s", Members: []client.MemberChange{{Member: "criteria", Secret: true}}},
	}, changes); d != "" {
		t.Error(d)
	}
	for _, tt := range [][3]string{
		{"/profiles/0/webhook/notifyUrl", "must begin with https://, not canary.example", "f:3: profile {env: ID}: webhook.notifyUrl must begin with https://, not the host of {env: URL}"},
		{"/subscriptions/0/filter", "ends after 'tweety'", "f:6: subscription SMS/s: filter ends after '…'"},
		{"/prune", "is used by the profile bird, not by birds", "prune: is used by the profile {env: ID}, not by birds"},
	} {
		if got := s.Explain(tt[0], tt[1]); got != tt[2] {
			t.Errorf("got  %s\nwant %s", got, tt[2])
		}
	}
}

// Every member of every request is read with the type that the API's document gives it.
func TestSet_typesOfTheAPI(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile("../openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	type schema struct {
		Ref        string            `yaml:"$ref"`
		Type       string            `yaml:"type"`
		Items      *schema           `yaml:"items"`
		Properties map[string]schema `yaml:"properties"`
		AllOf      []schema          `yaml:"allOf"`
		OneOf      []schema          `yaml:"oneOf"`
	}
	var doc struct {
		Paths      map[string]map[string]yaml.Node
		Components struct{ Schemas map[string]schema }
	}
	if err := yaml.Unmarshal(b, &doc); err != nil {
		t.Fatal(err)
	}
	types := map[string]map[string]bool{}
	var walk func(name string, s schema)
	walk = func(name string, s schema) {
		if s.Ref != "" {
			s = doc.Components.Schemas[s.Ref[strings.LastIndexByte(s.Ref, '/')+1:]]
		}
		for _, part := range append(s.AllOf, s.OneOf...) {
			walk(name, part)
		}
		for inner, of := range s.Properties {
			walk(inner, of)
		}
		if s.Items != nil {
			walk(name+"[]", *s.Items)
		}
		if types[name] == nil {
			types[name] = map[string]bool{}
		}
		types[name][s.Type] = true
	}
	for _, methods := range doc.Paths {
		for _, n := range methods {
			var operation struct {
				RequestBody struct {
					Content map[string]struct{ Schema schema }
				} `yaml:"requestBody"`
			}
			if n.Kind == yaml.MappingNode && n.Decode(&operation) == nil {
				for _, c := range operation.RequestBody.Content {
					walk("", c.Schema)
				}
			}
		}
	}
	if !types["rateLimit"]["integer"] {
		t.Fatal("the document was not read")
	}
	for name, has := range types {
		if other := has["integer"] || has["number"] || has["boolean"]; (other || has["string"]) && notText[name] == has["string"] {
			t.Errorf("%s has the types %v, and notText says %t", name, has, notText[name])
		}
	}
}
