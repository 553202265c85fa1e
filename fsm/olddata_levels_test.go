package fsm

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// These tests apply commands as releases 0.1 to 0.4 logged them, below feature level five.

// Release 0.1 compared the rights of an actor with those that it grants only in the API.
func TestApply_grantsBelowLevelTwo(t *testing.T) {
	t.Parallel()
	s := seededAt(t, 0)
	mustDo(t, s, CreateKey{head(epoch), testKey("a", "k", model.ScopeEventsRead)})
	mustDo(t, s, CreateKey{inNameOf("key:k", epoch), testKey("a", "stronger", model.ScopeEventsWrite)})
}

func TestCreateJoinToken_needsLevelTwo(t *testing.T) {
	t.Parallel()
	if got := show(do(t, seededAt(t, 0), CreateJoinToken{head(epoch), "j", nil})); got != "conflict : this "+model.NeedsUpgrade {
		t.Errorf("got %q", got)
	}
}

// A command that is rejected one level below its own is accepted from that level on.
func TestApply_needsLevel(t *testing.T) {
	t.Parallel()
	const two, three, four, five = model.LevelTwo, model.LevelThree, model.LevelFour, model.LevelFive
	h := head(epoch)
	patch := func(p model.ProfilePatch) Command { return UpdateProfile{h, "a", "p", p} }
	subscribe := func(change func(*model.Subscription)) Command {
		s := testSub("a", "x", "p")
		change(&s)
		return CreateSubscription{Header: h, Subscription: s}
	}
	link := func(embedded bool, theme model.Theme) Command {
		l := testLink("a", "l", epoch.Add(time.Hour))
		l.Embedded, l.Theme = embedded, theme
		return CreatePortalLink{h, l}
	}
	clientAuth := func(method string) Command {
		return UpdateSecurity{Header: h, Account: "a", ID: "o", Patch: model.SecurityPatch{ClientID: model.Some("c"), ClientAuthMethod: model.Some(method)}}
	}
	best, marked, list := testAccount("b"), testProfile("a", "q"), startOf("a", "x")
	best.Routing = model.RoutingBest
	marked.SchemeForms = true
	list.Erasure.Terms = 1
	wrapped, next := best.DataKey, model.Sealed("next")
	ahead := finishing()
	ahead.Members[0].Ahead = &model.ErasuresAhead{Erased: map[string]time.Time{"a": epoch}}
	for _, tc := range []struct {
		level uint64
		field string
		c     Command
	}{
		{two, "", steps()},
		{two, "", SetEventGroups{h, 2, founders("n1")}},
		{two, "", SetQuotas{h, "a", model.QuotaPatch{model.QuotaKeys: model.Some(1)}}},
		{two, "", SetAuthority{h, model.Authority{ID: "ca"}}},
		{two, "", RotateMasterKey{h, 2, wrapped, next, []model.TokenKey{{Key: next}}}},
		{two, "", RewrapDataKeys{h, 2, []RewrappedKey{{"a", wrapped, next}}}},
		{two, "", AuditReplay{h, "a", "replay.start", "r"}},
		{two, "", AuditSigning{h, "a", "p"}},
		{two, "", RotateSigning{Header: h, Account: "a"}},
		{two, "", RenewToken{h, "a", "o", 6, "n1", nil}},
		{three, "", CompareSecrets{h, "a", nil}},
		{three, "", RenewCertificate{h, "a", "old", "c"}},
		{three, "", SupplySigning{RotateSigning{Header: h, Account: "a"}, model.SuppliedSecret{Sealed: model.Sealed("s")}}},
		{three, "", SealHeaders{Header: h}},
		{three, "", TidyAuditLogs{Header: h}},
		{three, "", putChannel("B")},
		{three, "", startOf("a", "x")},
		{three, "paused", patch(model.ProfilePatch{Paused: model.Some(true)})},
		{three, "signing", patch(model.ProfilePatch{Signature: signedBy("stripe")})},
		{three, "payloadRetentionSeconds", UpdateAccount{h, "a", model.AccountPatch{PayloadRetention: model.Some[int64](0)}}},
		{three, "credentials.clientAuthMethod", clientAuth(model.ClientSecretBasicUnencoded)},
		{three, "credentials.clientAuthMethod", clientAuth(model.TLSClientAuth)},
		{four, "", list},
		{four, "", ahead},
		{four, "description", patch(model.ProfilePatch{Description: model.Some("Shop")})},
		{four, "formStyle", patch(model.ProfilePatch{ContentType: model.Some(model.ContentTypeForm), FormStyle: model.Some(scheme.FormJSON)})},
		{four, "formStyle", CreateProfile{h, newProfile(marked, nil)}},
		{four, "signing", SetDefaults{h, model.ProfileDefaults{SchemeForms: true}}},
		{four, "routing", SetDefaults{h, model.ProfileDefaults{Routing: model.RoutingBest}}},
		{four, "routing", CreateAccount{h, best}},
		{four, "routing", UpdateAccount{h, "a", model.AccountPatch{Routing: model.Some(model.RoutingBest)}}},
		{four, "subscriptionGroupId", subscribe(func(s *model.Subscription) { s.GroupID = "g" })},
		{four, "keywords", subscribe(func(s *model.Subscription) { s.Keywords = []string{"HELP"} })},
		{four, "allAccounts", CreateSubscription{h, toAll("all", ""), new(newProfile(testProfile("default", "p"), nil))}},
		{four, "embedded", link(true, "")},
		{four, "theme", link(false, model.ThemeDark)},
		{five, "disableAfterDays", SetDefaults{h, model.ProfileDefaults{DisableAfterDays: 5}}},
		{model.LevelSix, "disableAfterDays", SetDefaults{h, model.ProfileDefaults{NeverDisable: true}}},
		{model.LevelSix, "", StopKeeping{h, "a", "p"}},
		{model.LevelSix, "", AuditSignings{h, "a", []string{"p"}}},
	} {
		s := seededAt(t, tc.level-1)
		mustDo(t, s, CreateSecurity{h, refreshing("o")})
		if e, ok := errors.AsType[*model.Error](do(t, s, tc.c)); !ok || e.Code != model.CodeConflict || e.Field != tc.field || !strings.Contains(e.Message, model.NeedsUpgrade) {
			t.Errorf("%T %s below level %d: %v", tc.c, tc.field, tc.level, e)
		}
		mustDo(t, s, raiseTo(tc.level))
		if err := do(t, s, tc.c); err != nil {
			t.Errorf("%T %s at level %d: %v", tc.c, tc.field, tc.level, err)
		}
	}
}

