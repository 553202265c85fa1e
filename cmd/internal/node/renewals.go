package node

import (
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/query"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

const (
	// methodToken asks the node that renews the tokens of a security setting for one.
	methodToken = "webhook.token"
	// fieldAccessToken is where an access token is sealed on its way to another node.
	fieldAccessToken model.SecretField = "accessToken"
	// renewTries is how often the use of a refresh token is noted again when others
	// change the setting at the same time.
	renewTries = 4
	// foreignUse is how long a node waits for another one that is noted as the user
	// of a refresh token and does not say that it is done. The request has ended by
	// then, whatever became of that node. It is measured from when this node looks
	// first, so no clocks are compared.
	foreignUse = webhook.TokenTimeout + 5*time.Second
	// renewerLook is how often a node that waits for an answer looks whether another
	// one has the partition by now.
	renewerLook = time.Second
)

// renewals implements webhook.Renewals: the owner of the partition of a security
// setting asks for its access tokens, and the others ask that node.
//
// INV node-refresh-token-one-request: no two requests with the same refresh token are
// under way, on whichever nodes. The owner may change while one is; so the use is
// noted in the configuration first, where only one note can win.
type renewals struct {
	self    string
	table   func() model.PartitionTable
	config  renewalConfig
	writer  tokenWriter
	sealer  tokenSealer
	current func(ctx context.Context) error // brings config up to date
	auth    func(s model.Security) (*webhook.Auth, error)
	caller  query.Caller

	together atomic.Bool // all nodes know of this

	mu      sync.Mutex
	used    map[settingKey]bool // refresh tokens that this node uses
	foreign map[settingKey]foreignNote
}

type (
	settingKey struct{ account, id string }

	// foreignNote is the note of another node, and since when this one knows it.
	foreignNote struct {
		index uint64
		since time.Time
	}

	renewalConfig interface {
		Profile(account, id string) (model.Profile, error)
		Security(account, id string) (model.Security, error)
		Certificate(account, id string) (model.Certificate, error)
		FeatureLevel() (uint64, error)
		AppliedIndex() uint64
	}

	tokenWriter interface {
		RenewToken(ctx context.Context, by model.Actor, account, id string, ifUpdated uint64, node string, next model.Secret) (uint64, error)
	}

	tokenSealer interface {
		opener
		Seal(account string, kind model.Entity, id string, field model.SecretField, plain model.Secret) (model.Sealed, error)
	}
)

var _ webhook.Renewals = (*renewals)(nil)

func (n *Node) newRenewals() *renewals {
	return &renewals{
		self: n.cfg.NodeID, table: n.ownership.Table, config: n.store, writer: n.writer, sealer: n.keys.Sealer(), current: n.members.Linearize,
		auth: n.resolver.auth, caller: n.cluster.Caller(), used: map[settingKey]bool{}, foreign: map[settingKey]foreignNote{},
	}
}

// Shared reports whether all nodes know how to share tokens.
func (r *renewals) Shared() bool {
	if !r.together.Load() {
		level, err := r.config.FeatureLevel()
		r.together.Store(err == nil && level >= model.LevelTwo)
	}
	return r.together.Load()
}

// sharesBound reports whether all nodes show a client certificate to a token endpoint. Until
// then a node asks for such tokens itself; Begin keeps a refresh token to one at a time.
func (r *renewals) sharesBound() bool {
	level, err := r.config.FeatureLevel()
	return err == nil && level >= model.LevelThree
}

// tokenQuery and tokenAnswer are what nodes say to each other about a token.
type (
	tokenQuery struct {
		Account        string           `json:"account"`
		AuthID         string           `json:"authId"`
		Index          uint64           `json:"index"` // of the configuration that the setting is known from
		ConnectTimeout time.Duration    `json:"connectTimeout"`
		Refused        webhook.TokenSum `json:"refused"`
		// Profile has the authorities that vouch for the token endpoint, and the client
		// certificate; empty: it has neither.
		Profile string `json:"profile,omitempty"`
		// Certificate is the CertificateKey of the one that the token is for; from feature
		// level three on.
		Certificate string `json:"certificate,omitempty"`
	}

	tokenAnswer struct {
		Access     model.Sealed       `json:"access,omitempty"`
		Fresh      time.Duration      `json:"fresh,omitempty"`
		Life       time.Duration      `json:"life,omitempty"`
		Error      string             `json:"error,omitempty"`
		ErrorClass webhook.ErrorClass `json:"errorClass,omitempty"`
		Retry      time.Duration      `json:"retry,omitempty"`
		Later      bool               `json:"later,omitempty"`
	}
)

// Ask asks the owner of the partition of the setting.
func (r *renewals) Ask(ctx context.Context, d *webhook.Destination, refused webhook.TokenSum) (t webhook.Token, here bool, err error) {
	slot := partition.Of(d.Account, d.AuthID)
	owner := r.table().Slots[slot].Owner
	if owner == r.self || owner == "" || d.Certificate != nil && !r.sharesBound() {
		return t, true, nil
	}
	q := tokenQuery{Account: d.Account, AuthID: d.AuthID, Index: d.Version, ConnectTimeout: d.ConnectTimeout, Refused: refused, Certificate: d.CertificateKey}
	if d.Authorities != nil || d.Certificate != nil {
		q.Profile = d.ProfileID
	}
	body, err := json.Marshal(q)
	if err != nil {
		return t, false, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go r.whileOwner(ctx, slot, owner, cancel)
	reply, err := r.caller.Call(ctx, owner, methodToken, body)
	if err != nil {
		return t, false, err
	}
	var a tokenAnswer
	if err := json.Unmarshal(reply, &a); err != nil {
		return t, false, err
	}
	t = webhook.Token{Fresh: a.Fresh, Life: a.Life, Error: a.Error, ErrorClass: a.ErrorClass, Retry: a.Retry, Later: a.Later}
	if len(a.Access) > 0 {
		t.Access, err = r.sealer.Open(d.Account, model.EntitySecurity, d.AuthID, fieldAccessToken, a.Access)
	}
	return t, false, err
}

// whileOwner calls cancel when the partition has another owner: the one that was
// asked may not answer any more.
func (r *renewals) whileOwner(ctx context.Context, slot int, owner string, cancel func()) {
	tick := time.NewTicker(renewerLook)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if r.table().Slots[slot].Owner != owner {
				cancel()
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// serve answers methodToken with the tokens of a sender.
func (r *renewals) serve(s *webhook.Sender) func(context.Context, tokenQuery) (tokenAnswer, error) {
	return func(ctx context.Context, q tokenQuery) (tokenAnswer, error) { return r.tokenFor(ctx, q, s) }
}

func (r *renewals) tokenFor(ctx context.Context, q tokenQuery, sender *webhook.Sender) (tokenAnswer, error) {
	if r.config.AppliedIndex() < q.Index {
		if err := r.current(ctx); err != nil {
			return tokenAnswer{}, err
		}
	}
	s, err := r.config.Security(q.Account, q.AuthID)
	if err != nil {
		return tokenAnswer{}, err
	}
	auth, err := r.auth(s)
	if err != nil {
		return tokenAnswer{}, err
	}
	d := &webhook.Destination{Account: s.Account, Auth: auth, AuthID: s.ID, AuthIndex: s.CreatedIndex, ConnectTimeout: q.ConnectTimeout}
	if q.Profile != "" {
		p, err := r.config.Profile(q.Account, q.Profile)
		if err != nil {
			return tokenAnswer{}, err
		}
		if d.Authorities, err = authoritiesOf(p); err != nil {
			return tokenAnswer{}, err
		}
		if q.Certificate != "" {
			c, err := r.config.Certificate(q.Account, p.CertificateID)
			if err != nil {
				return tokenAnswer{}, err
			}
			if d.CertificateKey = certificateKey(c); d.CertificateKey != q.Certificate {
				return tokenAnswer{Later: true}, nil // the profile has another one by now
			}
			if d.Certificate, err = clientCertificate(r.sealer, c); err != nil {
				return tokenAnswer{}, err
			}
		}
	}
	t := sender.Token(ctx, d, q.Refused)
	a := tokenAnswer{Fresh: t.Fresh, Life: t.Life, Error: t.Error, ErrorClass: t.ErrorClass, Retry: t.Retry, Later: t.Later}
	if !t.Access.IsZero() {
		a.Access, err = r.sealer.Seal(s.Account, model.EntitySecurity, s.ID, fieldAccessToken, t.Access)
	}
	return a, err
}

// Begin notes that this node uses the refresh token, and returns it as it was then.
func (r *renewals) Begin(ctx context.Context, d *webhook.Destination) (refresh model.Secret, err error) {
	key := settingKey{d.Account, d.AuthID}
	if !r.take(key) {
		return refresh, model.Errorf(model.CodeUnavailable, "this node is already using the refresh token")
	}
	defer func() {
		if err != nil {
			r.give(key)
		}
	}()
	for range renewTries {
		s, err := r.config.Security(d.Account, d.AuthID)
		if err != nil {
			return refresh, err
		}
		if s.CreatedIndex != d.AuthIndex || s.RefreshIndex != d.Auth.RefreshIndex {
			return refresh, model.Errorf(model.CodeConflict, "the security setting has changed")
		}
		if s.Renewing != "" && s.Renewing != r.self && r.waitsFor(key, s.UpdatedIndex) {
			return refresh, model.Errorf(model.CodeUnavailable, "node %s is using the refresh token", s.Renewing)
		}
		if refresh, err = r.sealer.Open(s.Account, model.EntitySecurity, s.ID, model.FieldRefreshToken, s.Secrets[model.FieldRefreshToken]); err != nil {
			return refresh, err
		}
		if _, err = r.writer.RenewToken(ctx, system, s.Account, s.ID, s.UpdatedIndex, r.self, model.Secret{}); err == nil {
			r.forget(key)
		}
		if model.CodeOf(err) != model.CodeConflict {
			return refresh, err
		}
		if err := r.current(ctx); err != nil {
			return refresh, err
		}
	}
	return refresh, model.Errorf(model.CodeUnavailable, "the security setting is being changed by others")
}

// End notes that this node is done, and stores the next refresh token unless
// somebody has given the setting another one.
func (r *renewals) End(ctx context.Context, d *webhook.Destination, used, next model.Secret) (err error) {
	key := settingKey{d.Account, d.AuthID}
	defer func() {
		if err == nil || next.IsZero() { // else it is called again
			r.give(key)
		}
	}()
	for range renewTries {
		s, err := r.config.Security(d.Account, d.AuthID)
		if model.CodeOf(err) == model.CodeNotFound || err == nil && (s.CreatedIndex != d.AuthIndex || s.GrantType != model.GrantRefreshToken) {
			return nil // nobody needs it any more
		}
		if err != nil {
			return err
		}
		stored, err := r.sealer.Open(s.Account, model.EntitySecurity, s.ID, model.FieldRefreshToken, s.Secrets[model.FieldRefreshToken])
		if err != nil {
			return err
		}
		put := next
		if stored != used {
			put = model.Secret{}
		}
		if put.IsZero() && s.Renewing != r.self {
			return nil
		}
		if _, err = r.writer.RenewToken(ctx, system, s.Account, s.ID, s.UpdatedIndex, "", put); model.CodeOf(err) != model.CodeConflict {
			return err
		}
		if err := r.current(ctx); err != nil {
			return err
		}
	}
	return model.Errorf(model.CodeUnavailable, "the security setting is being changed by others")
}

// take reserves a refresh token for one request of this node.
func (r *renewals) take(key settingKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.used[key] {
		return false
	}
	r.used[key] = true
	return true
}

func (r *renewals) give(key settingKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.used, key)
}

// forget drops what was known of another node's use.
func (r *renewals) forget(key settingKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.foreign, key)
}

// waitsFor reports whether another node may still use the refresh token that it has
// noted at index.
func (r *renewals) waitsFor(key settingKey, index uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	note, now := r.foreign[key], time.Now()
	if note.index != index {
		note = foreignNote{index, now}
		r.foreign[key] = note
	}
	return now.Sub(note.since) < foreignUse
}
