package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

func (r *reference) runRest(c Command) model.Code {
	switch c := any(c).(type) { // any: the other half of the commands is in run
	case UpdateAccount:
		was, ok := r.accounts[c.ID]
		if !ok {
			return model.CodeNotFound
		}
		best := r.best[c.ID]
		if c.Patch.Routing.Set {
			best = c.Patch.Routing.Value == model.RoutingBest
		}
		if best && r.level < model.LevelFour {
			return model.CodeConflict
		}
		now := was
		c.Patch.Disabled.ApplyTo(&now)
		if now && !was && r.locksOut(func(_ string, k refKey) bool { return k.account == c.ID }) {
			return model.CodeInUse
		}
		r.accounts[c.ID], r.best[c.ID] = now, best
	case DeleteAccount:
		switch owns := func(k [2]string) bool { return k[0] == c.ID }; {
		case !r.has(c.ID):
			return model.CodeNotFound
		case c.ID == "default",
			count(r.subs, func(k [3]string, _ string) bool { return k[0] == c.ID }) > 0,
			count(r.profiles, func(k, _ [2]string) bool { return owns(k) }) > 0,
			count(r.security, of[model.CredentialsType](c.ID)) > 0, count(r.certs, of[bool](c.ID)) > 0,
			r.locksOut(func(_ string, k refKey) bool { return k.account == c.ID }):
			return model.CodeInUse
		}
		maps.DeleteFunc(r.keys, func(_ string, k refKey) bool { return k.account == c.ID })
		maps.DeleteFunc(r.users, func(_ string, u refUser) bool { return u.account == c.ID })
		delete(r.accounts, c.ID)
		delete(r.best, c.ID)
		delete(r.dataKeys, c.ID)
		delete(r.quotas, c.ID)
		delete(r.supplied, [2]string{c.ID, ""})
		delete(r.audit, c.ID) // INV fsm-audit-own-life
		if r.level >= model.LevelThree {
			r.erasures[0]++
			maps.DeleteFunc(r.links, func(id string, _ refLink) bool { return strings.TrimRight(id, "01") == c.ID }) // see portalCommand
		}
	case Bootstrap:
		exists := r.has("default")
		if !exists || r.admins(func(string, refKey) bool { return false }) == 0 {
			if _, ok := r.keys[c.Key.ID]; ok {
				return model.CodeExists
			}
			r.keys[c.Key.ID] = refKey{account: "default", admin: true, reach: c.Key.Reach()}
		}
		if !exists {
			r.accounts["default"], r.best["default"] = false, false
			r.dataKeys["default"] = string(c.Account.DataKey)
		}
	case CreateKey:
		k := c.Key
		if !r.has(k.Account) {
			return model.CodeNotFound
		}
		if _, ok := r.keys[k.ID]; ok {
			return model.CodeExists
		}
		if count(r.keys, func(_ string, o refKey) bool { return o.account == k.Account }) >= r.quota(k.Account, model.QuotaKeys) {
			return model.CodeQuota
		}
		if !r.grants(c.By.Name, nil, k.Reach()) {
			return model.CodeForbidden
		}
		r.keys[k.ID] = refKey{k.Account, slices.Contains(k.Scopes, model.ScopeAdminAccounts), k.Disabled, !k.ExpiresAt.IsZero(), k.Reach()}
	case UpdateKey:
		k, ok := r.keys[c.ID]
		if !ok || k.account != c.Account {
			return model.CodeNotFound
		}
		if c.Patch.Scopes.Set {
			k.admin = slices.Contains(c.Patch.Scopes.Value, model.ScopeAdminAccounts)
		}
		c.Patch.Disabled.ApplyTo(&k.disabled)
		if c.Patch.ExpiresMs.Set {
			k.expires = !c.Patch.ExpiresMs.Null
			k.reach.ExpiresAt = time.Time{}
			if k.expires {
				k.reach.ExpiresAt = time.UnixMilli(c.Patch.ExpiresMs.Value)
			}
		}
		c.Patch.Scopes.ApplyTo(&k.reach.Scopes)
		k.reach.Disabled = k.disabled
		old := r.keys[c.ID]
		if !r.grants(c.By.Name, &old.reach, k.reach) {
			return model.CodeForbidden
		}
		before := r.admins(func(string, refKey) bool { return false })
		r.keys[c.ID] = k
		if before > 0 && r.admins(func(string, refKey) bool { return false }) == 0 {
			r.keys[c.ID] = old
			return model.CodeInUse
		}
	case DeleteKey:
		if k, ok := r.keys[c.ID]; !ok || k.account != c.Account {
			return model.CodeNotFound
		}
		if r.locksOut(func(id string, _ refKey) bool { return id == c.ID }) {
			return model.CodeInUse
		}
		delete(r.keys, c.ID)
	case CreateUser:
		u := c.User
		if !r.has(u.Account) {
			return model.CodeNotFound
		}
		if _, ok := r.users[u.Username]; ok {
			return model.CodeExists
		}
		if count(r.users, func(_ string, o refUser) bool { return o.account == u.Account }) >= r.quota(u.Account, model.QuotaUsers) {
			return model.CodeQuota
		}
		if !r.grants(c.By.Name, nil, u.Reach()) {
			return model.CodeForbidden
		}
		r.users[u.Username] = refUser{u.Account, u.Disabled, u.Reach()}
	case SyncUser:
		u, found := r.users[c.Person.Username]
		switch {
		case r.level < model.LevelFive:
			return model.CodeConflict
		case !r.has("default"):
			return model.CodeNotFound
		case !found && count(r.users, func(_ string, o refUser) bool { return o.account == "default" }) >= r.quota("default", model.QuotaUsers):
			return model.CodeQuota
		}
		u.account, u.reach.Scopes = "default", c.Person.Scopes
		r.users[c.Person.Username] = u
	case UpdateUser:
		u := r.users[c.Username]
		if u.account != c.Account || !r.has(c.Account) {
			return model.CodeNotFound
		}
		before := u.reach
		u.disabled = c.Patch.Disabled.Value
		u.reach.Disabled = u.disabled
		if !r.grants(c.By.Name, &before, u.reach) {
			return model.CodeForbidden
		}
		r.users[c.Username] = u
	case DeleteUser:
		if r.users[c.Username].account != c.Account || !r.has(c.Account) {
			return model.CodeNotFound
		}
		delete(r.users, c.Username)
	case RevokeToken:
		if !r.has(c.Account) {
			return model.CodeNotFound
		}
		if _, ok := r.tokens[c.Token.ID]; ok {
			return ""
		}
		live := count(r.tokens, func(_ string, until time.Time) bool { return !until.Before(c.At) })
		if live >= r.lim.tokens {
			return model.CodeQuota
		}
		maps.DeleteFunc(r.tokens, func(_ string, until time.Time) bool { return until.Before(c.At) })
		r.tokens[c.Token.ID] = c.Token.Until
	case SetPartitions:
		if r.version != c.PrevVersion {
			return model.CodeConflict
		}
		if c.Table.Version <= r.version {
			return model.CodeInvalid
		}
		r.version = c.Table.Version
	case SetFeatureLevel:
		if c.Level <= r.level {
			return model.CodeConflict
		}
		r.level = c.Level
	case RotateMasterKey:
		switch was, ok := r.dataKeys["default"]; {
		case r.level < 2 || !ok || was != string(c.Was):
			return model.CodeConflict
		case len(c.DataKey) == 0 || len(c.TokenKeys) == 0:
			return model.CodeInternal
		case len(c.TokenKeys) > MaxTokenKeys:
			return model.CodeLimit
		}
		r.dataKeys["default"], r.signers = string(c.DataKey), len(c.TokenKeys)
	case RewrapDataKeys:
		if r.level < 2 {
			return model.CodeConflict
		}
		if len(c.Keys) > MaxRewrapped {
			return model.CodeLimit
		}
		before := maps.Clone(r.dataKeys)
		done := map[string]bool{}
		for _, k := range c.Keys {
			if was, ok := before[k.Account]; ok && !done[k.Account] && was == string(k.Was) && len(k.DataKey) > 0 {
				r.dataKeys[k.Account], done[k.Account] = string(k.DataKey), true
			}
		}
		if len(done) == 0 {
			return model.CodeConflict
		}
	case SetEventGroups:
		return r.setEventGroups(c)
	case SetQuotas:
		return r.setQuotas(c)
	case RenewToken: // none of the settings has a refresh token
		if _, ok := r.security[[2]string{c.Account, c.ID}]; !ok && r.level >= model.LevelTwo {
			return model.CodeNotFound
		}
		return model.CodeConflict
	case AuditReplay:
		switch {
		case r.level < 2:
			return model.CodeConflict
		case !r.has(c.Account):
			return model.CodeNotFound
		}
	case RotateSigning:
		return r.rotate(c, model.LevelTwo, nil)
	case SupplySigning:
		return r.rotate(c.RotateSigning, model.LevelThree, c.Secret.Sealed)
	case StartErasure, AdvanceErasures:
		return r.erasure(c)
	case HideBuiltIn:
		if r.level < model.LevelFour {
			return model.CodeConflict
		}
		r.hiding = c.Hide
	case SetDefaults:
		return r.setDefaults(c)
	case StopKeeping:
		if r.level < model.LevelSix {
			return model.CodeConflict
		}
		return r.ofSigning(c.Account, c.ID)
	case AuditSigning:
		return r.ofSigning(c.Account, c.ProfileID)
	case AuditSignings:
		if r.level < model.LevelSix {
			return model.CodeConflict
		}
		if code := r.ofSigning(c.Account, ""); code != "" {
			return code
		}
		r.audit[c.Account] = min(r.audit[c.Account]+len(c.ProfileIDs), r.lim.audit)
	case SetAuthority, CreateJoinToken, UseJoinToken, RevokeJoinToken:
		return r.ofJoining(c)
	case CreatePortalLink, UsePortalLink, RevokePortalLink:
		return r.ofPortal(c)
	default:
		panic(fmt.Sprintf("reference does not know %T", c))
	}
	return ""
}
