package upkeep

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// editedAccount is an account with one profile.
type editedAccount struct {
	deleted bool
	created uint64 // config index of the profile; 0: it is deleted
}

func (a *editedAccount) ReadAccount(id string) (model.Account, error) {
	if a.deleted {
		return model.Account{}, model.Errorf(model.CodeNotFound, "no such account")
	}
	return model.Account{ID: id}, nil
}

func (a *editedAccount) Profile(_, id string) (model.Profile, error) {
	switch a.created {
	case 0:
		return model.Profile{}, model.Errorf(model.CodeNotFound, "no such profile")
	case 1:
		return model.Profile{Meta: model.Meta{CreatedIndex: 1}, ID: id, URL: "https://first.example"}, nil
	}
	return model.Profile{Meta: model.Meta{CreatedIndex: a.created}, ID: id, URL: "https://successor.example"}, nil
}

// Notices wait for a second or longer, and customers delete things meanwhile.
func TestPlatform_deletedWhileNoticesWait(t *testing.T) {
	t.Parallel()
	pair := []string{event.NoticeFailing, event.NoticeRecovered}
	for steps, want := range map[string][]string{
		"fail publish recover delete":        pair,
		"fail publish recover replace":       pair,
		"fail recover delete":                pair,
		"fail recover fail delete":           pair,
		"fail publish delete":                pair[:1],
		"fail publish recover deleteAccount": pair[:1],
		"fail delete":                        nil,
		"fail replace":                       nil,
	} {
		t.Run(steps, func(t *testing.T) {
			t.Parallel()
			taken := noticesAfter(t, strings.Fields(steps+" publish"))
			for _, account := range []string{"acme", "one", "two"} {
				var got []string
				for _, e := range taken[account] {
					got = append(got, e.Name)
					if strings.Contains(string(e.Payload), "successor") {
						t.Errorf("%s is told the host of a later profile: %s", account, e.Payload)
					}
				}
				if !slices.Equal(got, want) {
					t.Errorf("%s is told %v, want %v", account, got, want)
				}
			}
		})
	}
}

// noticesAfter takes steps with a profile of acme, a minute apart, and returns the notices by account.
func noticesAfter(t *testing.T, steps []string) map[string][]*event.Event {
	t.Helper()
	groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	acme, x, now := &editedAccount{created: 1}, index.New(), time.Now()
	x.Restored(twoPlatforms{})
	p := NewPlatform(PlatformOptions{
		Outboxes: groups.Set, Index: x, Accounts: acme, Account: twoPlatforms{}.ReadAccount, Subscriptions: listening, DeadLimit: deadLimit,
		Expiry: &Expiry{Config: certified{}}, Now: func() time.Time { return now }, Logger: hclog.NewNullLogger(),
	})
	to := &choosyPublisher{taken: map[string][]*event.Event{}}
	p.Connect(to, noHistory)
	o := newOwners()
	for _, step := range steps {
		now = now.Add(time.Minute)
		switch step {
		case "fail", "recover":
			var c outbox.OutageChange
			c.Signs = slices.Grow(c.Signs, 1)[:1]
			s := &c.Signs[0]
			s.Account, s.ProfileID, s.Created, s.At = "acme", "p", acme.created, now
			if step == "fail" {
				s.Kind = 4 // outage.Final
			}
			groups.Must(0, &outbox.Settle{At: now, Outages: c})
		case "publish":
			p.look(t, o)
		case "delete":
			acme.created = 0
		case "replace":
			acme.created++
		case "deleteAccount":
			acme.deleted = true
		default:
			t.Fatalf("unknown step %q", step)
		}
	}
	return to.taken
}