func TestShape_needsLevelThree(t *testing.T) {
	t.Parallel()
	s, h := seededAt(t, model.LevelTwo), head(epoch)
	mustDo(t, s, CreateProfile{h, newProfile(testProfile("a", "q"), nil)})
	commands := []Command{SetDefaults{Header: h}}
	for _, patch := range []model.ProfilePatch{
		{ContentType: model.Some(model.ContentTypeForm)},
		{Envelope: model.Some(model.EnvelopeNone)},
		{UserAgent: model.Some("a")},
		{HeaderPrefix: model.Some("A-")},
		{ComputedHeaders: model.Some(map[string]string{"A": "1"})},
	} {
		commands = append(commands, UpdateProfile{h, "a", "q", patch}, CreateProfile{h, newProfile(patch.Apply(testProfile("a", "r")), nil)})
	}
	for _, c := range commands {
		if err := do(t, s, c); model.CodeOf(err) != model.CodeConflict {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// Links and keys get the scopes of feature level three only when it is in force.
func TestPortalLink_scopesOfLevelThree(t *testing.T) {
	t.Parallel()
	for _, scope := range []model.Scope{model.ScopeSigningReveal, model.ScopeEventsResend} {
		s, maker := withLinkAt(t, model.LevelTwo, "key:maker"), inNameOf("key:maker", epoch)
		l := testLink("shop", "m", epoch.Add(time.Hour))
		l.Scopes = []model.Scope{scope}
		commands := []Command{CreatePortalLink{maker, l}, CreateKey{maker, testKey("shop", "narrow", scope)}}
		for _, c := range commands {
			if err := do(t, s, c); model.CodeOf(err) != model.CodeInvalid {
				t.Errorf("%T with %s at level two: %v", c, scope, err)
			}
		}
		mustDo(t, s, SetFeatureLevel{head(epoch), model.LevelThree})
		mustDo(t, s, commands...)
		if old, err := s.PortalLink("l", epoch); err != nil || len(old.Scopes) != 1 {
			t.Errorf("the link that was stored has the scopes %v, %v", old.Scopes, err)
		}
	}
}

// Below level four no key holds the scope, and none is stored with a trace of it.
func TestCustomers_levelThree(t *testing.T) {
	t.Parallel()
	s, h := withLinkAt(t, model.LevelThree, "key:maker"), head(epoch)
	mustDo(t, s, CreateKey{h, testKey("staff", "k", model.ScopeEventsRead)},
		UpdateKey{h, "staff", "k", model.KeyPatch{Scopes: model.Some([]model.Scope{model.ScopeAdminAccounts})}})
	k, err := s.Key("k")
	if _, noted := k.History.Gained[string(model.ScopeAdminCustomers)]; err != nil || noted {
		t.Errorf("the history is %+v, %v", k.History, err)
	}
	if err := do(t, s, CreateKey{h, testKey("staff", "backend", model.ScopeAdminCustomers)}); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("a key with admin:customers: %v", err)
	}
}

func TestSyncUser_needsLevelFive(t *testing.T) {
	t.Parallel()
	s := newStoreAt(t, model.LevelFour)
	mustDo(t, s, bootstrap())
	if got := model.CodeOf(do(t, s, SyncUser{head(epoch), testPerson("ana", model.ScopeEventsRead)})); got != model.CodeConflict {
		t.Errorf("got %q", got)
	}
}

// Release 0.4 stores no creator, and all nodes must store the same.
func TestCreateKey_noCreatorBelowLevelFive(t *testing.T) {
	t.Parallel()
	s, h := newStoreAt(t, model.LevelFour), head(epoch)
	mustDo(t, s, bootstrap(), CreateUser{h, testUser("default", "u")}, CreateKey{headOf("user:u"), testKey("default", "old")})
	k, err := s.Key("old")
	p, listErr := s.KeysCreatedBy("u", "", 0, 10)
	if err != nil || listErr != nil || k.CreatedBy != "" || p.Total != 0 {
		t.Errorf("creator %q, %d listed (%v, %v)", k.CreatedBy, p.Total, err, listErr)
	}
}

func TestProfile_switchesBelowLevelThree(t *testing.T) {
	t.Parallel()
	w, p := switchWriter(t, model.LevelTwo)
	gone := disableGone(t, w, p, true)
	if gone.DisabledBy != "" || !gone.DisabledAt.IsZero() {
		t.Errorf("members of level three are stored: %+v", gone)
	}
	if err := w.SetFeatureLevel(t.Context(), actor, model.FeatureLevel); err != nil {
		t.Fatal(err)
	}
	p = patched(t, w, model.ProfilePatch{RateLimit: model.Some(5)})
	if by, at := p.Disabling(); p.Intake() != model.IntakeKeep || by != "system" || !at.Equal(gone.UpdatedAt) {
		t.Errorf("after the upgrade: %+v", p)
	}
}

// Release 0.1 rejected the scopes that it did not know.
func TestScopes_level(t *testing.T) {
	t.Parallel()
	s := seededAt(t, 0)
	k := testKey("default", "tester")
	k.Scopes = []model.Scope{model.ScopeEventsTest}
	u := testUser("default", "tester")
	u.Scopes = k.Scopes
	mustDo(t, s, CreateUser{head(epoch), testUser("a", "u")})
	for _, c := range []Command{
		CreateKey{head(epoch), k},
		CreateUser{head(epoch), u},
		CreateKey{head(epoch), testKey("a", "k", model.ScopeAdminEvents)},
		UpdateUser{head(epoch), "a", "u", model.UserPatch{Scopes: model.Some([]model.Scope{model.ScopeAdminEvents})}},
	} {
		if err := do(t, s, c); model.CodeOf(err) != model.CodeInvalid {
			t.Errorf("%T before the level is raised: %v", c, err)
		}
	}
	mustDo(t, s, SetFeatureLevel{head(epoch), model.LevelTwo})
	mustDo(t, s, CreateKey{head(epoch), k})
	mustDo(t, s, CreateUser{head(epoch), u})
}

// The last command of a row gets the answer. Then the catalogue shows the wanted INSTAGRAM.
func TestChannel_levelFour(t *testing.T) {
	t.Parallel()
	const ig, builtIn = model.ChannelInstagram, "[DELIVERY INBOUND_MESSAGE]"
	type cs = []Command
	raise, drop := raiseTo(model.FeatureLevel), DeleteChannel{head(epoch), ig}
	put := patchChannel(model.ChannelSpec{Name: ig, Events: eventTypes("x")}.Change())
	patch := patchChannel(model.ChannelChange{Name: ig, Events: eventTypes("x")})
	hide := func(name string) Command {
		return ChangeChannel{Header: head(epoch), Change: model.ChannelChange{Name: name, Hidden: model.Some(true)}}
	}
	var hiding cs
	for _, c := range model.BuiltInAt(model.LevelThree).Channels() {
		if !c.Reserved {
			hiding = append(hiding, hide(c.Name))
		}
	}
	hideAll, update := steps(hiding...), subscribeTo("s", "RCS", "PROVIDER_UPDATE")
	on, off := HideBuiltIn{head(epoch), true}, HideBuiltIn{head(epoch), false}
	builtInChange := func(c model.ChannelChange) Command { return ChangeChannel{Header: head(epoch), Change: c} }
	show, describe := builtInChange(model.ChannelChange{Name: ig, Hidden: model.Some(false)}), builtInChange(model.ChannelChange{Name: ig, Description: model.Some("d")})
	later := func(more ...Command) cs { return append(cs{put, raise, on, drop}, more...) } // it becomes built in after the setting
	for name, tc := range map[string]struct {
		commands cs
		code     model.Code
		want     string
	}{
		"no setting before":         {cs{on}, model.CodeConflict, "[]"},
		"setting leaves present":    {cs{raise, on}, "", builtIn},
		"setting hides later":       {later(), "", "hidden " + builtIn},
		"later is described":        {later(describe), "", "hidden " + builtIn},
		"later is shown":            {later(show), "", builtIn},
		"shown is reset":            {later(show, drop), "", "hidden " + builtIn},
		"later is replaced":         {later(put), "", "own [x]"},
		"setting ends":              {later(off), "", "hidden " + builtIn},
		"reset without setting":     {later(off, drop), "", builtIn},
		"all hidden is the setting": {cs{hideAll, put, raise, builtInChange(model.ChannelChange{Name: "SMS", Hidden: model.Some(false)}), drop}, "", "hidden " + builtIn},
		"no channel before":         {cs{subscribeTo("s", ig)}, model.CodeInvalid, "[]"},
		"no event before":           {cs{hide("RCS"), update}, model.CodeInvalid, "[]"},
		"the channel after":         {cs{raise, subscribeTo("s", ig, "DELIVERY")}, "", builtIn},
		"the event after":           {cs{hide("RCS"), raise, update}, "", builtIn},
		"own stays own":             {cs{put, raise, subscribeTo("p", ig, "x*"), subscribeTo("s", ig, "DELIVERY")}, model.CodeInvalid, "own [x]"},
		"own gives way":             {cs{put, raise, drop}, "", builtIn},
		"replaced":                  {cs{raise, put, subscribeTo("s", ig, "x*"), drop}, model.CodeInUse, "own [x]"},
		"not replaced in use":       {cs{raise, subscribeTo("s", ig), put}, model.CodeInUse, builtIn},
		"extended in use":           {cs{raise, subscribeTo("s", ig), patch}, "", "[DELIVERY INBOUND_MESSAGE x]"},
		"some are hidden":           {cs{hide("SMS"), raise}, "", builtIn},
		"all are hidden":            {cs{hideAll, raise}, "", "hidden " + builtIn},
		"own is not hidden":         {cs{hideAll, put, raise}, "", "own [x]"},
		"nor is a later own":        {cs{hideAll, raise, patch}, "", "own [x]"},
		"hidden after own":          {cs{hideAll, put, raise, drop}, "", "hidden " + builtIn},
		"nothing after own before":  {cs{hideAll, put, drop}, "", "[]"},
		"an earlier lookalike":      {cs{putChannel("Instagram"), raise, hide(ig)}, "", "hidden " + builtIn},
		"a later lookalike":         {cs{raise, hide(ig), putChannel("Instagram"), put}, model.CodeInvalid, "hidden " + builtIn},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, last := prepareCatalogue(t, newStoreAt(t, model.LevelThree)), len(tc.commands)-1
			for _, c := range tc.commands[:last] {
				mustDo(t, s, c)
			}
			err := do(t, s, tc.commands[last])
			restored := newStore(t)
			if err := restore(restored, snapshotOf(t, s)); err != nil || !reflect.DeepEqual(restored.Catalogue().Channels(), s.Catalogue().Channels()) {
				t.Errorf("a restored store has another catalogue: %v", err)
			}
			if notices, _ := s.Catalogue().Channel(model.ChannelNotices); notices.Declared.Hidden {
				t.Error("the notices are hidden")
			}
			c, _ := s.Catalogue().Channel(ig)
			got := fmt.Sprint(c.Events)
			if c.Own {
				got = "own " + got
			}
			if c.Declared.Hidden {
				got = "hidden " + got
			}
			if model.CodeOf(err) != tc.code || got != tc.want {
				t.Errorf("got %v and %s, want %q and %s", err, got, tc.code, tc.want)
			}
		})
	}
}

// Release 0.5 does not know the event, so Apply must not either while it runs beside this build.
func TestCatalogue_namesOfLevelSix(t *testing.T) {
	t.Parallel()
	s := newStoreAt(t, model.LevelFive)
	has := func() bool {
		c, _ := s.Catalogue().Channel(model.ChannelNotices)
		return c.Has("deadletters.filling")
	}
	before := has()
	mustDo(t, s, SetFeatureLevel{Level: model.LevelSix})
	if before || !has() {
		t.Errorf("the event is built in at level five: %v, at six: %v", before, has())
	}
}
