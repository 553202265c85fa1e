package fsm

import (
	"bytes"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

const (
	// MaxJoinTokens is how many join tokens there are at a time, with those that were
	// used or have expired within joinTokenKept.
	MaxJoinTokens = 100
	// joinTokenKept is for how long an expired token is known, so that a node which
	// comes with it is told why it is refused.
	joinTokenKept = 24 * time.Hour
)

// The commands by which a cluster issues certificates and lets nodes in. They need
// feature level two.
type (
	// SetAuthority stores the authority of the cluster, which has none yet.
	SetAuthority struct {
		Header
		Authority model.Authority `json:"authority"`
	}
	// CreateJoinToken creates a token; its times are those of the command.
	CreateJoinToken struct {
		Header
		ID   string `json:"id"`
		Hash []byte `json:"hash"`
	}
	// UseJoinToken lets a node in, which has a key, by the token with a hash.
	UseJoinToken struct {
		Header
		ID      string `json:"id"`
		Hash    []byte `json:"hash"`
		NodeID  string `json:"nodeId"`
		NodeKey []byte `json:"nodeKey"`
	}
	// RevokeJoinToken ends a token.
	RevokeJoinToken struct {
		Header
		ID string `json:"id"`
	}
)

func (SetAuthority) tag() tag    { return tagSetAuthority }
func (CreateJoinToken) tag() tag { return tagCreateJoinToken }
func (UseJoinToken) tag() tag    { return tagUseJoinToken }
func (RevokeJoinToken) tag() tag { return tagRevokeJoinToken }

func (c SetAuthority) record() (account, action, object string) {
	return model.DefaultAccount, "authority.create", c.Authority.ID
}

func (c CreateJoinToken) record() (account, action, object string) {
	return model.DefaultAccount, "jointoken.create", c.ID
}

func (c UseJoinToken) record() (account, action, object string) {
	return model.DefaultAccount, "jointoken.use", c.ID + " " + c.NodeID
}

func (c RevokeJoinToken) record() (account, action, object string) {
	return model.DefaultAccount, "jointoken.revoke", c.ID
}

func (c SetAuthority) apply(t *txn) (any, error) {
	if t.tx.Bucket(bCluster).Get(kAuthority) != nil {
		return nil, model.Errorf(model.CodeConflict, "the cluster already has a certificate authority")
	}
	t.put(bCluster, kAuthority, encodeRow(c.Authority))
	return nil, nil
}

func joinTokens(tx *bbolt.Tx) []model.JoinToken {
	var out []model.JoinToken
	for _, v := range scan(tx, bCluster, prefix(string(kJoinToken))) {
		out = append(out, decodeRow[model.JoinToken](bCluster, v))
	}
	return out
}

func joinTokenKey(id string) []byte { return key(string(kJoinToken), id) }

// ErrNoTokens refuses a join token where nodes have certificates of another authority.
var ErrNoTokens = model.Errorf(model.CodeConflict, "join tokens require --auto-tls: nodes join this cluster with certificates from your own CA (--peer-tls-cert) or with --dev")

func (c CreateJoinToken) apply(t *txn) (any, error) {
	known, gone := joinTokens(t.tx), 0
	old := func(x model.JoinToken) bool { return t.at().Sub(x.ExpiresAt) > joinTokenKept }
	for _, x := range known {
		if old(x) {
			gone++
		}
	}
	switch {
	case t.tx.Bucket(bCluster).Get(kAuthority) == nil:
		return nil, ErrNoTokens
	case slices.ContainsFunc(known, func(x model.JoinToken) bool { return x.ID == c.ID }):
		return nil, model.Errorf(model.CodeConflict, "join token %s already exists", c.ID)
	case len(known)-gone >= MaxJoinTokens:
		return nil, model.Errorf(model.CodeLimit, "%d join tokens were created within a day: revoke those that are used or not needed", MaxJoinTokens)
	}
	for _, x := range known {
		if old(x) {
			t.del(bCluster, joinTokenKey(x.ID))
		}
	}
	x := model.JoinToken{ID: c.ID, Hash: c.Hash, CreatedAt: t.at(), CreatedBy: t.head.By.Name, ExpiresAt: t.at().Add(model.JoinTokenLifetime)}
	t.put(bCluster, joinTokenKey(x.ID), encodeRow(x))
	return x, nil
}

// CheckJoinToken says why a node with a key cannot use a token at a time.
func CheckJoinToken(x model.JoinToken, hash, nodeKey []byte, now time.Time) error {
	const another = "create another one with \"belfry cluster token\""
	switch {
	case !bytes.Equal(x.Hash, hash):
		return errNoJoinToken
	case x.UsedBy != "" && !bytes.Equal(x.NodeKey, nodeKey):
		return model.Errorf(model.CodeConflict, "the join token was already used by node %s, and a token admits only one node: %s", x.UsedBy, another)
	case !now.Before(x.ExpiresAt):
		return model.Errorf(model.CodeConflict, "the join token expired at %s (the cluster's time is %s): %s", x.ExpiresAt.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339), another)
	}
	return nil
}

var errNoJoinToken = model.Errorf(model.CodeNotFound, "unknown join token: it was revoked or expired long ago; create another one with \"belfry cluster token\"")

func (c UseJoinToken) apply(t *txn) (any, error) {
	x, ok := rowAt[model.JoinToken](t.tx, bCluster, joinTokenKey(c.ID))
	if !ok {
		return nil, errNoJoinToken
	}
	if err := CheckJoinToken(x, c.Hash, c.NodeKey, t.at()); err != nil {
		return nil, err
	}
	x.UsedBy, x.NodeKey = c.NodeID, c.NodeKey
	t.put(bCluster, joinTokenKey(c.ID), encodeRow(x))
	return nil, nil
}

func (c RevokeJoinToken) apply(t *txn) (any, error) {
	if t.tx.Bucket(bCluster).Get(joinTokenKey(c.ID)) == nil {
		return nil, notFound("join token", c.ID)
	}
	t.del(bCluster, joinTokenKey(c.ID))
	return nil, nil
}

// Authority is the certificate authority that the cluster has made for its nodes.
// CodeNotFound: it has none, as the nodes have certificates of another.
func (s *Store) Authority() (a model.Authority, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		var ok bool
		if a, ok = rowAt[model.Authority](tx, bCluster, kAuthority); !ok {
			return model.Errorf(model.CodeNotFound, "the cluster has no built-in certificate authority: its nodes use certificates from an external CA (--peer-tls-cert)")
		}
		return nil
	})
	return a, err
}

// JoinTokens lists the join tokens, the newest first.
func (s *Store) JoinTokens() ([]model.JoinToken, error) {
	ts, err := read(s, joinTokens)
	slices.SortFunc(ts, func(a, b model.JoinToken) int { return b.CreatedAt.Compare(a.CreatedAt) })
	return ts, err
}
