package subscriptions_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// The authorities of a profile are read in the forms that people have them in, and
// come back as PEM.
func TestProfile_authorities(t *testing.T) {
	t.Parallel()
	first, second := apitest.SelfSigned(ed25519.NewKeyFromSeed(make([]byte, 32))), apitest.SelfSigned(ed25519.NewKeyFromSeed([]byte(strings.Repeat("2", 32))))
	secret := base64.StdEncoding.EncodeToString([]byte(apitest.Canary))
	key := "-----BEGIN PRIVATE KEY-----\n" + secret + "\n-----END PRIVATE KEY-----\n"
	block, _ := pem.Decode([]byte(first))
	h := apitest.ContractHarness(t)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`}`, 201)
	get := func() string {
		t.Helper()
		var p struct {
			CACertificates string `json:"caCertificates"`
		}
		if err := json.Unmarshal([]byte(h.Must(t, "GET", apitest.Profiles+"/p", apitest.KeyRead, "", 200)), &p); err != nil {
			t.Fatal(err)
		}
		return p.CACertificates
	}
	for name, x := range map[string]struct{ text, want string }{
		"two":                  {first + second, first + second},
		"a byte order mark":    {"\ufeff" + first + second, first + second},
		"from Windows":         {strings.ReplaceAll(first+second, "\n", "\r\n"), first + second},
		"one twice":            {first + second + first, first + second},
		"with text":            {"subject=CN = Acme\n" + first, first},
		"a PEM file in Base64": {base64.StdEncoding.EncodeToString([]byte(first)), first},
		"a DER file in Base64": {base64.StdEncoding.EncodeToString(block.Bytes) + "\n", first},
		"none":                 {"", ""},
	} {
		h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, fmt.Sprintf(`{"caCertificates":%s}`, strictjson.Encode(x.text)), 200)
		if got := get(); got != x.want {
			t.Errorf("%s: %q", name, got)
		}
	}

	h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, fmt.Sprintf(`{"caCertificates":%s}`, strictjson.Encode(first)), 200)
	pkcs12 := base64.StdEncoding.EncodeToString(append([]byte{0x30, 0x82, 1, 0, 2, 1, 3, 0x30}, make([]byte, 252)...))
	for name, x := range map[string]struct{ text, says string }{
		"a key alone":   {key, "contains a private key"},
		"a key with it": {first + key, "contains a private key"},
		"PKCS#12":       {pkcs12, "-nokeys"},
		"text":          {"the certificate", "no certificate"},
		"a damaged one": {strings.Replace(first, "-----END", "----END", 1), "can be read"},
		"joined":        {strings.TrimSpace(first) + second, "on a line of its own"},
		"a mark within": {first + "\ufeff" + second, "byte order mark"},
		"a request":     {"-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n", "not a certificate"},
		"junk":          {"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "cannot be read"},
	} {
		answer := h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, fmt.Sprintf(`{"caCertificates":%s}`, strictjson.Encode(x.text)), 400)
		if e := apitest.ReadContractError(t, answer); len(e.Errors["caCertificates"]) != 1 || !strings.Contains(e.Errors["caCertificates"][0], x.says) || strings.Contains(answer, secret) {
			t.Errorf("%s: %s", name, answer)
		}
	}
	answer := h.Must(t, "POST", apitest.SubsSMS, apitest.KeyManage, fmt.Sprintf(`{"subscriptionId":"s","events":[],"profile":{"profileId":"q",%s,"caCertificates":%s}}`, apitest.Hook, strictjson.Encode(key)), 400)
	if e := apitest.ReadContractError(t, answer); len(e.Errors["profile."+"caCertificates"]) != 1 {
		t.Error(answer)
	}
	if got := get(); got != first {
		t.Errorf("a refused change was stored: %q", got)
	}
	if log := h.Log.String(); strings.Contains(log, secret) {
		t.Errorf("a private key is in the log: %s", log)
	}
}

// The limit of the number of authorities holds before anything is proposed.
func TestProfile_authoritiesLimit(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	var text strings.Builder
	for i := range model.MaxCACertificates + 1 {
		seed := make([]byte, ed25519.SeedSize)
		seed[0] = byte(i)
		if i == model.MaxCACertificates {
			h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, fmt.Sprintf(`{"profileId":"p",%s,"caCertificates":%s}`, apitest.Hook, strictjson.Encode(text.String())), 201)
		}
		text.WriteString(apitest.SelfSigned(ed25519.NewKeyFromSeed(seed)))
	}
	e := apitest.ReadContractError(t, h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, fmt.Sprintf(`{"profileId":"q",%s,"caCertificates":%s}`, apitest.Hook, strictjson.Encode(text.String())), 400))
	if len(e.Errors["caCertificates"]) != 1 || !strings.Contains(e.Errors["caCertificates"][0], "at most 32 certificates") {
		t.Errorf("%v", e.Errors)
	}
}
