package event

import (
	"errors"
	"testing"
)

// An empty account is refused in every form if it could have named another, and is none otherwise.
func TestDecode_emptyAccount(t *testing.T) {
	t.Parallel()
	for _, anyAccount := range []bool{true, false} {
		o := Options{Account: "own", AnyAccount: anyAccount, IsAccount: func(string) bool { return false }, NewID: func() string { return "new" }}
		check := func(at string, es []*Event, err error) {
			t.Helper()
			e, refused := errors.AsType[*Error](err)
			if refused != anyAccount || refused && (e.Pointer != at || e.Reason != emptyAccount) || !refused && es[0].Account != "own" {
				t.Errorf("%s, any account %t: %v", at, anyAccount, err)
			}
		}
		for _, empty := range []string{`""`, "null"} {
			plain := `{"accountId":` + empty + `,"channel":"SMS","event":"DELIVERY","payload":{}}`
			cloud := `{"accountid":` + empty + `,"specversion":"1.0","id":"1","source":"/s","type":"SMS.DELIVERY","data":{}}`
			for _, tc := range []struct {
				form     Form
				body, at string
			}{
				{FormJSON, plain, "/accountId"},
				{FormJSON, "[" + plain + "]", "/0/accountId"},
				{FormNDJSON, plain, "/0/accountId"},
				{FormCloudEvent, cloud, "/accountid"},
				{FormCloudBatch, "[" + cloud + "]", "/0/accountid"},
			} {
				es, err := Decode([]byte(tc.body), tc.form, o)
				check(tc.at, es, err)
				if b, err := DecodeEach([]byte(tc.body), tc.form, o); err != nil || (b.Faults[0] != nil) != anyAccount {
					t.Errorf("each of %s, any account %t: %v, %v", tc.body, anyAccount, b.Faults, err)
				}
			}
		}
		header := map[string][]string{"Ce-Accountid": {""}, "Ce-Specversion": {"1.0"}, "Ce-Id": {"1"}, "Ce-Source": {"/s"}, "Ce-Type": {"SMS.DELIVERY"}}
		es, err := DecodeBinary(header, []byte(`{}`), o)
		check("/accountid", es, err)
	}
}
