package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

// check compares the whole state with the store's.
func (r *reference) check(t *testing.T, s *Store) {
	t.Helper()
	got := newReference(r.lim)
	r.checkDecoded(t, s)
	err := s.View(func(v model.View) error {
		for a := range v.Accounts() {
			got.accounts[a.ID], got.best[a.ID] = a.Disabled, a.Routing == model.RoutingBest
			got.dataKeys[a.ID] = string(a.DataKey)
			got.supply(a.ID, "", a.SigningSecret.Sealed)
			if p, err := s.ListAudit(a.ID, 0, 1); err != nil {
				return err
			} else if p.Total != r.audit[a.ID] {
				t.Errorf("audit of %s: got %d records, want %d", a.ID, p.Total, r.audit[a.ID])
			}
			for page := range 2 {
				ks, err := s.ListKeys(a.ID, page, 100)
				if err != nil {
					return err
				}
				for _, k := range ks.Items {
					got.keys[k.ID] = refKey{k.Account, slices.Contains(k.Scopes, model.ScopeAdminAccounts), k.Disabled, !k.ExpiresAt.IsZero(), k.Reach()}
				}
				us, err := s.ListUsers(a.ID, page, 100)
				if err != nil {
					return err
				}
				for _, u := range us.Items {
					got.users[u.Username] = refUser{u.Account, u.Disabled, u.Reach()}
				}
			}
		}
		for p := range v.Profiles("") {
			got.profiles[[2]string{p.Account, p.ID}] = [2]string{p.SecurityID, p.CertificateID}
			got.agents[[2]string{p.Account, p.ID}] = p.Effective().UserAgent
			got.supply(p.Account, p.ID, p.SigningSecret.Sealed)
		}
		for x := range v.Subscriptions("") {
			got.subs[[3]string{x.Account, x.Channel, x.ID}] = x.ProfileID
			got.routes[[3]string{x.Account, x.Channel, x.ID}] = fmt.Sprint(x.GroupID, x.Keywords, x.AllAccounts)
		}
		r.checkLists(t, s)
		got.version = v.Partitions().Version
		for id := range r.security {
			if x, ok := v.Security(id[0], id[1]); ok {
				got.security[id] = x.Type
			}
		}
		for id := range r.certs {
			if _, ok := v.Certificate(id[0], id[1]); ok {
				got.certs[id] = true
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for id := range r.tokens {
		if !s.TokenRevoked(id) {
			t.Errorf("token %s is not revoked", id)
		}
	}
	got.tokens, got.audit = r.tokens, r.audit
	if got.level, err = s.FeatureLevel(); err != nil {
		t.Fatal(err)
	}
	signers, err := s.TokenKeys()
	if err != nil {
		t.Fatal(err)
	}
	got.signers, got.added = len(signers), len(eventGroups(t, s).Added)
	got.hiding = s.Catalogue().HidesBuiltIn()
	got.quotas = r.readQuotas(t, s)
	got.readJoins(t, s)
	got.readLinks(t, s)
	got.readDefaults(t, s)
	got.readErasures(t, s)
	opts := cmp.AllowUnexported(reference{}, refKey{}, refUser{}, refJoin{}, limits{}, catalogueLimits{}, erasureLimits{})
	if d := cmp.Diff(r, got, opts); d != "" {
		t.Fatalf("state differs (-reference +store):\n%s", d)
	}
}
