package fsm

import (
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

// The log names every new place that stored credentials are sent to, and nothing
// that they had before.
func TestAudit_credentialsSent(t *testing.T) {
	t.Parallel()
	s := seededAt(t, 0)
	to := func(id, url, setting string) model.Profile {
		p := testProfile("default", id)
		p.URL, p.SecurityID = url, setting
		return p
	}
	oauth := model.Security{
		Account: "default", ID: "oauth", Type: model.CredentialsOAuth, TokenURL: "https://id.shop.example/token", GrantType: "client_credentials", ClientID: "c",
		Secrets: map[model.SecretField]model.Sealed{model.FieldClientSecret: model.Sealed("sealed")},
	}
	basic := testSecurity("default", "basic")
	mustDo(t, s, CreateSecurity{head(epoch), oauth}, CreateSecurity{head(epoch), basic})
	with := testSecurity("default", "with")
	for _, tt := range []struct {
		name    string
		c       Command
		before  string
		after   string
		setting string
	}{
		{"below level two", CreateProfile{head(epoch), NewProfile{Profile: to("p0", "https://old.shop.example/", "basic")}}, "", "", ""},
		{"the level", raiseTo(model.FeatureLevel), "", "", ""},
		{"a new profile", CreateProfile{head(epoch), NewProfile{Profile: to("p1", "https://Hooks.shop.example:8443/in?to=x", "basic")}}, "", "https://hooks.shop.example:8443", "basic"},
		{"another path of it", CreateProfile{head(epoch), NewProfile{Profile: to("p2", "https://hooks.shop.example:8443/other", "basic")}}, "", "", ""},
		{"where another profile sends them", CreateProfile{head(epoch), NewProfile{Profile: to("p3", "https://old.shop.example/in", "basic")}}, "", "", ""},
		{"a profile without any", CreateProfile{head(epoch), NewProfile{Profile: to("p4", "https://thief.example/", "")}}, "", "", ""},
		{"its setting", UpdateProfile{head(epoch), "default", "p4", model.ProfilePatch{SecurityID: model.Some("basic")}}, "", "https://thief.example", "basic"},
		{"its URL", UpdateProfile{head(epoch), "default", "p2", model.ProfilePatch{URL: model.Some("https://other.example/")}}, "", "https://other.example", "basic"},
		{"a member that matters not", UpdateProfile{head(epoch), "default", "p2", model.ProfilePatch{Enabled: model.Some(true)}}, "", "", ""},
		{"with a subscription", CreateSubscription{head(epoch), testSub("default", "s1", ""), &NewProfile{Profile: to("p5", "https://five.example", "oauth")}}, "", "https://five.example", "oauth"},
		{"credentials that come along", CreateProfile{head(epoch), NewProfile{Profile: to("p6", "https://six.example", ""), Security: &with}}, "", "", ""},
		{"another authorization server", UpdateSecurity{Header: head(epoch), Account: "default", ID: "oauth", Patch: model.SecurityPatch{TokenURL: model.Some("https://id.thief.example/token")}}, "https://id.shop.example", "https://id.thief.example", "oauth"},
	} {
		mustDo(t, s, tt.c)
		changes := lastRecord(t, s).Changes
		i := slices.IndexFunc(changes, func(c model.AuditChange) bool { return c.Member == memberSentTo })
		switch want := (model.AuditChange{Object: "security " + tt.setting, Member: memberSentTo, Before: tt.before, After: tt.after}); {
		case tt.setting == "" && i >= 0:
			t.Errorf("%s: the log says %+v", tt.name, changes[i])
		case tt.setting != "" && (i < 0 || changes[i] != want):
			t.Errorf("%s: the log says %+v, want %+v", tt.name, changes, want)
		}
	}
}

func TestPlaceOf(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]string{
		"HTTPS://Shop.example/In": "https://shop.example", "https://u:p@shop.example:1/@x": "https://shop.example:1", "https://shop.example?to=https://x": "https://shop.example",
		"https://[2001:DB8::1]:8443#x": "https://[2001:db8::1]:8443", "shop.example": "", "": "",
	} {
		if got := placeOf(url); got != want {
			t.Errorf("%s: %s, want %s", url, got, want)
		}
	}
}

// A secret header that is kept is a credential too.
func TestAudit_secretHeaderSent(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		level uint64
		value string
		noted bool
	}{{model.LevelFive, model.SecretMask, false}, {model.LevelSix, model.SecretMask, true}, {model.LevelSix, "another", false}} {
		w, l, _ := newWriterAt(t, tt.level)
		if _, err := w.CreateProfile(t.Context(), actor, model.ProfileDraft{Profile: withHeaders("p")}); err != nil {
			t.Fatal(err)
		}
		patch := model.ProfilePatch{URL: model.Some("https://other.example/"), Headers: model.Some(map[string]string{"Authorization": tt.value})}
		if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", patch); err != nil {
			t.Fatal(err)
		}
		changes := lastRecord(t, l.s).Changes
		if slices.ContainsFunc(changes, func(c model.AuditChange) bool { return c.Member == memberSentTo }) != tt.noted {
			t.Errorf("level %d, %s: the log says %+v", tt.level, tt.value, changes)
		}
	}
}
