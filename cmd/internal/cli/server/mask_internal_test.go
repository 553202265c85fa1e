package server

import (
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestMaskKeys(t *testing.T) {
	t.Parallel()
	const master = "q0+Zx1/9aB+c3D/e5F+g7H/i9J+k1L/m3N+o5P/q7R8="
	pem := func(edge string) string { return "-----" + edge + " EC PRIVATE KEY-----" }
	for text, want := range map[string]string{
		"admin key blf_0123456789ab_abcdefghijklmnop, shown once":                                            "admin key *, shown once",
		"/portal/l/open?x=blfp_0123456789ab_abcdefghijklmnop&a=b":                                            "/portal/l/open?x=*&a=b",
		"--join-token belfry-join-1-AAAA_bbbb-CCCC_dddd-E":                                                   "--join-token *",
		"signs with whsec_MfKQ9r8G+YqrTwjU/D8ILPZI now":                                                      "signs with * now",
		"session eyJqdGkiOiJhIn0_a-b.c2ln-bmF0_dXJl":                                                         "session *",
		"1 " + master + "\n2 lost\n":                                                                         "1 *\n2 lost\n",
		pem("BEGIN") + "\nMHcC\nAQ==\n" + pem("END") + "\nnext":                                              pem("BEGIN") + "*" + pem("END") + "\nnext",
		`"` + pem("BEGIN") + `\nMHcC\nAQ", "cut"`:                                                            `"` + pem("BEGIN") + `*", "cut"`,
		`curl -H "authorization: App short" -v`:                                                              `curl -H "authorization: *" -v`,
		`{"Authorization":["Basic YTpi"]}`:                                                                   `{"Authorization":["*"]}`,
		"sent App choose-a-long-key-0123 there":                                                              "sent App * there",
		"export BELFRY_ADMIN_KEY=choose-a-long-key-0123\n":                                                   "export BELFRY_ADMIN_KEY=*\n",
		`{"password": "two words", "body":"{\"secretKey\":\"s\"}"}`:                                          `{"password": "*", "body":"{\"secretKey\":\"*\"}"}`,
		"clientSecret: 'two words'":                                                                          "clientSecret: '*'",
		"adminKey: choose-a-long-key-0123":                                                                   "adminKey: *",
		`{"actor":"key:0123456789ab"}`:                                                                       "",
		"via http://user:pw@proxy.test:3128/":                                                                "via http://user:*@proxy.test:3128/",
		"the one in use, twice: one in use":                                                                  "the *, twice: *",
		"got 0123456789abcdef01234567-0123-4567":                                                             "got *",
		"got 0123456789abcdef0123456-0123-4567":                                                              "",
		`{"keyId":"0123456789ab","keys": [1],"secret": true,"id":"019ab5c0-7e11-7c3a-9d52-6f1b2a8c4e07"}`:    "",
		`belfry_http_request_duration_seconds_bucket{route="/subscriptions/1/subscription/SMS",le="0.5"} 12`: "",
		"2026-12-31T00:00:00.000Z [INFO] node: master-key-file=/etc/belfry/master.keys":                      "",
	} {
		if want = strings.ReplaceAll(want, "*", model.SecretMask); want == "" {
			want = text
		}
		if got := string(maskKeys([]byte(text), []string{"one in use"})); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestKnownKeys(t *testing.T) {
	t.Parallel()
	got := knownKeys(model.NewSecret("in use"), []string{"BELFRY_ADMIN_KEY=12345678", "A_TOKEN=1234567", "BELFRY_ADMIN_KEY_FILE=/etc/admin", "HOME=/home/a-key="})
	if want := []string{"12345678", "in use"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
