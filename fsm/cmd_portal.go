package fsm

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

const (
	// MaxPortalLinks is how many portal links of an account can be unexpired at a time.
	MaxPortalLinks = 10_000
	// maxForgottenLinks is how many expired links make room for a new one.
	maxForgottenLinks = 100
)

// The commands of portal links. They need feature level two.
type (
	// CreatePortalLink stores a link in the name of the command's actor.
	CreatePortalLink struct {
		Header
		Link model.PortalLink `json:"link"`
	}
	// UsePortalLink uses a link up. The proposer has checked its secret.
	UsePortalLink struct {
		Header
		Account string `json:"account"`
		ID      string `json:"id"`
	}
	// RevokePortalLink ends a link and its session.
	RevokePortalLink struct {
		Header
		Account string `json:"account"`
		ID      string `json:"id"`
	}
)

func (CreatePortalLink) tag() tag { return tagCreatePortalLink }
func (UsePortalLink) tag() tag    { return tagUsePortalLink }
func (RevokePortalLink) tag() tag { return tagRevokePortalLink }

func (c CreatePortalLink) record() (account, action, object string) {
	return c.Link.Account, "portal.create", c.Link.ID
}

func (c UsePortalLink) record() (account, action, object string) {
	return c.Account, "portal.open", c.ID
}

func (c RevokePortalLink) record() (account, action, object string) {
	return c.Account, "portal.revoke", c.ID
}

var errNoPortalLink = model.Errorf(model.CodeNotFound, "portal link not found")

func (c CreatePortalLink) apply(t *txn) (any, error) {
	l := c.Link
	if slices.ContainsFunc(l.Scopes, func(s model.Scope) bool { return s.Level() > t.level() }) {
		return nil, model.Invalid("scopes", "must be scopes that all nodes support")
	}
	if err := cmp.Or(linkWithin(t.level(), l), t.grantsLink(l)); err != nil {
		return nil, err
	}
	switch a, found := accounts.get(t.tx, key(l.Account)); {
	case !found:
		return nil, notFound("account", l.Account)
	case a.Disabled:
		return nil, model.Errorf(model.CodeConflict, "the account %s is disabled: enable it first", l.Account)
	case l.ProfileID != "" && !profiles.has(t.tx, key(l.Account, l.ProfileID)):
		return nil, model.Invalid("profileId", "is not a profile of this account: correct it, or leave it out")
	case t.tx.Bucket(bCluster).Get(portalLinkKey(l.ID)) != nil:
		return nil, model.Errorf(model.CodeExists, "portal link %s already exists", l.ID)
	case t.unexpiredLinks(l.Account) >= t.limits.portalLinks:
		return nil, model.Errorf(model.CodeQuota, "the account has reached the limit of %d active portal links: revoke some, and use a shorter expiry for new ones", t.limits.portalLinks)
	}
	t.forgetExpiredLinks()
	l.CreatedBy, l.CreatedIndex, l.Used = t.head.By.Name, t.index, false
	t.put(bCluster, portalLinkKey(l.ID), encodeRow(l))
	for _, k := range expiryKeys(l) {
		t.put(bCluster, k, []byte(l.ID))
	}
	object := "portal link " + l.ID
	t.notes = append(t.notes,
		model.AuditChange{Object: object, Member: "expiresAt", After: memberText("expiresAt", encodeRow(l.ExpiresAt))},
		model.AuditChange{Object: object, Member: "scopes", After: memberText("scopes", encodeRow(l.Scopes))})
	return nil, nil
}

// INV fsm-portal-link-once: of all uses of a link, only the first in the log succeeds.
func (c UsePortalLink) apply(t *txn) (any, error) {
	l, found := portalLink(t.tx, c.ID)
	if !found || l.Account != c.Account || l.Used || !t.at().Before(l.ExpiresAt) {
		return nil, errNoPortalLink
	}
	l.Used = true
	t.put(bCluster, portalLinkKey(l.ID), encodeRow(l))
	return nil, nil
}

func (c RevokePortalLink) apply(t *txn) (any, error) {
	l, found := portalLink(t.tx, c.ID)
	if !found || l.Account != c.Account {
		return nil, errNoPortalLink
	}
	t.removeLink(l)
	return nil, nil
}

func portalLinkKey(id string) []byte { return key(string(kPortalLink), id) }

