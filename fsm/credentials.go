package fsm

import (
	"bytes"
	"strings"

	"example.com/belfry/fsm/model"
)

const (
	// memberSentTo is the member of a security setting in the audit log that names
	// a place where its credentials go from now on.
	memberSentTo = "credentialsSentTo"
	// maxSentLooks is how many profiles of a setting are asked whether its
	// credentials go to a place already. Beyond that the log says it once more.
	maxSentLooks = 1_000
)

// placeOf is the scheme and host of a URL, in lower case. It reads the text itself:
// all builds must come to the same answer, whatever their library says.
func placeOf(url string) string {
	scheme, rest, ok := strings.Cut(url, "://")
	if !ok {
		return ""
	}
	if i := strings.IndexAny(rest, "/?#\\"); i >= 0 {
		rest = rest[:i]
	}
	return strings.ToLower(scheme + "://" + rest[strings.LastIndexByte(rest, '@')+1:])
}

// keepsSecretHeader reports whether p has a secret header of old, from feature level six on.
func (t *txn) keepsSecretHeader(old, p model.Profile) bool {
	for name, sealed := range p.SealedHeaders {
		if bytes.Equal(sealed, old.SealedHeaders[name]) {
			return t.level() >= model.LevelSix
		}
	}
	return false
}

// sends notes that a profile, as it will be, has the stored credentials of its
// setting sent to a place where they have not gone so far. Whoever may change
// profiles can learn credentials that way without the scope to see them, and the
// log of the account says so.
func (t *txn) sends(p model.Profile) {
	to := placeOf(p.URL)
	// Requests signed with a supplied secret are as good at any other receiver that has it.
	if old, ok := profiles.get(t.tx, key(p.Account, p.ID)); ok && to != "" && to != placeOf(old.URL) && (!p.SigningSecret.IsZero() || t.keepsSecretHeader(old, p)) {
		t.notes = append(t.notes, model.AuditChange{Object: "profile " + p.ID, Member: memberSentTo, Before: cutValue(placeOf(old.URL)), After: cutValue(to)})
	}
	if p.SecurityID == "" || to == "" || t.level() < model.LevelTwo {
		return
	}
	goes := func(id string) bool {
		o, ok := profiles.get(t.tx, key(p.Account, id))
		return ok && o.SecurityID == p.SecurityID && placeOf(o.URL) == to
	}
	if goes(p.ID) {
		return
	}
	pre, looks := prefix(refSecurity, p.Account, p.SecurityID), 0
	for k := range scan(t.tx, bRef, pre) {
		if looks++; looks > maxSentLooks {
			break
		}
		if goes(string(k[len(pre):])) {
			return
		}
	}
	t.noteSent(p.SecurityID, "", to)
}

// asks is sends for the authorization server of an OAUTH setting, which gets its
// client secret.
func (t *txn) asks(old, now model.Security) {
	before, to := placeOf(old.TokenURL), placeOf(now.TokenURL)
	if before != "" && to != "" && before != to && t.level() >= model.LevelTwo {
		t.noteSent(now.ID, before, to)
	}
}

func (t *txn) noteSent(id, before, to string) {
	t.notes = append(t.notes, model.AuditChange{Object: "security " + id, Member: memberSentTo, Before: cutValue(before), After: cutValue(to)})
}
