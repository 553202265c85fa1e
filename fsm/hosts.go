package fsm

import (
	"example.com/belfry/fsm/model"
)

// maxBoundLooks is how many profiles a change of the hosts of a setting looks at.
const maxBoundLooks = 10_000

// bound refuses a webhook on a host that the credentials of s must not go to.
// path is where the profile is in the request.
//
// INV fsm-hosts-bound: every profile whose setting is bound to hosts has its webhook on one
// of them.
func bound(s model.Security, url, path string) error {
	if url == "" || model.AllowsHost(s.Hosts, model.HostOf(url)) { // a pull profile needs no URL
		return nil
	}
	return model.Invalid(at(path, "webhook.notifyUrl"),
		"must use a host that the authentication setting %s allows: %s. Use one of these hosts, choose another setting, or add the host to this one", s.ID, model.HostsText(s.Hosts))
}

func (t *txn) bound(p model.Profile, path string) error {
	if p.SecurityID == "" {
		return nil
	}
	return t.finally(func() error {
		s, _ := securities.get(t.tx, key(p.Account, p.SecurityID))
		return bound(s, p.URL, path)
	})
}

// rebinds holds the rules of a change of hosts. Whoever may change settings could
// else take a binding off and have the credentials sent to a webhook of their own.
func (t *txn) rebinds(old, now model.Security, c UpdateSecurity) error {
	member := ""
	switch {
	case len(old.Hosts) == 0:
	case !model.HostsWithin(now.Hosts, old.Hosts):
		member = "hosts"
	case now.TokenURL != "" && placeOf(now.TokenURL) != placeOf(old.TokenURL):
		member = "credentials.tokenUrl"
	}
	if member != "" && !c.bringsSecrets(now) && !t.mayReveal() {
		return model.Invalid(member, "would send the stored credentials to a host that they are not bound to: "+
			"include all secrets of the setting in the same request, or use a key or user with the scope %s", model.ScopeSecurityReveal)
	}
	if model.HostsWithin(old.Hosts, now.Hosts) {
		return nil
	}
	return t.finally(func() error { return t.reached(now) })
}

// reached refuses hosts without one that a profile delivers to with the setting.
func (t *txn) reached(now model.Security) error {
	pre, looks := prefix(refSecurity, now.Account, now.ID), 0
	for k := range scan(t.tx, bRef, pre) {
		if looks++; looks > t.limits.boundLooks {
			return model.Invalid("hosts", "can be restricted only while at most %d profiles use this authentication setting: move some of them to another one first", t.limits.boundLooks)
		}
		p, ok := profiles.get(t.tx, key(now.Account, string(k[len(pre):])))
		if host := model.HostOf(p.URL); ok && p.URL != "" && !model.AllowsHost(now.Hosts, host) {
			return model.Invalid("hosts", "must allow %s, to which the endpoint %s delivers with these credentials: add the host, or change its URL first", host, p.ID)
		}
	}
	return nil
}

// bringsSecrets reports whether the change has every secret that the setting will
// hold. A previous key that the writer made of the stored one does not count; it
// gives the index then.
func (c UpdateSecurity) bringsSecrets(now model.Security) bool {
	for f := range now.Secrets {
		if x, ok := c.Patch.Sealed[f]; !ok || x.Null {
			return false
		}
	}
	return c.IfUpdatedIndex == 0
}

// mayReveal reports whether the actor may see the secrets of settings anyway.
func (t *txn) mayReveal() bool {
	by, known := t.actorReach()
	return !known || model.ScopeSecurityReveal.Allows(by.Scopes)
}