func portalLink(tx *bbolt.Tx, id string) (model.PortalLink, bool) {
	return rowAt[model.PortalLink](tx, bCluster, portalLinkKey(id))
}

// allAccounts stands for the account in the order of all links.
const allAccounts = ""

// expiryKey is where the links of an account that expire at a time begin.
func expiryKey(account string, at time.Time) []byte {
	return append(prefix(string(kPortalExpiry), account), be64(uint64(max(at.UnixMilli(), 0)))...)
}

// expiryKeys order a link among those of its account, to count them, and among all, to forget them.
func expiryKeys(l model.PortalLink) [][]byte {
	return [][]byte{append(expiryKey(l.Account, l.ExpiresAt), l.ID...), append(expiryKey(allAccounts, l.ExpiresAt), l.ID...)}
}

func (t *txn) unexpiredLinks(account string) (n int) {
	c, pre := t.tx.Bucket(bCluster).Cursor(), prefix(string(kPortalExpiry), account)
	for k, _ := c.Seek(expiryKey(account, t.at().Add(time.Millisecond))); bytes.HasPrefix(k, pre); k, _ = c.Next() {
		n++
	}
	return n
}

func (t *txn) forgetExpiredLinks() {
	var expired []model.PortalLink
	for _, id := range scan(t.tx, bCluster, prefix(string(kPortalExpiry), allAccounts)) {
		l, _ := portalLink(t.tx, string(id))
		if t.at().Before(l.ExpiresAt) || len(expired) == maxForgottenLinks {
			break
		}
		expired = append(expired, l)
	}
	for _, l := range expired {
		t.removeLink(l)
	}
}

func (t *txn) removeLink(l model.PortalLink) {
	for _, k := range append(expiryKeys(l), portalLinkKey(l.ID)) {
		t.del(bCluster, k)
	}
}

// linkHolds reports whether a link counts at a time. It ends as a token of its creator
// would, and with the tokens of its account.
//
// INV fsm-portal-link-follows-creator: a link opens nothing that its creator could not grant now, and from
// feature level three on nothing once that has been so.
func linkHolds(tx *bbolt.Tx, l model.PortalLink, now time.Time) bool {
	untouched := func(account string) bool {
		a, found := accounts.get(tx, key(account))
		return found && !a.Disabled && max(a.CreatedIndex, a.TokensEnded) < l.CreatedIndex
	}
	if !now.Before(l.ExpiresAt) || !untouched(l.Account) {
		return false
	}
	switch kind, id, _ := strings.Cut(l.CreatedBy, ":"); kind + ":" {
	case actorKey:
		k, found := keys.get(tx, key(id))
		usable := found && !k.Disabled && (k.ExpiresAt.IsZero() || now.Before(k.ExpiresAt)) && max(k.CreatedIndex, k.TokensEnded) < l.CreatedIndex
		return usable && k.Backs(l) && untouched(k.Account)
	case actorUser:
		u, found := users.get(tx, key(id))
		return found && u.UpdatedIndex < l.CreatedIndex && untouched(u.Account)
	default:
		return false
	}
}

// PortalLink returns a link, used or not. CodeNotFound: there is none; CodeUnauthorized: it
// has ended by now.
func (s *Store) PortalLink(id string, now time.Time) (l model.PortalLink, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		stored, found := portalLink(tx, id)
		switch {
		case !found:
			return errNoPortalLink
		case !linkHolds(tx, stored, now):
			return model.Errorf(model.CodeUnauthorized, "the portal link has expired or was revoked")
		}
		l = stored
		return nil
	})
	return l, err
}

// CreatePortalLink stores a link. CodeConflict: the account is disabled.
func (w *Writer) CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error {
	l.ExpiresAt = l.ExpiresAt.UTC().Truncate(time.Millisecond)
	return w.propose(ctx, CreatePortalLink{Header: w.head(by), Link: l}, nil)
}

// UsePortalLink uses a link up. CodeNotFound: it was used already, or is gone.
func (w *Writer) UsePortalLink(ctx context.Context, by model.Actor, account, id string) error {
	return w.propose(ctx, UsePortalLink{Header: w.head(by), Account: account, ID: id}, nil)
}

// RevokePortalLink ends a link and its session. CodeNotFound: the account has no such link.
func (w *Writer) RevokePortalLink(ctx context.Context, by model.Actor, account, id string) error {
	return w.propose(ctx, RevokePortalLink{Header: w.head(by), Account: account, ID: id}, nil)
}
