package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm/model"
)

// A profile and an event with its own URL take the style of the default scheme. Files neither
// differ by spelling it out nor lose it.
func TestForms_styleOfTheScheme(t *testing.T) {
	t.Parallel()
	const profile = "/subscriptions/1/profiles/p"
	c, hook := nodetest.NewCluster(t, 1), nodetest.NewHook(t)
	n := c.Nodes[0]
	apply := func(more string) int {
		file := fmt.Sprintf(`{"defaults":{"signing":{"scheme":"twilio"}},"profiles":[{"profileId":"p","webhook":{"notifyUrl":%q,"contentType":%q}%s}],
			"subscriptions":[{"channel":"SMS","subscriptionId":"s","events":[],"profile":{"profileId":"p"}}]}`, hook.URL, model.ContentTypeForm, more)
		return len(nodetest.Decode[struct{ Changes []client.ConfigurationChange }](t, c.Must(n, http.MethodPut, "/accounts/1/configuration", file)).Changes)
	}
	post := func(more, want string) {
		t.Helper()
		c.Must(n, http.MethodPost, "/events/1/events", `{"channel":"SMS","event":"DELIVERY","payload":{"a":[1,2]}`+more+`}`)
		if got := hook.Next(t); string(got.Body) != want {
			t.Errorf("got %s, want %s", got.Body, want)
		}
	}
	apply("")
	post("", "a=1&a=2")
	post(fmt.Sprintf(`,"webhook":{"url":%q,"contentType":%q}`, hook.URL, model.ContentTypeForm), "a=1&a=2")
	if shown := nodetest.Decode[client.Profile](t, c.Must(n, http.MethodGet, profile, nil)).FormStyle; shown != "REPEATED" {
		t.Errorf("the profile shows %q", shown)
	}
	if changes := apply("") + apply(`,"formStyle":"REPEATED"`); changes > 0 {
		t.Errorf("the same file and its export make %d changes", changes)
	}
	apply(`,"formStyle":"REPEATED","transform":"payload"`)
	post("", "a=1&a=2")
	apply(`,"formStyle":"JSON"`)
	post("", "payload=%7B%22a%22%3A%5B1%2C2%5D%7D")
	apply("")
	post("", "a=1&a=2")

	if warning := c.Must(n, http.MethodPut, profile, `{"transform":"payload"}`).Header.Get("Belfry-Warning"); !strings.Contains(warning, "set formStyle to REPEATED") {
		t.Errorf("the warning is %q", warning)
	}
	post("", "a%5B%5D=1&a%5B%5D=2")
}

// A plan tells of a style that the file does not name: an export of release 0.3 has none.
func TestForms_planWarnsOfTheStyle(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	for _, step := range []struct{ query, fields, want string }{
		{"?dryRun=true", `"signing":{"scheme":"github"},"formStyle":"JSON"`, ""},
		{"?dryRun=true", `"signing":{"scheme":"stripe"}`, ""},
		{"?dryRun=true", `"signing":{"scheme":"github"}`, "set formStyle to BRACKETS"},
		{"", `"signing":{"scheme":"github"}`, "set formStyle to BRACKETS"},
		{"", `"signing":{"scheme":"github"}`, ""},
		{"?dryRun=true", `"signing":{"scheme":"github"},"transform":"payload"`, "set formStyle to JSON"},
		{"?dryRun=true", `"signing":{"scheme":"twilio"}`, "set formStyle to JSON"},
		{"?dryRun=true", `"signing":{"scheme":"github"},"formStyle":"REPEATED"`, ""},
	} {
		file := fmt.Sprintf(`{"profiles":[{"profileId":"p","webhook":{"notifyUrl":"http://127.0.0.1:1/","contentType":%q},%s}]}`, model.ContentTypeForm, step.fields)
		got := c.Must(n, http.MethodPut, "/accounts/1/configuration"+step.query, file).Header.Get("Belfry-Warning")
		if !strings.Contains(got, step.want) || step.want == "" && got != "" {
			t.Errorf("%+v: the warning is %q", step, got)
		}
	}
}
