package destination

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// MethodToken asks the node that renews the tokens of authentication settings for one.
	MethodToken = "webhook.token"
	// fieldAccessToken is where an access token is sealed on its way to another node.
	fieldAccessToken model.SecretField = "accessToken"
	// renewTries is how often a reservation is tried when others change the settings
	// at the same time.
	renewTries = 4
	// reservationTimeout is how long a node waits for another one that has reserved a refresh
	// token and does not release it. The request has ended by then, whatever became
	// of that node. It is measured from when this node first sees the reservation,
	// so no clocks are compared.
	reservationTimeout = webhook.TokenTimeout + 5*time.Second
	// ownerCheckInterval is how often a node that waits for a token checks whether another
	// one has the partition by now.
	ownerCheckInterval = time.Second
)

// RenewalsOptions configures Renewals.
type RenewalsOptions struct {
	NodeID     string
	Partitions func() model.PartitionTable
	Config     RenewalConfig
	Writer     TokenWriter
	Sealer     TokenSealer
	CatchUp    func(ctx context.Context) error // brings Config up to date
	Caller     peercall.Caller
}

// Renewals implements webhook.Renewals: the owner of the partition of authentication
// settings requests their access tokens, and the other nodes ask that node.
//
// INV node-refresh-token-one-request: no two requests with the same refresh token run at
// a time, on any nodes. The owner may change during a request, so the token is first
// reserved in the configuration, where only one reservation can win.
type Renewals struct {
	o RenewalsOptions

	mu      sync.Mutex
	used    map[settingKey]bool // refresh tokens that this node uses
	foreign map[settingKey]reservation
}

// NewRenewals returns the Renewals of a node.
func NewRenewals(o RenewalsOptions) *Renewals {
	return &Renewals{o: o, used: map[settingKey]bool{}, foreign: map[settingKey]reservation{}}
}

type (
	settingKey struct{ account, id string }

	// reservation is that of another node, and when this node first saw it.
	reservation struct {
		index uint64
		since time.Time
	}

	// RenewalConfig is what Renewals read. It is fsm.Store.
	RenewalConfig interface {
		Config
		AppliedIndex() uint64
	}

	// TokenWriter reserves and replaces refresh tokens. It is fsm.Writer.
	TokenWriter interface {
		RenewToken(ctx context.Context, by model.Actor, account, id string, ifUpdated uint64, node string, next model.Secret) (uint64, error)
	}

	// TokenSealer encrypts access tokens for other nodes. It is seal.Sealer.
	TokenSealer interface {
		Secrets
		Seal(account string, kind model.Entity, id string, field model.SecretField, plain model.Secret) (model.Sealed, error)
	}
)

var _ webhook.Renewals = (*Renewals)(nil)

