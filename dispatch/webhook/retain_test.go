package webhook

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

func TestSender_Retain(t *testing.T) {
	t.Parallel()
	oauthTest(t, func(i *issuer, s *Sender) {
		t := i.t
		for _, name := range []string{"kept", "deleted", "plain"} {
			d := i.destination()
			d.ProfileID, d.AuthID, d.Auth.ClientID = name, name, name
			if name != "plain" {
				d.Authorities, _ = NewAuthorities(dispatchtest.NewCA(t).Certificate().Raw)
			}
			wantClass(t, send(t, s, d), ClassOK)
		}
		retain := func(hosts, tokens int) {
			t.Helper()
			s.Retain(func(account string, _ model.Entity, id string) bool { return account == "acme" && id == "kept" })
			if s.pool.Stats().Hosts != hosts || s.tokens.grants.Len() != tokens {
				t.Errorf("%d hosts and %d tokens, want %d and %d", s.pool.Stats().Hosts, s.tokens.grants.Len(), hosts, tokens)
			}
		}
		time.Sleep(sessionIdle)
		retain(2, 1)
		time.Sleep(time.Nanosecond)
		retain(0, 1)
	})
}
