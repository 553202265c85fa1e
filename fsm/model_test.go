package fsm

import (
	"fmt"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// reference is the state machine once more, written from the rules and not
// from the code: plain maps, no indexes, no counters.
type reference struct {
	accounts map[string]bool         // id -> disabled
	dataKeys map[string]string       // by account
	subs     map[[3]string]string    // account, channel, id -> profile
	profiles map[[2]string][2]string // account, id -> security, certificate
	security map[[2]string]model.CredentialsType
	certs    map[[2]string]bool
	keys     map[string]refKey
	users    map[string]refUser // by name
	tokens   map[string]time.Time
	version  uint64
	level    uint64
	added    int // event groups
	signers  int // keys of tokens
	audit    map[string]int
	quotas   map[string]model.Quotas // that are set, by account; "": of the cluster
	joins    map[string]refJoin      // join tokens; "": the cluster has an authority
	links    map[string]refLink
	days     int                  // after which failing profiles are disabled
	agent    string               // the default user agent
	agents   map[[2]string]string // the one that each profile has recorded
	supplied map[[2]string]string // signing secrets, by account and profile; "": the account's
	erasures [2]int               // unfinished ones, by stage
	routes   map[[3]string]string // the group, keywords and allAccounts of each subscription
	best     map[string]bool      // whether an account has the routing BEST; "": new ones
	hiding   bool                 // the built-in channels
	lim      limits
}

type refKey struct {
	account                  string
	admin, disabled, expires bool
	reach                    model.Reach
}

type refUser struct {
	account  string
	disabled bool
	reach    model.Reach
}

func newReference(l limits) *reference {
	return &reference{
		map[string]bool{},
		map[string]string{},
		map[[3]string]string{},
		map[[2]string][2]string{},
		map[[2]string]model.CredentialsType{},
		map[[2]string]bool{},
		map[string]refKey{},
		map[string]refUser{},
		map[string]time.Time{},
		0, 0, 0, 0,
		map[string]int{},
		map[string]model.Quotas{},
		map[string]refJoin{},
		map[string]refLink{},
		0,
		"",
		map[[2]string]string{},
		map[[2]string]string{},
		[2]int{},
		map[[3]string]string{},
		map[string]bool{"": false},
		false,
		l,
	}
}

// quota is what an account may have of something, or the cluster.
func (r *reference) quota(account string, q model.Quota) int {
	if r.level < model.LevelTwo {
		return r.lim.released[q]
	}
	n := r.lim.quotas[q]
	for _, of := range []string{"", account} {
		if own, ok := r.quotas[of][q]; ok {
			n = own
		}
	}
	return n
}

func count[K comparable, V any](m map[K]V, is func(K, V) bool) (n int) {
	for k, v := range m {
		if is(k, v) {
			n++
		}
	}
	return n
}

func of[V any](account string) func([2]string, V) bool {
	return func(k [2]string, _ V) bool { return k[0] == account }
}

func (r *reference) admins(but func(string, refKey) bool) int {
	return count(r.keys, func(id string, k refKey) bool {
		return k.admin && !k.disabled && !k.expires && !r.accounts[k.account] && !but(id, k)
	})
}

func (r *reference) locksOut(but func(string, refKey) bool) bool {
	return r.admins(func(string, refKey) bool { return false }) > 0 && r.admins(but) == 0
}

// newProfileCode answers for a profile that is to be created, and carries it
// out when the code is empty.
func (r *reference) newProfile(np NewProfile, write bool) model.Code {
	p := np.Profile
	id := [2]string{p.Account, p.ID}
	if p.WindowSize != 0 && p.WindowSize < model.MinWindowSize {
		return model.CodeInvalid
	}
	if _, ok := r.profiles[id]; ok {
		return model.CodeExists
	}
	if count(r.profiles, of[[2]string](p.Account)) >= r.quota(p.Account, model.QuotaProfiles) {
		return model.CodeQuota
	}
	sec := p.SecurityID
	if np.Security != nil {
		sec = np.Security.ID
		if c := r.newSecurity(*np.Security, false); c != "" {
			return c
		}
	} else if _, ok := r.security[[2]string{p.Account, sec}]; sec != "" && !ok {
		return model.CodeInvalid
	}
	if p.CertificateID != "" && !r.certs[[2]string{p.Account, p.CertificateID}] {
		return model.CodeInvalid
	}
	if write {
		if np.Security != nil {
			r.newSecurity(*np.Security, true)
		}
		r.profiles[id], r.agents[id] = [2]string{sec, p.CertificateID}, r.agent
	}
	return ""
}

func (r *reference) newSecurity(s model.Security, write bool) model.Code {
	id := [2]string{s.Account, s.ID}
	if _, ok := r.security[id]; ok {
		return model.CodeExists
	}
	if count(r.security, of[model.CredentialsType](s.Account)) >= r.quota(s.Account, model.QuotaSecurity) {
		return model.CodeQuota
	}
	if write {
		r.security[id] = s.Type
	}
	return ""
}

func (r *reference) has(account string) bool { _, ok := r.accounts[account]; return ok }

func (r *reference) apply(c Command) model.Code {
	code := model.CodeUnauthorized
	if r.acts(c.header().By.Name) {
		code = r.run(c)
	}
	if account, action, _ := c.record(); code == "" && action != "" {
		r.audit[account] = min(r.audit[account]+1, r.lim.audit)
	}
	return code
}

// acts reports whether changes may be made in that name. INV fsm-actor-valid.
func (r *reference) acts(actor string) bool {
	if id, ok := strings.CutPrefix(actor, "key:"); ok {
		k, found := r.keys[id]
		return found && !k.disabled && !r.accounts[k.account]
	}
	if name, ok := strings.CutPrefix(actor, "user:"); ok {
		u, found := r.users[name]
		return found && !u.disabled && !r.accounts[u.account]
	}
	return true
}

// grants reports whether the actor may give others that reach.
func (r *reference) grants(actor string, before *model.Reach, after model.Reach) bool {
	var by model.Reach
	if id, ok := strings.CutPrefix(actor, "key:"); ok {
		by = r.keys[id].reach
	} else if name, ok := strings.CutPrefix(actor, "user:"); ok {
		by = r.users[name].reach
	} else {
		return true
	}
	return r.level < model.LevelTwo || before != nil && !after.Widens(*before) || by.Denies(after) == ""
}

func (r *reference) allAccounts(id [3]string) bool { return strings.HasSuffix(r.routes[id], "true") }

// holdsAdminEvents reports whether the actor may touch a subscription with allAccounts. The generator
// gives the scope to keys with admin:accounts alone. INV fsm-all-accounts-guarded.
func (r *reference) holdsAdminEvents(by model.Actor) bool {
	id, _ := strings.CutPrefix(by.Name, "key:")
	return by.Name == model.SystemActor || by.AdminEvents && r.keys[id].admin
}

// guards reports whether a profile that is affected has a subscription that the actor may not touch.
func (r *reference) guards(by model.Actor, account string, affected func(profile string) bool) bool {
	return !r.holdsAdminEvents(by) && count(r.subs, func(k [3]string, p string) bool { return k[0] == account && affected(p) && r.allAccounts(k) }) > 0
}

func (r *reference) run(c Command) model.Code {
	switch c := c.(type) {
	case CreateSubscription:
		s := c.Subscription
		id := [3]string{s.Account, s.Channel, s.ID}
		if !r.has(s.Account) {
			return model.CodeNotFound
		}
		if (s.GroupID != "" || s.AllAccounts) && r.level < model.LevelFour {
			return model.CodeConflict
		}
		if s.AllAccounts && !r.holdsAdminEvents(c.By) {
			return model.CodeForbidden
		}
		if _, ok := r.subs[id]; ok {
			return model.CodeExists
		}
		if count(r.subs, func(k [3]string, _ string) bool { return k[0] == s.Account }) >= r.quota(s.Account, model.QuotaSubscriptions) {
			return model.CodeQuota
		}
		prof := s.ProfileID
		if c.Profile != nil {
			prof = c.Profile.Profile.ID
			if code := r.newProfile(*c.Profile, true); code != "" {
				return code
			}
		} else if _, ok := r.profiles[[2]string{s.Account, prof}]; !ok {
			return model.CodeInvalid
		}
		r.subs[id], r.routes[id] = prof, fmt.Sprint(s.GroupID, s.Keywords, s.AllAccounts)
	case ReplaceSubscription:
		s := c.Subscription
		id := [3]string{s.Account, s.Channel, s.ID}
		if _, ok := r.subs[id]; !ok {
			return model.CodeNotFound
		}
		if (len(s.Keywords) > 0 || s.AllAccounts) && r.level < model.LevelFour {
			return model.CodeConflict
		}
		if (s.AllAccounts || r.allAccounts(id)) && !r.holdsAdminEvents(c.By) {
			return model.CodeForbidden
		}
		if _, ok := r.profiles[[2]string{s.Account, s.ProfileID}]; !ok {
			return model.CodeInvalid
		}
		r.subs[id], r.routes[id] = s.ProfileID, fmt.Sprint(s.GroupID, s.Keywords, s.AllAccounts)
	case DeleteSubscription:
		id := [3]string{c.Account, c.Channel, c.ID}
		if _, ok := r.subs[id]; !ok {
			return model.CodeNotFound
		}
		if r.allAccounts(id) && !r.holdsAdminEvents(c.By) {
			return model.CodeForbidden
		}
		delete(r.subs, id)
		delete(r.routes, id)
	case CreateProfile:
		if !r.has(c.Profile.Account) {
			return model.CodeNotFound
		}
		return r.newProfile(c.NewProfile, true)
	case UpdateProfile:
		id := [2]string{c.Account, c.ID}
		p, ok := r.profiles[id]
		if !ok {
			return model.CodeNotFound
		}
		if r.guards(c.By, c.Account, func(p string) bool { return p == c.ID }) {
			return model.CodeForbidden
		}
		if c.Patch.WindowSize.Value != 0 && c.Patch.WindowSize.Value < model.MinWindowSize {
			return model.CodeInvalid
		}
		for i, o := range []model.Opt[string]{c.Patch.SecurityID, c.Patch.CertificateID} {
			o.ApplyTo(&p[i])
		}
		if _, ok := r.security[[2]string{c.Account, p[0]}]; p[0] != "" && !ok {
			return model.CodeInvalid
		}
		if p[1] != "" && !r.certs[[2]string{c.Account, p[1]}] {
			return model.CodeInvalid
		}
		r.profiles[id] = p
	case DeleteProfile:
		id := [2]string{c.Account, c.ID}
		if _, ok := r.profiles[id]; !ok {
			return model.CodeNotFound
		}
		if count(r.subs, func(k [3]string, p string) bool { return k[0] == c.Account && p == c.ID }) > 0 {
			return model.CodeInUse
		}
		delete(r.profiles, id)
		delete(r.agents, id)
		delete(r.supplied, id)
	case CreateSecurity:
		if !r.has(c.Security.Account) {
			return model.CodeNotFound
		}
		return r.newSecurity(c.Security, true)
	case UpdateSecurity:
		id := [2]string{c.Account, c.ID}
		t, ok := r.security[id]
		if !ok {
			return model.CodeNotFound
		}
		if r.guards(c.By, c.Account, func(p string) bool { return r.profiles[[2]string{c.Account, p}][0] == c.ID }) {
			return model.CodeForbidden
		}
		to := t
		c.Patch.Type.ApplyTo(&to)
		// The generator gives HMAC its key or not; all else is complete.
		if to == model.CredentialsHMAC && t != to && len(c.Patch.Sealed[model.FieldSecretKey].Value) == 0 {
			return model.CodeInvalid
		}
		if to == model.CredentialsBasic && (t != to || c.Patch.Sealed[model.FieldPassword].Null) && len(c.Patch.Sealed[model.FieldPassword].Value) == 0 {
			return model.CodeInvalid
		}
		r.security[id] = to
	case DeleteSecurity:
		return deleteReferred(r, r.security, c.Account, c.ID, 0)
	case CreateCertificate:
		id := [2]string{c.Certificate.Account, c.Certificate.ID}
		switch {
		case !r.has(id[0]):
			return model.CodeNotFound
		case r.certs[id]:
			return model.CodeExists
		case count(r.certs, of[bool](id[0])) >= r.quota(id[0], model.QuotaCertificates):
			return model.CodeQuota
		}
		r.certs[id] = true
	case DeleteCertificate:
		return deleteReferred(r, r.certs, c.Account, c.ID, 1)
	case AuditReveal:
		if _, ok := r.security[[2]string{c.Account, c.ID}]; !ok {
			return model.CodeNotFound
		}
	case CreateAccount:
		if c.Account.Routing == model.RoutingBest && r.level < model.LevelFour {
			return model.CodeConflict
		}
		if r.has(c.Account.ID) {
			return model.CodeExists
		}
		if len(r.accounts) >= r.quota("", model.QuotaAccounts) {
			return model.CodeQuota
		}
		r.accounts[c.Account.ID] = false
		r.best[c.Account.ID] = c.Account.Routing == model.RoutingBest || c.Account.Routing == "" && r.best[""]
		r.dataKeys[c.Account.ID] = string(c.Account.DataKey)
	default:
		return r.runRest(c)
	}
	return ""
}

func deleteReferred[V any](r *reference, m map[[2]string]V, account, id string, member int) model.Code {
	if _, ok := m[[2]string{account, id}]; !ok {
		return model.CodeNotFound
	}
	if count(r.profiles, func(k, p [2]string) bool { return k[0] == account && p[member] == id }) > 0 {
		return model.CodeInUse
	}
	delete(m, [2]string{account, id})
	return ""
}
