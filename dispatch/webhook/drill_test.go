package webhook

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

// INV webhook-drill-dials-nothing.
func TestSender_drill(t *testing.T) {
	t.Parallel()
	r := newMemory(t)
	s := newSender(t, r, func(o *SenderOptions) {
		o.Drill = func() bool { return true }
		o.LookupNetIP = func(_ context.Context, _, host string) ([]netip.Addr, error) {
			t.Errorf("it resolves %s", host)
			return nil, net.ErrClosed
		}
		o.DialContext = func(_ context.Context, _, address string) (net.Conn, error) {
			t.Errorf("it dials %s", address)
			return nil, net.ErrClosed
		}
	})
	d := destination(r)
	d.Auth = &Auth{Type: model.CredentialsOAuth, GrantType: model.GrantClientCredentials, TokenURL: r.URL + "/token"}
	wantError(t, send(t, s, d), ClassBlocked, errDrill.text)
	for _, got := range []ConnectionTest{s.TestConnection(t.Context(), d), s.TestToken(t.Context(), d)} {
		if got.Success || !slices.Contains(got.FailReasons, errDrill.text) {
			t.Errorf("a test: %+v", got)
		}
	}
	if _, f := s.tokens.get(t.Context(), d); f == nil { // as for another node
		t.Error("it has got a token")
	}
}
