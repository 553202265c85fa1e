package api_test

import (
	"os"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// opened is what a text about scopes calls the things that routes are about, by the
// last fixed part of their paths that is no verb of several.
var opened = map[string]string{
	"subscription": "subscriptions", "profiles": "profiles", "security": "authentication settings", "certificates": "certificates", "status": "certificates", "webhook": "certificates",
	"events": "events", "test": "test events", "dead-letters": "dead letters", "replay": "dead letters", "replays": "replays", "count": "replays", "cancel": "cancel", "tail": "tail",
	"match": "match", "evaluate": "match", "stats": "statistics", "series": "statistics", "usage": "statistics", "destinations": "destinations",
	"erasures": "erase", "poll": "polls", "confirm": "confirm",
	"resend": "resend", "retry": "resend", "recover": "resend", "body": "deliveries", "missed": "dead letters",
	"accounts": "account", "configuration": "subscriptions", "endpoints": "profiles", "portal-links": "portal links", "keys": "keys", "users": "users", "audit": "audit log", "quotas": "quotas",
	"nodes": "nodes", "partitions": "partitions", "health": "health", "digests": "digests", "backup": "backup", "drain": "drain", "transfer": "leader", "master-keys": "master keys", "signing-secret": "signing secret", "join-tokens": "join tokens", "authority": "authority",
	"channels": "catalogue", "defaults": "catalogue",
	"renewal": "certificates", "renewal-test": "certificates",
	"signing-secrets": "signing secrets", "deleted-accounts": "account", "metrics": "metrics", "event-groups": "event groups",
}

// The text of a scope names all that the routes open which it is enough for.
func TestScopes_texts(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	for _, s := range model.AllScopes() {
		text := strings.ToLower(s.Text())
		if text == "" {
			t.Errorf("%s has no text", s)
		}
		for _, r := range h.Router.Routes() {
			if !r.Scope.Known() || !r.Scope.Allows([]model.Scope{s}) {
				continue
			}
			last := ""
			for part := range strings.SplitSeq(r.Path, "/") {
				if part != "" && part[0] != '{' && part != "rotate" {
					last = part
				}
			}
			switch word := opened[last]; {
			case word == "":
				t.Errorf("%s %s: say in opened what %q is called", r.Method, r.Path, last)
			case !strings.Contains(text, word):
				t.Errorf("%s opens %s %s, and its text does not say %q: %s", s, r.Method, r.Path, word, s.Text())
			}
		}
	}
}

// The API document and the manual say of scopes what the console says.
func TestScopes_documents(t *testing.T) {
	t.Parallel()
	doc, err := apitest.Document()
	if err != nil {
		t.Fatal(err)
	}
	manual, err := os.ReadFile("../docs/reference/accounts.md")
	if err != nil {
		t.Fatal(err)
	}
	flow := doc.Components.SecuritySchemes["OAuth2"].Value.Flows.ClientCredentials
	for _, s := range model.AllScopes() {
		if got := flow.Scopes[string(s)]; got != s.Text() {
			t.Errorf("openapi.yaml says of %s: %s\nwant: %s", s, got, s.Text())
		}
		if row := "| `" + string(s) + "` | " + s.Text() + " |\n"; !strings.Contains(string(manual), row) {
			t.Errorf("docs/reference/accounts.md lacks the row\n%s", row)
		}
	}
}