// tokenQuery and tokenAnswer are the messages of MethodToken.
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
		// Certificate is the CertificateKey of the one that the token is for.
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
func (r *Renewals) Ask(ctx context.Context, d *webhook.Destination, refused webhook.TokenSum) (t webhook.Token, here bool, err error) {
	slot := partition.Of(d.Account, d.AuthID)
	owner := r.o.Partitions().Slots[slot].Owner
	if owner == r.o.NodeID || owner == "" {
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
	go func() { // when the partition has moved, its former owner may not respond any more
		defer cancel()
		for job.Sleep(ctx, ownerCheckInterval) {
			if r.o.Partitions().Slots[slot].Owner != owner {
				return
			}
		}
	}()
	reply, err := r.o.Caller.Call(ctx, owner, MethodToken, body)
	if err != nil {
		return t, false, err
	}
	var a tokenAnswer
	if err := json.Unmarshal(reply, &a); err != nil {
		return t, false, err
	}
	t = webhook.Token{Fresh: a.Fresh, Life: a.Life, Error: a.Error, ErrorClass: a.ErrorClass, Retry: a.Retry, Later: a.Later}
	if len(a.Access) > 0 {
		t.Access, err = r.o.Sealer.Open(d.Account, model.EntitySecurity, d.AuthID, fieldAccessToken, a.Access)
	}
	return t, false, err
}

// Handler serves MethodToken with the tokens of a sender.
func (r *Renewals) Handler(s *webhook.Sender) peercall.Handler {
	return peercall.Answer(func(ctx context.Context, q tokenQuery) (tokenAnswer, error) { return r.tokenFor(ctx, q, s) })
}

func (r *Renewals) tokenFor(ctx context.Context, q tokenQuery, sender *webhook.Sender) (tokenAnswer, error) {
	if r.o.Config.AppliedIndex() < q.Index {
		if err := r.o.CatchUp(ctx); err != nil {
			return tokenAnswer{}, err
		}
	}
	s, err := r.o.Config.Security(q.Account, q.AuthID)
	if err != nil {
		return tokenAnswer{}, err
	}
	auth, err := openAuth(r.o.Sealer, s)
	if err != nil {
		return tokenAnswer{}, err
	}
	d := &webhook.Destination{Account: s.Account, Auth: auth, AuthID: s.ID, AuthIndex: s.CreatedIndex, ConnectTimeout: q.ConnectTimeout}
	if q.Profile != "" {
		p, err := r.o.Config.Profile(q.Account, q.Profile)
		if err != nil {
			return tokenAnswer{}, err
		}
		if d.Authorities, err = authoritiesOf(p); err != nil {
			return tokenAnswer{}, err
		}
		if q.Certificate != "" {
			c, err := r.o.Config.Certificate(q.Account, p.CertificateID)
			if err != nil {
				return tokenAnswer{}, err
			}
			if d.CertificateKey = certificateKey(c); d.CertificateKey != q.Certificate {
				return tokenAnswer{Later: true}, nil // the profile has another one by now
			}
			if d.Certificate, err = clientCertificate(r.o.Sealer, c); err != nil {
				return tokenAnswer{}, err
			}
		}
	}
	t := sender.Token(ctx, d, q.Refused)
	a := tokenAnswer{Fresh: t.Fresh, Life: t.Life, Error: t.Error, ErrorClass: t.ErrorClass, Retry: t.Retry, Later: t.Later}
	if !t.Access.IsZero() {
		a.Access, err = r.o.Sealer.Seal(s.Account, model.EntitySecurity, s.ID, fieldAccessToken, t.Access)
	}
	return a, err
}

// Begin reserves the refresh token for this node, and returns it as it was then.
func (r *Renewals) Begin(ctx context.Context, d *webhook.Destination) (refresh model.Secret, err error) {
	key := settingKey{d.Account, d.AuthID}
	if !r.take(key) {
		return refresh, model.Errorf(model.CodeUnavailable, "this node is already using the refresh token")
	}
	defer func() {
		if err != nil {
			r.release(key)
		}
	}()
	for range renewTries {
		s, err := r.o.Config.Security(d.Account, d.AuthID)
		if err != nil {
			return refresh, err
		}
		if s.CreatedIndex != d.AuthIndex || s.RefreshIndex != d.Auth.RefreshIndex {
			return refresh, model.Errorf(model.CodeConflict, "the authentication settings have changed")
		}
		if s.Renewing != "" && s.Renewing != r.o.NodeID && r.waitsFor(key, s.UpdatedIndex) {
			return refresh, model.Errorf(model.CodeUnavailable, "node %s is using the refresh token", s.Renewing)
		}
		if refresh, err = r.o.Sealer.Open(s.Account, model.EntitySecurity, s.ID, model.FieldRefreshToken, s.Secrets[model.FieldRefreshToken]); err != nil {
			return refresh, err
		}
		if _, err = r.o.Writer.RenewToken(ctx, job.System, s.Account, s.ID, s.UpdatedIndex, r.o.NodeID, model.Secret{}); err == nil {
			r.forget(key)
		}
		if model.CodeOf(err) != model.CodeConflict {
			return refresh, err
		}
		if err := r.o.CatchUp(ctx); err != nil {
			return refresh, err
		}
	}
	return refresh, model.Errorf(model.CodeUnavailable, "the authentication settings are being changed by another request")
}

// End releases the reservation, and stores the next refresh token unless
// somebody has given the setting another one.
func (r *Renewals) End(ctx context.Context, d *webhook.Destination, used, next model.Secret) (err error) {
	key := settingKey{d.Account, d.AuthID}
	defer func() {
		if err == nil || next.IsZero() { // else it is called again
			r.release(key)
		}
	}()
	for range renewTries {
		s, err := r.o.Config.Security(d.Account, d.AuthID)
		if model.CodeOf(err) == model.CodeNotFound || err == nil && (s.CreatedIndex != d.AuthIndex || s.GrantType != model.GrantRefreshToken) {
			return nil // nobody needs it any more
		}
		if err != nil {
			return err
		}
		stored, err := r.o.Sealer.Open(s.Account, model.EntitySecurity, s.ID, model.FieldRefreshToken, s.Secrets[model.FieldRefreshToken])
		if err != nil {
			return err
		}
		put := next
		if stored != used {
			put = model.Secret{}
		}
		if put.IsZero() && s.Renewing != r.o.NodeID {
			return nil
		}
		if _, err = r.o.Writer.RenewToken(ctx, job.System, s.Account, s.ID, s.UpdatedIndex, "", put); model.CodeOf(err) != model.CodeConflict {
			return err
		}
		if err := r.o.CatchUp(ctx); err != nil {
			return err
		}
	}
	return model.Errorf(model.CodeUnavailable, "the authentication settings are being changed by another request")
}

// take reserves a refresh token for one request of this node.
func (r *Renewals) take(key settingKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.used[key] {
		return false
	}
	r.used[key] = true
	return true
}

func (r *Renewals) release(key settingKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.used, key)
}

// forget drops what was known of another node's use.
func (r *Renewals) forget(key settingKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.foreign, key)
}

// waitsFor reports whether another node may still use the refresh token that it has
// reserved at index.
func (r *Renewals) waitsFor(key settingKey, index uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	seen, now := r.foreign[key], time.Now()
	if seen.index != index {
		seen = reservation{index, now}
		r.foreign[key] = seen
	}
	return now.Sub(seen.since) < reservationTimeout
}
