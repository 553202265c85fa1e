package sso

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func mustRules(t *testing.T, text string) Rules {
	t.Helper()
	r, err := ParseRules([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// claimsOf merges an ID token and a userinfo.
func claimsOf(t *testing.T, token, userinfo string) claims {
	t.Helper()
	var c, more claims
	if err := json.Unmarshal([]byte(token), &c); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(userinfo), &more); err != nil {
		t.Fatal(err)
	}
	c.supplement(more)
	return c
}

const sampleRules = `
- when: {/realm_access/roles: support}
  scopes: [events:read, admin:events]
- when: {/hd: example.com, /email: ana@example.com}
  scopes: [admin:accounts, events:read]
- when: {"/https:~1~1example.com~1admin": true, /level: 10000000000000001}
  scopes: [admin:cluster]
`

func TestRules_scopes(t *testing.T) {
	t.Parallel()
	const ana = `"hd":"example.com","email":"ana@example.com"`
	const hers = "[admin:accounts events:read]"
	for name, c := range map[string]struct{ token, userinfo, want string }{
		"an element of a list":     {`{"realm_access":{"roles":["x","support"]}}`, `{}`, "[admin:events events:read]"},
		"a single value":           {`{}`, `{"realm_access":{"roles":"support"}}`, "[admin:events events:read]"},
		"part of a value":          {`{"realm_access":{"roles":"ex-support"}}`, `{}`, "[]"},
		"another case":             {`{"realm_access":{"roles":["Support"]}}`, `{}`, "[]"},
		"another shape":            {`{"realm_access":["support"]}`, `{}`, "[]"},
		"the ID token wins":        {`{"realm_access":{}}`, `{"realm_access":{"roles":"support"}}`, "[]"},
		"rules add up":             {`{` + ana + `,"email_verified":true}`, `{"realm_access":{"roles":"support"}}`, "[admin:accounts admin:events events:read]"},
		"one of two conditions":    {`{"hd":"example.com"}`, `{}`, "[]"},
		"a URL, true and a number": {`{"https://example.com/admin":true,"level":10000000000000001}`, `{}`, "[admin:cluster]"},
		// INV sso-verified-email.
		"verified as a string":     {`{` + ana + `,"email_verified":"true"}`, `{}`, hers},
		"verified in the userinfo": {`{` + ana + `}`, `{` + ana + `,"email_verified":true}`, hers},
		"not verified":             {`{` + ana + `,"email_verified":false}`, `{}`, "[]"},
		"not said to be verified":  {`{` + ana + `}`, `{` + ana + `}`, "[]"},
		"another one is verified":  {`{` + ana + `}`, `{"email":"eve@example.com","email_verified":true}`, "[]"},
		"verified without one":     {`{"email_verified":true}`, `{` + ana + `}`, "[]"},
	} {
		if got := fmt.Sprint(mustRules(t, sampleRules).scopes(claimsOf(t, c.token, c.userinfo))); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestParseRules(t *testing.T) {
	t.Parallel()
	const good = "- {when: {/groups: a}, scopes: [events:read]}\n"
	for text, want := range map[string]string{
		good: "",
		"\ufeff---\r\n" + strings.ReplaceAll(good, "\n", "\r\n"):  "",
		`[{"when": {"/groups": "a"}, "scopes": ["events:read"]}]`: "",
		"":                          "has no rules",
		"# none yet\n":              "has no rules",
		"rules:\n" + good:           "must be a list",
		good + "---\n" + good:       "more than one YAML document",
		good + "-\n":                "rule 2: when is empty",
		"- {scopes: [events:read]}": "rule 1: when is empty",
		"- {when: {groups: a}, scopes: [events:read]}":              "write it as /groups",
		"- {when: {/groups: }, scopes: [events:read]}":              "/groups has no value",
		"- {when: {/hd: a, /groups: ~}, scopes: [events:read]}":     "/groups has no value",
		"- {when: {/groups: [a, b]}, scopes: [events:read]}":        "one value per claim",
		"- {when: {/groups: a, /groups: b}, scopes: [events:read]}": "already defined",
		"- {when: {/groups: a}, scope: [events:read]}":              "field scope not found",
		"- {when: {/groups: a}}":                                    "scopes is empty",
		"- {when: {/groups: a}, scopes: [event:read]}":              `"event:read" is not a scope`,
	} {
		if _, err := ParseRules([]byte(text)); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

// No file that is accepted admits somebody without claims.
func FuzzParseRules(f *testing.F) {
	f.Add([]byte(sampleRules))
	f.Add([]byte(`[{when: {/: ""}, scopes: [events:read]}]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if rules, err := ParseRules(text); err == nil && len(rules.scopes(claims{})) > 0 {
			t.Errorf("%q admits everybody", text)
		}
	})
}

func TestClaims_describe(t *testing.T) {
	t.Parallel()
	c := claimsOf(t, `{"sub":"CANARY","email":"CANARY","_claim_names":{"groups":"src1"}}`, `{"name":"CANARY"}`)
	got := c.describe()
	for _, want := range []string{"_claim_names, name, sub.", "verified", "app roles"} {
		if !strings.Contains(got, want) || strings.Contains(got, "CANARY") {
			t.Errorf("%s: want %q, and no value", got, want)
		}
	}
}

func TestClaims_displayName(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("ü", model.MaxTextLength)
	for token, want := range map[string]string{
		`{"sub":"1","name":"Ana","email":"a@example.com","email_verified":true}`: "a@example.com",
		`{"sub":"1","name":"Ana","email":"boss@example.com"}`:                    "Ana",
		`{"sub":"1","name":"Ana\n\u202eB.","preferred_username":" "}`:            "Ana B.",
		`{"sub":"` + longest + `"}`:                                              longest,
		`{"sub":"` + longest + `x"}`:                                             longest,
	} {
		if c := claimsOf(t, token, `{}`); c.displayName() != want {
			t.Errorf("%s: %q, want %q", token, c.displayName(), want)
		}
	}
}
