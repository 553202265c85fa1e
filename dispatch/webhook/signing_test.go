package webhook

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

const (
	signingSecret  = "whsec_a418S1VyFR5IBsmXAKdQuXmMpUVOiKE1dd4iCz6xWTqh"
	previousSecret = "whsec_vv39dtcq0h7iUe71HL006cWXqRWE8WaiQxX+a/KGWAZT"
)

func testSigning() *Signing {
	return NewSigning(model.SigningSecrets{Secret: model.NewSecret(signingSecret), Previous: model.NewSecret(previousSecret), PreviousUntil: time.Now().Add(time.Hour)})
}

// INV webhook-always-signed: whatever the security setting is, the library of
// Standard Webhooks takes what is sent; the key of an HMAC setting signs beside the
// secret of the profile.
func TestSend_signed(t *testing.T) {
	t.Parallel()
	secret := model.NewSecret
	for _, tt := range []struct {
		name             string
		auth             *Auth
		takenBy, refused []string
	}{
		{"no setting", nil, []string{signingSecret, previousSecret}, []string{"key"}},
		{"basic", &Auth{Type: model.CredentialsBasic, Username: "ana", Password: secret("s3cret")}, []string{signingSecret, previousSecret}, nil},
		{"custom", &Auth{Type: model.CredentialsCustom, Headers: map[string]model.Secret{"X-Api-Key": secret("k")}}, []string{signingSecret, previousSecret}, nil},
		{"hmac", &Auth{Type: model.CredentialsHMAC, SecretKey: secret("key"), Algorithm: model.HMACSHA256}, []string{"key", signingSecret, previousSecret}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				r := newMemory(t)
				s := newSender(t, r)
				d := destination(r)
				d.Auth, d.Signing = tt.auth, testSigning()
				check := func(takenBy, refused []string) {
					t.Helper()
					wantClass(t, send(t, s, d), ClassOK)
					got := r.Next(t)
					h := got.Header
					for _, secret := range takenBy {
						if err := verifier(t, secret).VerifyIgnoringTimestamp(got.Body, h); err != nil {
							t.Errorf("%.12s: %v", secret, err)
						}
					}
					for _, secret := range refused {
						if err := verifier(t, secret).VerifyIgnoringTimestamp(got.Body, h); err == nil {
							t.Errorf("%.12s verifies", secret)
						}
					}
					if ts := h.Get(headerTimestamp); ts != strconv.FormatInt(time.Now().Unix(), 10) {
						t.Errorf("timestamp %s", ts)
					}
				}
				check(tt.takenBy, tt.refused)
				if tt.auth == nil {
					time.Sleep(time.Hour) // the overlap is over
					check([]string{signingSecret}, []string{previousSecret})
				}
			})
		})
	}
}

// A receiver that shows the secret it verifies with shows it to nobody else.
func TestSend_signingSecretMasked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newMemory(t)
		r.Always(dispatchtest.Answer{Status: http.StatusUnauthorized, Header: http.Header{"X-Debug": {signingSecret}}, Body: []byte("no match with " + signingSecret + " nor " + previousSecret)})
		s := newSender(t, r)
		d := destination(r)
		d.Signing = testSigning()
		res := send(t, s, d)
		if got := string(res.Body); got != "no match with whsec_*** nor whsec_***" {
			t.Errorf("the answer is shown as %q", got)
		}
		for _, h := range res.ResponseHeaders {
			if strings.Contains(h.Value, signingSecret[10:20]) {
				t.Errorf("%s: %s", h.Name, h.Value)
			}
		}
	})
}

func TestNewSigning_none(t *testing.T) {
	t.Parallel()
	for _, s := range []string{"", "whsec_", "whsec_?"} {
		if NewSigning(model.SigningSecrets{Secret: model.NewSecret(s)}) != nil {
			t.Errorf("%q signs", s)
		}
	}
}

func BenchmarkSigning(b *testing.B) {
	signing, body, now := testSigning(), make([]byte, 1<<10), time.Now()
	signing.until = time.Time{} // as it is most of the time
	b.ReportAllocs()
	for b.Loop() {
		signing.sign(http.Header{}, scheme.Message{ID: testWebhookID, Body: body}, now, nil)
	}
}
