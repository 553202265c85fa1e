package accounts_test

import (
	"testing"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/strictjson"
)

func FuzzDecodeKeyPatch(f *testing.F) {
	for _, s := range []string{`{"name":"n","scopes":["events:read"],"expiresAt":"2027-01-01T00:00:00Z","cidrs":null}`, `{"requestRate":2e1}`, `[`, `{"a":1,"a":2}`, `"\ud800"`, "\xff"} {
		f.Add([]byte(s), true)
		f.Add([]byte(s), false)
	}
	f.Fuzz(func(t *testing.T, b []byte, strict bool) {
		_, err := strictjson.Unmarshal(b, &accounts.KeyPatchIn{}, strict)
		apitest.WantOurError(t, err)
	})
}
