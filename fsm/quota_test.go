package fsm

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

// What an account has of its own wins over what is set for the cluster, and that
// over the defaults; a quota below what is there deletes nothing.
func TestQuotas(t *testing.T) {
	t.Parallel()
	s := seeded(t)
	h := head(epoch)
	use := func(account string, q model.Quota) model.QuotaUse {
		t.Helper()
		qs, err := s.Quotas(account)
		if err != nil {
			t.Fatal(err)
		}
		return qs[slices.IndexFunc(qs, func(u model.QuotaUse) bool { return u.Quota == q })]
	}
	check := func(account string, limit, used int, byDefault bool) {
		t.Helper()
		if got, want := use(account, model.QuotaProfiles), (model.QuotaUse{Quota: model.QuotaProfiles, Limit: limit, Used: used, Default: byDefault}); got != want {
			t.Errorf("%q: got %+v, want %+v", account, got, want)
		}
	}
	set := func(account string, n model.Opt[int]) SetQuotas {
		return SetQuotas{h, account, model.QuotaPatch{model.QuotaProfiles: n}}
	}
	check("a", 100_000, 1, true)
	mustDo(t, s, CreateProfile{h, newProfile(testProfile("a", "q"), nil)}, set("", model.Some(7)))
	check("", 7, 0, false)
	check("a", 7, 2, true)
	mustDo(t, s, set("a", model.Some(1)), set("a", model.Some(1)))
	check("a", 1, 2, false)
	check("default", 7, 0, true)
	want := "quota profileId: the account has 2 of 1 profiles: delete some, or ask an administrator to raise the quota"
	if got := show(do(t, s, CreateProfile{h, newProfile(testProfile("a", "r"), nil)})); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	mustDo(t, s, set("a", model.Null[int]()), set("", model.Null[int]()))
	check("a", 100_000, 2, true)

	// An account that is deleted takes its quotas along.
	mustDo(t, s, CreateAccount{h, testAccount("e")}, set("e", model.Some(3)), DeleteAccount{h, "e"}, CreateAccount{h, testAccount("e")})
	check("e", 100_000, 0, true)
	if _, err := s.Quotas("none"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("no account: %v", err)
	}
}

func TestQuotas_audit(t *testing.T) {
	t.Parallel()
	s := seeded(t)
	h := head(epoch)
	mustDo(t, s, SetQuotas{h, "a", model.QuotaPatch{model.QuotaKeys: model.Some(5), model.QuotaUsers: model.Null[int]()}})
	r := lastRecord(t, s)
	if r.Action != "account.quotas" || r.Object != "a" {
		t.Errorf("the record is %+v", r)
	}
	if d := cmp.Diff([]model.AuditChange{{Object: "account a", Member: "quotas.keys", After: "5"}}, r.Changes); d != "" {
		t.Errorf("changes (-want +got):\n%s", d)
	}
	mustDo(t, s, SetQuotas{h, "", model.QuotaPatch{model.QuotaAccounts: model.Some(5)}})
	if r := lastRecord(t, s); r.Action != "cluster.quotas" || len(r.Changes) != 1 || r.Changes[0].Object != "cluster" {
		t.Errorf("the record is %+v", r)
	}
}

func TestGrouped(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]string{0: "0", 999: "999", 1000: "1,000", 123456: "123,456", 1234567: "1,234,567"} {
		if got := grouped(n); got != want {
			t.Errorf("%d: got %s, want %s", n, got, want)
		}
	}
}
