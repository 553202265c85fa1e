package plainhttp

import (
	"iter"
	"maps"
	"slices"
	"testing"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// shop is the configuration of one account, which has the id of a deleted one.
type shop struct {
	model.View
	profiles map[string]model.Profile
	tokenURL string // of the authentication settings "s"
}

var account = model.Account{ID: "shop", Generation: 7}

func (*shop) Account(string) (model.Account, bool) { return account, true }

func (v *shop) Profiles(string) iter.Seq[model.Profile] { return maps.Values(v.profiles) }

func (v *shop) Profile(_, id string) (model.Profile, bool) {
	p, ok := v.profiles[id]
	return p, ok
}

func (v *shop) Security(_, id string) (model.Security, bool) {
	return model.Security{Type: model.CredentialsOAuth, TokenURL: v.tokenURL}, id == "s"
}

func TestSet(t *testing.T) {
	t.Parallel()
	const (
		url   = "Change its URL to https."
		token = "Change the token URL of the authentication settings s to https."
		both  = "Change its URL, and the token URL of the authentication settings s, to https."
	)
	v, s := &shop{profiles: map[string]model.Profile{}, tokenURL: "http://id.example/"}, New(webhook.PlainRule{RequireHTTPS: true})
	for id, p := range map[string]model.Profile{
		"a": {URL: "HTTP://a.example/"}, "b": {URL: "https://b.example/", SecurityID: "s"}, "c": {URL: "http://c.example/", SecurityID: "s"},
		"secure": {URL: "https://d.example/?from=http://x"}, "polled": {URL: "http://e.example/", SecurityID: "s", Delivery: model.DeliveryPull},
	} {
		p.Account, p.ID = account.ID, id
		v.profiles[id] = p
	}
	var changes uint64
	want := func(entries ...string) {
		t.Helper()
		for _, of := range []string{"", account.EventName()} {
			var got []string
			for _, w := range s.Profiles(of) {
				got = append(got, w.ProfileID+": "+w.Remedy)
				if w.Account != account.EventName() || !s.Has(w.Account, w.ProfileID) {
					t.Errorf("%+v is not found", w)
				}
			}
			slices.Sort(got)
			if !slices.Equal(got, entries) {
				t.Errorf("got %q, want %q", got, entries)
			}
		}
		if s.Changes() == changes || s.Has(account.EventName(), "secure") || len(s.Profiles("bank")) > 0 {
			t.Errorf("after %d changes: %+v", changes, s.profiles)
		}
		changes = s.Changes()
	}
	commit := func(kind model.Entity, id string) {
		s.Committed(v, model.ChangeSet{Changes: []model.Change{{Entity: kind, Account: account.ID, ID: id}}})
	}
	s.Restored(v)
	want("a: "+url, "b: "+token, "c: "+both)

	off := New(webhook.PlainRule{})
	off.Restored(v)
	off.Committed(v, model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: account.ID, ID: "a"}}})
	if got := off.Profiles(""); len(got) > 0 {
		t.Errorf("without the setting: %+v", got)
	}

	v.tokenURL = "https://id.example/"
	commit(model.EntitySecurity, "s")
	want("a: "+url, "c: "+url)
	v.profiles["a"] = model.Profile{Account: account.ID, ID: "a", URL: "https://a.example/"}
	commit(model.EntityProfile, "a")
	want("c: " + url)
	v.tokenURL = "http://id.example/" // through a node without the setting
	commit(model.EntitySecurity, "s")
	want("b: "+token, "c: "+both)
	delete(v.profiles, "b")
	s.Restored(v)
	want("c: " + both)
	clear(v.profiles)
	commit(model.EntityAccount, account.ID)
	want()
}
