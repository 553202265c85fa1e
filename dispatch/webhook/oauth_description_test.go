package webhook

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

func describing(code string, text any) []byte {
	b, _ := json.Marshal(map[string]any{"error": code, "error_description": text})
	return b
}

// INV webhook-secrets-masked.
func TestDescription(t *testing.T) {
	t.Parallel()
	const secret, refresh, key, query = "Zq7+k/Xw9=ö<1", "rt-0123456789abcdefghij", "k3y-0f-h3ad", "k3y-0f-the-url"
	a := &Auth{ClientSecret: model.NewSecret(secret), Password: model.NewSecret("pw"), Headers: map[string]model.Secret{"X-Key": model.NewSecret("Key " + key)}}
	pair := base64.StdEncoding.EncodeToString([]byte("app:" + url.QueryEscape(secret)))
	secrets := func() []string {
		return requestSecrets(a, &url.URL{RawQuery: "v=2&key=" + query}, http.Header{"Authorization": {"Basic " + pair}}, model.NewSecret(refresh))
	}
	for said, want := range map[string]string{
		"client authentication failed (v2)":                    "client authentication failed (v2)",
		"no " + secret + " here":                               "no *** here",
		"no " + url.QueryEscape(url.QueryEscape(secret)):       "no ***",
		"no Zq7%2bk/Xw9%3D%C3%B6<1":                            "no ***",
		"no Zq7&#43;k&#x2F;Xw9=&ouml;&lt;1":                    "no ***",
		`no Zq7\u002Bk\/Xw9\u003d\xc3\xb6<1`:                   "no ***",
		"no Zq7 k/Xw9=ö<1":                                     "no ***",
		"no Zq7+k\u200b/Xw9=ö<1":                               "no ***",
		"no " + hex.EncodeToString([]byte(secret)):             "no ***",
		"no Basic " + pair:                                     "no ***",
		"no " + refresh[:minPiece] + "...":                     "no ***...",
		"no " + refresh[:minPiece-1] + "...":                   "no " + refresh[:minPiece-1] + "...",
		"no " + key + " or " + query:                           "no *** or ***",
		"'pw' is no pwd":                                       "'***' is no pwd",
		"100%25 <b>a</b>\r\n\tTrace\x00\x1b ID\u202e:\u2028 7": "100%25 <b>a</b> Trace ID: 7",
		strings.Repeat("x", maxDescription):                    strings.Repeat("x", maxDescription),
		strings.Repeat("x", maxDescription+1):                  strings.Repeat("x", maxDescription-3) + "…",
		strings.Repeat("ö", 20_000):                            strings.Repeat("ö", (maxDescription-3)/2) + "…",
		strings.Repeat("x", maxDescription-5) + secret:         strings.Repeat("x", maxDescription-5) + "***",
	} {
		if got := description(answer{body: describing("x", said)}, secrets()); got != want {
			t.Errorf("%.80q: %q, want %q", said, got, want)
		}
	}
	if got := description(answer{body: describing("x", []string{secret})}, secrets()); got != "" {
		t.Errorf("no string: %q", got)
	}
	form := answer{header: http.Header{"Content-Type": {"text/plain"}}, body: []byte("error=x&error_description=The+code+is+wrong.")}
	if got := description(form, secrets()); got != "The code is wrong." {
		t.Errorf("a form: %q", got)
	}
}

// The attempt names the encoding where that may be the cause, and the other method mends it.
func TestOAuth_encoding(t *testing.T) {
	t.Parallel()
	const refused = `token request: the token endpoint returned 401 (invalid_client) and said "no ***"`
	for name, tt := range map[string]struct {
		secret, method, takes, want string
	}{
		"encoded":            {"a+b/c=", model.ClientSecretBasic, "a+b/c=", refused + textEncoded},
		"other characters":   {"a b!ö", model.ClientSecretBasic, "a b!ö", refused + textEncoded},
		"both ways":          {"a+b/c=", "", "a+b/c=", `token request: the token endpoint returned 401 (invalid_client) and said "use Basic"; with client_secret_basic: returned 401 (invalid_client) and said "no ***"` + textEncoded},
		"nothing to encode":  {"a-b_c.~", model.ClientSecretBasic, "other", refused},
		"in the body":        {"a+b/c=", model.ClientSecretPost, "a+b/c=", `token request: the token endpoint returned 401 (invalid_client) and said "use Basic"`},
		"unencoded":          {"a+b/c=:%", model.ClientSecretBasicUnencoded, "a+b/c=:%", ""},
		"unencoded, wrongly": {"a+b/c=", model.ClientSecretBasicUnencoded, "a%2Bb%2Fc%3D", refused + textUnencoded},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			oauthTest(t, func(i *issuer, s *Sender) {
				i.On("/token", answerOf{By: func(a dispatchtest.Arrival) answerOf {
					switch _, secret, ok := (&http.Request{Header: a.Header}).BasicAuth(); {
					case !ok:
						return answerOf{Status: 401, Body: describing("invalid_client", "use Basic")}
					case secret != tt.takes || strings.Contains(string(a.Body), "client_secret"):
						return answerOf{Status: 401, Body: describing("invalid_client", "no "+secret)}
					}
					return answerOf{Body: []byte(`{"access_token":"t"}`)}
				}})
				d := i.destination()
				d.Auth.ClientSecret, d.Auth.ClientAuthMethod = model.NewSecret(tt.secret), tt.method
				if res := send(i.t, s, d); res.Error != tt.want {
					i.t.Errorf("%q, want %q", res.Error, tt.want)
				}
			})
		})
	}
	// The history keeps 512 bytes of an error.
	if n := len("the server returned 403; token request: ") + maxRefusalText + max(len(textEncoded), len(textUnencoded), len(textNewRefreshToken)); n > 512 {
		t.Errorf("an error can have %d bytes", n)
	}
}
