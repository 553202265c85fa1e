package subscriptions_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/api/internal/subscriptions"
)

func FuzzDecodeJSON(f *testing.F) {
	for _, op := range apitest.ContractOps() {
		f.Add([]byte(op.Body), false)
	}
	for _, s := range []string{`{"a":{"b":[1,null]}}`, `{"profileId":"p","windowSize":2e1,"retry":{"schedule":[1]}}`, `[`, `{"a":1,"a":2}`, `"\ud800"`, `{"events":["A",{"event":"B","format":"C"}]}`, "\xff"} {
		f.Add([]byte(s), true)
	}
	f.Fuzz(func(t *testing.T, b []byte, strict bool) {
		for _, dst := range []any{&subscriptions.SubscriptionIn{}, &subscriptions.ProfileIn{}, &subscriptions.SecurityIn{}, &subscriptions.CertificateIn{}} {
			_, err := strictjson.Unmarshal(b, dst, strict)
			apitest.WantOurError(t, err)
		}
		tree, err := strictjson.Parse(b, strictjson.MaxValues)
		if err != nil {
			apitest.WantOurError(t, err)
			return
		}
		// What is taken is JSON to everybody, and stays the same when it is
		// written again.
		if !json.Valid(b) {
			t.Fatalf("taken, but not JSON: %q", b)
		}
		again, err := strictjson.Parse(strictjson.Encode(tree), strictjson.MaxValues)
		if err != nil || !bytes.Equal(strictjson.Encode(again), strictjson.Encode(tree)) {
			t.Errorf("%q is written as %q: %v", b, strictjson.Encode(tree), err)
		}
	})
}
