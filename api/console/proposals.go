package console

import (
	"cmp"
	"net/netip"
	"net/url"
	"sort"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// proposalScreens tell js/proposals.js which ids a form would get if it were saved now.
func proposalScreens() []screen {
	of := func(path string, scope model.Scope, propose func(*visit, *form)) screen {
		return screen{path: path + "/ids", scope: scope, anytime: true, maxBody: maxEventsForm, post: func(v *visit) (*answer, error) {
			f, ids := v.form(), map[string]string{}
			propose(v, f)
			for _, name := range f.proposed {
				ids[name] = f.Value(name)
			}
			return v.forScript(ids), nil
		}}
	}
	const manage = model.ScopeSubscriptionsManage
	return []screen{
		of("/new-subscription", manage, (*visit).proposeSubscription),
		of("/new-profile", manage, func(v *visit, f *form) { v.proposeProfile(f, "") }),
		of("/new-authentication", manage, func(v *visit, f *form) { v.proposeSecurity(f, "", "auth") }),
		of("/new-account", model.ScopeAdminAccounts, (*visit).proposeAccount),
	}
}

const (
	// slugMost is the length of a proposed id without its number.
	slugMost = 40
	// numberMost ends the search for a free id; the API then says that it is taken.
	numberMost = 1 << 20
)

// proposeSubscription names a subscription after its name, or else after what it takes.
func (v *visit) proposeSubscription(f *form) {
	channel, what := f.Text("channel"), "events"
	if events := f.Values("events"); len(events) == 1 {
		what = events[0]
	}
	if channel != "" {
		propose(f, "subscriptionId", cmp.Or(slug(f.Text("name")), slug(channel+" "+what)), func(id string, r client.Read) (any, error) {
			return v.api.Subscription(v.ctx(), channel, id, r)
		})
	}
	if f.Text("profileMode") == modeNew {
		v.proposeProfile(f, "profile.")
	}
}

// proposeProfile names a profile after the host of its webhook. The path may hold a token.
func (v *visit) proposeProfile(f *form, prefix string) {
	var host string
	if u, err := url.Parse(f.Text(prefix + "webhook.notifyUrl")); err == nil {
		host = u.Hostname()
	}
	if _, err := netip.ParseAddr(host); err == nil {
		host = "webhook"
	}
	propose(f, prefix+"profileId", cmp.Or(slug(host), "profile"), func(id string, r client.Read) (any, error) { return v.api.Profile(v.ctx(), id, r) })
	if f.Text(prefix+"securityMode") == modeNew {
		v.proposeSecurity(f, prefix+"security.", f.Text(prefix+"profileId"))
	}
}

// proposeSecurity names an authentication setting after its user and its type.
func (v *visit) proposeSecurity(f *form, prefix, user string) {
	propose(f, prefix+"authId", slug(user+" "+f.Text(prefix+"type")), func(id string, r client.Read) (any, error) { return v.api.Security(v.ctx(), id, r) })
}

func (v *visit) proposeAccount(f *form) {
	if name := f.Text("name"); name != "" {
		propose(f, "accountId", cmp.Or(slug(name), "account"), func(id string, r client.Read) (any, error) { return v.api.Account(v.ctx(), id, r) })
	}
}

// propose fills an empty field with base, or with base-2, base-3 and so on if read
// finds an object of that id.
func propose(f *form, name, base string, read func(id string, r client.Read) (any, error)) {
	if f.Text(name) != "" {
		return
	}
	id := func(n int) string {
		if n == 1 {
			return base
		}
		return base + "-" + strconv.Itoa(n)
	}
	free := func(n int) bool {
		_, err := read(id(n), client.Read{Stale: true})
		return err != nil // saving reports what is wrong
	}
	// Doubling and then halving takes 20 reads among a thousand namesakes.
	from, to := 1, 1
	for to < numberMost && !free(to) {
		from, to = to+1, 2*to
	}
	f.set(name, id(from+sort.Search(to-from, func(i int) bool { return free(from + i) })))
	f.proposed = append(f.proposed, name)
}

// spelled are Latin letters that are more than a plain letter with an accent.
var spelled = strings.NewReplacer("ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d", "ı", "i")

// slug makes an id of a text. It is empty if the text has no Latin letter.
func slug(text string) string {
	plain := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, spelled.Replace(strings.ToLower(norm.NFKD.String(text))))
	s := notID.ReplaceAllString(plain, "-")
	if !strings.ContainsFunc(s, unicode.IsLetter) {
		return ""
	}
	return strings.Trim(s[:min(len(s), slugMost)], "-")
}
