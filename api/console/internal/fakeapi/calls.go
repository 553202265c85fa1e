package fakeapi

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// BodyOf returns the decoded JSON body of the only call to a route. It fails the test unless there was
// exactly one.
func BodyOf(t *testing.T, api *API, route string) map[string]any {
	t.Helper()
	calls := api.Seen(route)
	if len(calls) != 1 {
		t.Fatalf("%s was called %d times", route, len(calls))
	}
	var m map[string]any
	if err := json.Unmarshal([]byte(calls[0].Body), &m); err != nil {
		t.Fatal(err)
	}
	return m
}

// SameJSON fails the test unless got and want are equal as JSON.
func SameJSON(t *testing.T, got, want string) {
	t.Helper()
	var a, b any
	if err := json.Unmarshal([]byte(got), &a); err != nil {
		t.Fatalf("%v: %s", err, got)
	}
	if err := json.Unmarshal([]byte(want), &b); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(b, a); d != "" {
		t.Errorf("the request differs (-want +got):\n%s", d)
	}
}

// OnlyBody returns the body of the only call to a route. It fails the test unless there was exactly
// one.
func OnlyBody(t *testing.T, api *API, route string) string {
	t.Helper()
	calls := api.Seen(route)
	if len(calls) != 1 {
		t.Fatalf("%s was called %d times", route, len(calls))
	}
	return calls[0].Body
}
