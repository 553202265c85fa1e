package destination

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// oneSetting is the configuration as all nodes see it, with one security setting.
type oneSetting struct {
	s model.Security
	// before runs ahead of the next command; lost: its outcome is not known.
	before func()
	lost   bool
	gone   bool
}

func (o *oneSetting) Security(string, string) (model.Security, error) {
	if o.gone {
		return model.Security{}, model.Errorf(model.CodeNotFound, "gone")
	}
	s := o.s
	s.Secrets = map[model.SecretField]model.Sealed{model.FieldRefreshToken: o.s.Secrets[model.FieldRefreshToken]}
	return s, nil
}

func (o *oneSetting) Account(string) (model.Account, error)         { return model.Account{}, nil }
func (o *oneSetting) Profile(string, string) (model.Profile, error) { return model.Profile{}, nil }
func (o *oneSetting) Defaults() (model.ProfileDefaults, error)      { return model.ProfileDefaults{}, nil }
func (o *oneSetting) AppliedIndex() uint64                          { return o.s.UpdatedIndex }

func (o *oneSetting) Certificate(string, string) (model.Certificate, error) {
	return model.Certificate{}, nil
}

func (o *oneSetting) RenewToken(_ context.Context, _ model.Actor, _, _ string, ifUpdated uint64, node string, next model.Secret) (uint64, error) {
	if f := o.before; f != nil {
		o.before = nil
		f()
	}
	if ifUpdated != o.s.UpdatedIndex {
		return 0, model.Errorf(model.CodeConflict, "changed")
	}
	o.s.UpdatedIndex++
	o.s.Renewing = node
	if !next.IsZero() {
		o.give(next.Reveal())
	}
	if o.lost {
		o.lost = false
		return 0, model.Errorf(model.CodeUnknownOutcome, "lost")
	}
	return o.s.UpdatedIndex, nil
}

func (o *oneSetting) give(refresh string) {
	o.s.Secrets = map[model.SecretField]model.Sealed{model.FieldRefreshToken: model.Sealed(refresh)}
}

// replace is what a person does who gives the setting another refresh token.
func (o *oneSetting) replace(refresh string) {
	o.s.UpdatedIndex++
	o.s.Renewing, o.s.RefreshIndex = "", o.s.UpdatedIndex
	o.give(refresh)
}

func (o *oneSetting) refresh() string { return string(o.s.Secrets[model.FieldRefreshToken]) }

func (o *oneSetting) destination() *webhook.Destination {
	return &webhook.Destination{Account: "a", AuthID: "s", AuthIndex: o.s.CreatedIndex, Auth: &webhook.Auth{RefreshIndex: o.s.RefreshIndex}}
}

// sealAsIs is openAsIs the other way round.
type sealAsIs struct{ openAsIs }

func (sealAsIs) Seal(_ string, _ model.Entity, _ string, _ model.SecretField, plain model.Secret) (model.Sealed, error) {
	return model.Sealed(plain.Reveal()), nil
}

func (o *oneSetting) node(id string) *Renewals {
	return NewRenewals(RenewalsOptions{NodeID: id, Config: o, Writer: o, Sealer: sealAsIs{}, CatchUp: func(context.Context) error { return nil }})
}

func newSetting() *oneSetting {
	o := &oneSetting{s: model.Security{
		Account: "a", ID: "s", Type: model.CredentialsOAuth, GrantType: model.GrantRefreshToken, Meta: model.Meta{CreatedIndex: 3, UpdatedIndex: 3},
	}}
	o.give("r0")
	return o
}

// INV node-refresh-token-one-request.
func TestRenewals_oneUse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o := newSetting()
		n1, n2, d := o.node("n1"), o.node("n2"), o.destination()
		begins := func(what string, n *Renewals, want string) {
			t.Helper()
			if got, err := n.Begin(t.Context(), d); (err == nil) != (want != "") || err == nil && got.Reveal() != want {
				t.Fatalf("%s: %q, %v; want %q", what, got.Reveal(), err, want)
			}
		}
		ends := func(n *Renewals, used, next string) {
			t.Helper()
			if err := n.End(t.Context(), d, model.NewSecret(used), model.NewSecret(next)); err != nil {
				t.Fatal(err)
			}
		}
		// Both take themselves for the owner and begin at the same time.
		o.before = func() { begins("first", n2, "r0") }
		begins("second", n1, "")
		begins("once more on the same node", n2, "")
		ends(n2, "r0", "r1")
		begins("the other one, then", n1, "r1")
		ends(n1, "r1", "") // it was not replaced
		if o.refresh() != "r1" || o.s.Renewing != "" {
			t.Errorf("%+v", o.s)
		}

		// n1 dies with the answer. Its successor waits until the request is over for sure.
		begins("the one that dies", n1, "r1")
		begins("its successor", n2, "")
		time.Sleep(reservationTimeout - 1)
		begins("its successor, too early", n2, "")
		time.Sleep(time.Nanosecond)
		begins("its successor, later", n2, "r1")
		ends(n2, "r1", "r2")
		// Started again, it knows that its own request is over.
		begins("another one that dies", n2, "r2")
		n2 = o.node("n2")
		begins("after a start", n2, "r2")
		ends(n2, "r2", "r3")
	})
}

// What happens to the setting while its refresh token is in use.
func TestRenewals_changedMeanwhile(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(o *oneSetting)
		want   string // what is stored then
	}{
		{"nothing", func(*oneSetting) {}, "r1"},
		{"another scope", func(o *oneSetting) { o.s.UpdatedIndex++ }, "r1"},
		{"another scope, in the last moment", func(o *oneSetting) { o.before = func() { o.s.UpdatedIndex++ } }, "r1"},
		{"another refresh token", func(o *oneSetting) { o.replace("new") }, "new"},
		{"another refresh token, in the last moment", func(o *oneSetting) { o.before = func() { o.replace("new") } }, "new"},
		{"another grant", func(o *oneSetting) { o.s.GrantType = model.GrantPassword }, "r0"},
		{"another setting of the same id", func(o *oneSetting) { o.s.CreatedIndex = 9 }, "r0"},
		{"deleted", func(o *oneSetting) { o.gone = true }, "r0"},
	} {
		o := newSetting()
		n, d := o.node("n1"), o.destination()
		refresh, err := n.Begin(t.Context(), d)
		if err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}
		tt.change(o)
		if err := n.End(t.Context(), d, refresh, model.NewSecret("r1")); err != nil || o.refresh() != tt.want {
			t.Errorf("%s: %q is stored, want %q: %v", tt.name, o.refresh(), tt.want, err)
		}
		if len(n.used) > 0 {
			t.Errorf("%s: the refresh token stays in use", tt.name)
		}
	}

	// An outcome that is not known is looked at when End is called again.
	o := newSetting()
	n, d := o.node("n1"), o.destination()
	refresh, err := n.Begin(t.Context(), d)
	if err != nil {
		t.Fatal(err)
	}
	o.lost = true
	if err := n.End(t.Context(), d, refresh, model.NewSecret("r1")); model.CodeOf(err) != model.CodeUnknownOutcome || !n.used[settingKey{"a", "s"}] {
		t.Errorf("%v", err)
	}
	if err := n.End(t.Context(), d, refresh, model.NewSecret("r1")); err != nil || o.refresh() != "r1" || len(n.used) > 0 {
		t.Errorf("%q, %v", o.refresh(), err)
	}
	// A destination that was resolved before somebody gave another refresh token is of no use.
	o.replace("new")
	if _, err := n.Begin(t.Context(), d); model.CodeOf(err) != model.CodeConflict {
		t.Errorf("%v", err)
	}
}
