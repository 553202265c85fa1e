package configfile

import (
	"bytes"
	"os"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"
)

// What a validator says of files is what the node would say of their shape.
func TestSchema_validates(t *testing.T) {
	t.Parallel()
	openapi, err := os.ReadFile("../openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	made, err := Schema(openapi)
	if err != nil {
		t.Fatal(err)
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(made))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	if err := c.AddResource("belfry.json", doc); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile("belfry.json")
	if err != nil {
		t.Fatal(err)
	}
	exported, err := shop().YAML()
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		yaml string
		ok   bool
	}{
		"exported":                {string(exported), true},
		"nothing":                 {"{}", true},
		"a URL of the machine":    {"profiles: [{profileId: p, webhook: {notifyUrl: {env: HOOK}}}]", true},
		"typo":                    {"profiles: [{profileId: p, webhok: {notifyUrl: 'https://x.example/'}}]", false},
		"pull":                    {"profiles: [{profileId: p, delivery: PULL, retry: {maxAge: 60}}]", true},
		"no webhook":              {"profiles: [{profileId: p}]", false},
		"setting in a profile":    {"profiles: [{profileId: p, webhook: {notifyUrl: 'https://x.example/'}, security: {authId: s, type: BASIC}}]", false},
		"number out of range":     {"profiles: [{profileId: p, webhook: {notifyUrl: 'https://x.example/'}, windowSize: 1}]", false},
		"unknown event":           {"subscriptions: [{channel: SMS, subscriptionId: x, events: [DELIVERED], profile: {profileId: p}}]", false},
		"channels":                {"{channels: [{name: B, openapi: a.json, events: [a.b, {name: c, example: {env: 1}, schema: true}]}], hideBuiltInChannels: true, defaults: {userAgent: A}}", true},
		"typo in an event type":   {"channels: [{name: B, events: [{name: c, exampel: {}}]}]", false},
		"unknown kind of objects": {"users: []", false},
		"two ways of a reference": {"securitySettings: [{authId: s, type: BASIC, credentials: {username: u, password: {env: A, file: b}}}]", false},
	} {
		var v any
		if err := yaml.Unmarshal([]byte(tt.yaml), &v); err != nil {
			t.Fatal(err)
		}
		if err := s.Validate(v); (err == nil) != tt.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
}
