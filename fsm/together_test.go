package fsm

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

func steps(cs ...Command) Together {
	c := Together{Header: head(epoch)}
	for _, x := range cs {
		c.Steps = append(c.Steps, Step{x})
	}
	return c
}

// newTogether is a store with the account a, which has the setting s, the
// certificate c, the profile p that uses both, and the subscription x.
func newTogether(t *testing.T) *Store {
	t.Helper()
	s, h := newStore(t), head(epoch)
	p := testProfile("a", "p")
	p.SecurityID, p.CertificateID = "s", "c"
	mustDo(
		t, s, bootstrap(), CreateAccount{h, testAccount("a")}, CreateSecurity{h, testSecurity("a", "s")}, CreateCertificate{h, testCertificate("a", "c")},
		CreateProfile{h, newProfile(p, nil)}, CreateSubscription{h, testSub("a", "x", "p"), nil},
	)
	return s
}

// TestTogether_rules: rules about several objects hold for the result, and each refusal
// names its step.
func TestTogether_rules(t *testing.T) {
	t.Parallel()
	none := Header{}
	onHost := func(id, host, security string) model.Profile {
		p := testProfile("a", id)
		p.URL, p.SecurityID = "https://"+host+"/in", security
		return p
	}
	boundTo := func(id, host string) model.Security {
		s := testSecurity("a", id)
		s.Hosts = []string{host}
		return s
	}
	hosts := func(id string, names ...string) UpdateSecurity {
		return UpdateSecurity{Account: "a", ID: id, Patch: model.SecurityPatch{
			Hosts: model.Some(names), Sealed: map[model.SecretField]model.Opt[model.Sealed]{model.FieldPassword: model.Some(model.Sealed("again"))},
		}}
	}
	moved := func(id, host string) UpdateProfile {
		return UpdateProfile{Account: "a", ID: id, Patch: model.ProfilePatch{URL: model.Some("https://" + host + "/in")}}
	}
	quota := func(q model.Quota, n int) Command {
		return SetQuotas{head(epoch), "a", model.QuotaPatch{q: model.Some(n)}}
	}
	h := head(epoch)
	for _, tt := range []struct {
		name  string
		setup []Command
		steps []Command
		want  string
	}{
		{"a whole chain", nil, []Command{
			CreateSecurity{none, testSecurity("a", "s2")}, CreateProfile{none, newProfile(onHost("p2", "x.test", "s2"), nil)}, CreateSubscription{none, testSub("a", "x2", "p2"), nil}, CreateSubscription{none, testSub("a", "x3", "p2"), nil},
		}, ""},
		{"all of a chain is deleted", nil, []Command{
			DeleteSubscription{none, "a", "SMS", "x"}, DeleteProfile{none, "a", "p"}, DeleteSecurity{none, "a", "s"}, DeleteCertificate{none, "a", "c"},
		}, ""},
		{"every refusal of a kind, and none that comes of it", nil, []Command{
			CreateProfile{none, newProfile(onHost("p2", "x.test", "none"), nil)}, CreateProfile{none, newProfile(testProfile("a", "p"), nil)}, CreateSubscription{none, testSub("a", "x2", "p2"), nil},
		}, "invalid step 0.security.authId: there are no authentication settings with this id; step 1.profileId: this id is already in use: choose another one"},
		{"used by what stays", nil, []Command{DeleteSecurity{none, "a", "s"}}, "in_use step 0: the authentication setting s is used by the profile p"},
		{
			"a setting and its profile move to another host",
			[]Command{CreateSecurity{h, boundTo("b", "old.test")}, CreateProfile{h, newProfile(onHost("pb", "old.test", "b"), nil)}},
			[]Command{hosts("b", "new.test"), moved("pb", "new.test")},
			"",
		},
		{
			"only the setting does",
			[]Command{CreateSecurity{h, boundTo("b", "old.test")}, CreateProfile{h, newProfile(onHost("pb", "old.test", "b"), nil)}},
			[]Command{hosts("b", "new.test")},
			"invalid step 0.hosts: must allow old.test, to which the endpoint pb delivers with these credentials: add the host, or change its URL first",
		},
		{
			"only the profile does",
			[]Command{CreateSecurity{h, boundTo("b", "old.test")}, CreateProfile{h, newProfile(onHost("pb", "old.test", "b"), nil)}},
			[]Command{moved("pb", "new.test")},
			"invalid step 0.webhook.notifyUrl: must use a host that the authentication setting b allows: old.test. Use one of these hosts, choose another setting, or add the host to this one",
		},
		{"one for one in a full quota", []Command{quota(model.QuotaSubscriptions, 1)}, []Command{CreateSubscription{none, testSub("a", "x2", "p"), nil}, DeleteSubscription{none, "a", "SMS", "x"}}, ""},
		{"one more than a quota", []Command{quota(model.QuotaSubscriptions, 1)}, []Command{CreateSubscription{none, testSub("a", "x2", "p"), nil}}, "quota step 0.subscriptionId: the account would have 2 of 1 subscriptions: remove some, or ask an administrator to raise the quota"},
		{"up to a quota", []Command{quota(model.QuotaSubscriptions, 2)}, []Command{CreateSubscription{none, testSub("a", "x2", "p"), nil}}, ""},
		{"fewer than before, though above the quota", []Command{CreateSubscription{h, testSub("a", "y", "p"), nil}, CreateSubscription{h, testSub("a", "z", "p"), nil}, quota(model.QuotaSubscriptions, 1)}, []Command{
			CreateSubscription{none, testSub("a", "x2", "p"), nil}, DeleteSubscription{none, "a", "SMS", "x"}, DeleteSubscription{none, "a", "SMS", "y"},
		}, ""},
		{"another version", nil, []Command{DeleteSubscription{Header{Seen: 1}, "a", "SMS", "x"}}, "changed step 0: the subscription x was changed since you read it: fetch it again, review the changes and retry"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := newTogether(t)
			mustDo(t, s, tt.setup...)
			before := rowsOf(t, s)
			if got := shown(s.try(steps(tt.steps...))); got != tt.want {
				t.Errorf("tried: got  %s\nwant %s", got, tt.want)
			}
			if rowsOf(t, s) != before {
				t.Error("trying has changed the state")
			}
			if got := shown(do(t, s, steps(tt.steps...))); got != tt.want {
				t.Errorf("got  %s\nwant %s", got, tt.want)
			}
			if changed := rowsOf(t, s) != before; changed != (tt.want == "") {
				t.Errorf("the state has changed: %v", changed)
			}
		})
	}
}

// rowsOf is the sum of all rows, which the file must have noted.
func rowsOf(t *testing.T, s *Store) (sum uint64) {
	t.Helper()
	err := s.view(func(tx *bbolt.Tx) error {
		sum = allRowsSum(tx)
		if noted, _, _ := readSum(tx); noted != sum {
			t.Errorf("the file notes the sum %x, its rows have %x", noted, sum)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

// shown is an error with its code and all of its fields.
func shown(err error) string {
	if err == nil {
		return ""
	}
	e := err.(*model.Error) //nolint:errorlint,forcetypeassert // answerError has looked
	var parts []string
	for _, f := range e.Violations() {
		parts = append(parts, f.Field+": "+f.Message)
	}
	return string(e.Code) + " " + strings.Join(parts, "; ")
}

func TestTogether_limit(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	mustDo(t, s, bootstrap())
	many := slices.Repeat([]Command{DeleteProfile{Account: "default", ID: "none"}}, MaxSteps+1)
	if err := do(t, s, steps(many[1:]...)); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("at the limit: %v", err)
	}
	if err := do(t, s, steps(many...)); model.CodeOf(err) != model.CodeTooLarge || !strings.Contains(err.Error(), "20,001 changes, and the limit is 20,000") {
		t.Errorf("above: %v", err)
	}
}

// TestTogether_sequence: what is created together has places of its own in every list, and
// an audit record for each object.
func TestTogether_sequence(t *testing.T) {
	t.Parallel()
	s := newTogether(t)
	var made []Command
	for i := range 7 {
		sub := testSub("a", fmt.Sprint("n", i), "p")
		sub.Channel, sub.Name = []string{"SMS", "RCS"}[i%2], "new"
		made = append(made, CreateSubscription{Subscription: sub})
	}
	mustDo(t, s, steps(made...), CreateSubscription{head(epoch), testSub("a", "last", "p"), nil})
	want := []string{"last", "n6", "n5", "n4", "n3", "n2", "n1", "n0", "x"}
	for name, list := range map[string]struct {
		channel string
		f       model.SubscriptionFilter
		want    []string
	}{
		"all": {"", model.SubscriptionFilter{}, want}, "by profile": {"", model.SubscriptionFilter{ProfileID: "p"}, want}, "by search": {"", model.SubscriptionFilter{Search: "new"}, want[1:8]},
		"one channel": {"SMS", model.SubscriptionFilter{}, []string{"last", "n6", "n4", "n2", "n0", "x"}},
	} {
		var paged, parts []string
		for page := 0; ; page++ {
			p, err := s.ListSubscriptions("a", list.channel, list.f, page, 2)
			if err != nil {
				t.Fatal(err)
			}
			if len(p.Items) == 0 {
				break
			}
			for _, x := range p.Items {
				paged = append(paged, x.ID)
			}
		}
		for before, more := uint64(0), true; more; more = before != 0 {
			p, err := s.SubscriptionsBefore("a", list.channel, list.f, before, 2)
			if err != nil {
				t.Fatal(err)
			}
			for _, x := range p.Items {
				parts = append(parts, x.ID)
			}
			before = p.Next
		}
		if d := cmp.Diff([][]string{list.want, list.want}, [][]string{paged, parts}); d != "" {
			t.Errorf("%s (-want +pages and parts):\n%s", name, d)
		}
	}
	var objects []string
	for before, more := uint64(0), true; more; more = before != 0 {
		p, err := s.AuditBefore("a", before, 3)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range p.Items {
			objects = append(objects, r.Object)
		}
		before = p.Next
	}
	if want := []string{"SMS/last", "SMS/n6", "RCS/n5", "SMS/n4", "RCS/n3", "SMS/n2", "RCS/n1", "SMS/n0"}; !reflect.DeepEqual(objects[:8], want) {
		t.Errorf("audit log: %v, want %v", objects[:8], want)
	}
	mustDo(t, s, steps(DeleteSubscription{Account: "a", Channel: "SMS", ID: "n2"}, DeleteSubscription{Account: "a", Channel: "RCS", ID: "n5"}), DeleteSubscription{head(epoch), "a", "SMS", "n6"})
	if p, err := s.ListSubscriptions("a", "", model.SubscriptionFilter{}, 0, 100); err != nil || len(p.Items) != 6 || p.Total != 6 {
		t.Errorf("after some were deleted: %d of %d, %v", len(p.Items), p.Total, err)
	}
}

// TestTogether_asOneByOne: random changes make together what they make one by one, and when
// one of them is refused nothing is left of the others: not in the rows, nor in the sum
// of the file, nor in what observers hear.
func TestTogether_asOneByOne(t *testing.T) {
	t.Parallel()
	rounds := 200
	if testing.Short() {
		rounds = 50
	}
	g := &generator{Rand: rand.New(rand.NewPCG(4, 2)), now: epoch}
	one, all := newTogether(t), newTogether(t)
	made, refused := 0, 0
	for range rounds {
		var cs []Command
		for want := 1 + g.IntN(5); len(cs) < want; {
			c := atEpoch(g.next()) // steps have the time of their Together
			if c.header().By.Name == "system" && stepTags[c.tag()] && (all.try(steps(append(slices.Clip(cs), c)...)) == nil || g.chance(30)) {
				cs = append(cs, c)
			}
		}
		before := rowsOf(t, all)
		if err := do(t, all, steps(cs...)); err != nil {
			refused++
			if rowsOf(t, all) != before {
				t.Fatalf("%v left something behind", err)
			}
			continue
		}
		made++
		for _, c := range cs {
			_ = do(t, one, c) // hosts and quotas are for the result, so a step may be refused alone
		}
		if d := cmp.Diff(contents(t, one), contents(t, all)); d != "" {
			t.Fatalf("(-one by one +together):\n%s", d)
		}
	}
	if made < rounds/10 || refused < rounds/10 {
		t.Errorf("%d were made and %d refused: too few to tell", made, refused)
	}
	if err := restore(newStore(t), snapshotOf(t, all)); err != nil {
		t.Error(err)
	}
}

func atEpoch(c Command) Command {
	v := reflect.New(reflect.TypeOf(c)).Elem()
	v.Set(reflect.ValueOf(c))
	v.FieldByName("At").Set(reflect.ValueOf(epoch))
	return v.Interface().(Command)
}

// contents are the objects of a store without what tells when they were made.
func contents(t *testing.T, s *Store) (out []any) {
	t.Helper()
	err := s.View(func(v model.View) error {
		for x := range v.Subscriptions("") {
			x.Meta = model.Meta{}
			x.Rerouted.Index = 0
			out = append(out, x)
		}
		for x := range v.Profiles("") {
			x.Meta = model.Meta{}
			out = append(out, x)
		}
		for x := range v.Certificates("") {
			x.Meta = model.Meta{}
			out = append(out, x)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// TestWriter_Together: secrets are sealed, what changes nothing is not proposed, and errors
// name the object of the request.
func TestWriter_Together(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriter(t)
	secret := func(k string) map[model.SecretField]model.Opt[model.Secret] {
		return map[model.SecretField]model.Opt[model.Secret]{model.FieldSecretKey: model.Some(model.NewSecret(k))}
	}
	hmac := &model.SecurityDraft{Security: model.Security{Account: "default", ID: "s", Type: model.CredentialsHMAC, Algorithm: model.HMACSHA256}, Clear: map[model.SecretField]model.Secret{model.FieldSecretKey: model.NewSecret("one")}}
	p := testProfile("default", "p")
	p.SecurityID = "s"
	x := testSub("default", "x", "p")
	chain := []model.ObjectChange{ // in any order
		{At: "subscriptions[0]", Entity: model.EntitySubscription, Account: "default", Channel: "SMS", ID: "x", Subscription: &x},
		{At: "profiles[0]", Entity: model.EntityProfile, Account: "default", ID: "p", Profile: &p},
		{At: "securitySettings[0]", Entity: model.EntitySecurity, Account: "default", ID: "s", Security: hmac},
	}
	l.last = nil
	for _, dry := range []bool{true, false} {
		out, err := w.Together(t.Context(), actor, chain, nil, dry)
		if err != nil || len(out) != 3 || out[0].ID != "s" || out[2].ID != "x" || dry != (l.last == nil) {
			t.Fatalf("dry %v: %v, %+v", dry, err, out)
		}
	}
	if strings.Contains(string(l.last), `"one"`) {
		t.Error("the secret is in the log")
	}
	s, err := l.s.Security("default", "s")
	if err != nil || opened(t, sealer, s, model.FieldSecretKey) != "one" {
		t.Errorf("stored: %v", err)
	}

	// Only the comparison of the secret goes through the log.
	change := func(p model.SecurityPatch, at string) []model.ObjectChange {
		return []model.ObjectChange{{At: at, Entity: model.EntitySecurity, Account: "default", ID: "s", Seen: s.Version(), SecurityPatch: &p}}
	}
	same := change(model.SecurityPatch{Algorithm: model.Some(model.HMACSHA256), Encoding: model.Null[string](), Clear: secret("one"), PreviousUntilMs: model.Some(epoch.UnixMilli())}, "x")
	same = append(same, model.ObjectChange{Entity: model.EntityProfile, Account: "default", ID: "p", Seen: 1, ProfilePatch: &model.ProfilePatch{URL: model.Some(p.URL), WindowSize: model.Null[int]()}},
		model.ObjectChange{Entity: model.EntitySubscription, Account: "default", Channel: "SMS", ID: "x", Seen: 1, Subscription: &x})
	if out, err := w.Together(t.Context(), actor, same, nil, false); err != nil || len(out) != 0 || l.last[1] != byte(tagCompareSecrets) {
		t.Errorf("what is so already: %v, %+v, proposed %s", err, out, l.last)
	}

	disagree := func(out []model.ObjectOutcome) error {
		return model.Errorf(model.CodeChanged, "%d changes", len(out))
	}
	if _, err := w.Together(t.Context(), actor, chain[:0], disagree, false); show(err) != "changed : 0 changes" {
		t.Errorf("nobody was asked: %v", err)
	}

	rotated := change(model.SecurityPatch{Clear: secret("two"), PreviousUntilMs: model.Some(epoch.UnixMilli())}, "x")
	if out, err := w.Together(t.Context(), actor, rotated, nil, false); err != nil || len(out) != 1 {
		t.Fatalf("another key: %v, %+v", err, out)
	}
	if s, err = l.s.Security("default", "s"); err != nil || opened(t, sealer, s, model.FieldSecretKey) != "two" || opened(t, sealer, s, model.FieldPreviousSecretKey) != "one" {
		t.Errorf("the key that was replaced is not kept: %v", err)
	}
	if out, err := w.Together(t.Context(), actor, rotated, nil, false); err != nil || len(out) != 0 {
		t.Errorf("the same once more: %v, %+v", err, out)
	}

	// The same secret comes again with a change that needs it, and is no other one for that.
	rebound := change(model.SecurityPatch{Hosts: model.Some([]string{"hooks.example.test"}), Clear: secret("two")}, "x")
	rebound[0].Seen = 0
	out, err := w.Together(t.Context(), actor, rebound, nil, false)
	if err != nil || len(out) != 1 {
		t.Fatalf("other hosts: %v, %+v", err, out)
	}
	was, _ := out[0].Before.(model.Security)
	is, _ := out[0].After.(model.Security)
	if string(was.Secrets[model.FieldSecretKey]) != string(is.Secrets[model.FieldSecretKey]) || len(is.Hosts) != 1 {
		t.Errorf("the outcome has another secret, or not the hosts: %v", is.Hosts)
	}

	if s, err = l.s.Security("default", "s"); err != nil {
		t.Fatal(err)
	}
	gone := []model.ObjectChange{{At: "prune security s", Entity: model.EntitySecurity, Account: "default", ID: "s", Seen: s.Version()}}
	if _, err := w.Together(t.Context(), actor, gone, nil, true); shown(err) != "in_use prune security s: the authentication setting s is used by the profile p" {
		t.Errorf("got %v", shown(err))
	}
	bad := change(model.SecurityPatch{Clear: secret("line\nfeed")}, "securitySettings[4]")
	if _, err := w.Together(t.Context(), actor, bad, nil, true); shown(err) != "invalid securitySettings[4].credentials.secretKey: must not contain control characters" {
		t.Errorf("got %v", shown(err))
	}
}
