package node

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// maxResolved is how many destinations the resolver keeps before it starts
// anew; it bounds memory, not correctness.
const maxResolved = 10_000

// maxResolveTries is how often a profile is read when what it refers to is gone.
const maxResolveTries = 4

var errReferredGone = errors.New("a referred object was not read")

// configSource is what the resolver reads.
type configSource interface {
	accountSource
	Profile(account, id string) (model.Profile, error)
	Security(account, id string) (model.Security, error)
	Certificate(account, id string) (model.Certificate, error)
}

// opener opens sealed secrets.
type opener interface {
	Open(account string, kind model.Entity, id string, field model.SecretField, s model.Sealed) (model.Secret, error)
}

// secrets opens sealed secrets and derives those that sign deliveries.
type secrets interface {
	opener
	SigningSecrets(o model.SigningOwner) (model.SigningSecrets, error)
}

// resolved keeps destinations until the config that they were made of changes. It
// comes before the index in the order of observers, so that a config index the
// dispatcher has seen is never newer than what the resolver answers.
//
// INV node-destination-current: no attempt starts with a destination that was resolved before a
// commit that this node has applied. It is told on the apply goroutine after the
// commit, and a resolution that raced with it is not stored.
type resolved struct {
	mu    sync.Mutex
	gen   uint64
	known map[resolveKey]*webhook.Destination
}

type resolveKey struct{ account, profile string }

func newResolved() *resolved { return &resolved{known: map[resolveKey]*webhook.Destination{}} }

// forget drops every destination.
func (c *resolved) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gen++
	//mutant:credential-kept
	clear(c.known)
}

// Committed forgets what a commit has changed.
func (c *resolved) Committed(_ model.View, ch model.ChangeSet) {
	for _, x := range ch.Changes {
		switch x.Entity { //nolint:exhaustive // the other entities are not part of a destination
		case model.EntityProfile, model.EntitySecurity, model.EntityCertificate, model.EntityAccount:
			c.forget()
			return
		}
	}
}

// Restored forgets everything.
func (c *resolved) Restored(model.View) { c.forget() }

// get returns a destination, or nil with what put needs to keep a new one.
func (c *resolved) get(key resolveKey) (d *webhook.Destination, gen uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known[key], c.gen
}

// put keeps a destination unless the config has changed since get.
func (c *resolved) put(key resolveKey, d *webhook.Destination, gen uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gen != gen {
		return
	}
	if len(c.known) >= maxResolved {
		clear(c.known)
	}
	c.known[key] = d
}

// resolver joins a profile with its security setting and certificate as they
// are in the current config state, with the secrets opened.
type resolver struct {
	config configSource
	opener secrets
	cache  *resolved // an observer of config
}

// Account returns nil while the account with that EventName exists, else
// CodeNotFound.
func (r *resolver) Account(account string) error {
	_, err := currentAccount(r.config, account)
	return err
}

// Profile returns the profile's knobs. CodeNotFound: it is gone, or its account.
// The account is given by its EventName, here and below.
func (r *resolver) Profile(account, profileID string) (model.Profile, error) {
	id, err := currentAccount(r.config, account)
	if err != nil {
		return model.Profile{}, err
	}
	return r.config.Profile(id, profileID)
}

// Resolve returns the destination of a profile. CodeNotFound: the profile is
// gone. A profile that is disabled resolves; the caller looks at Disabled.
// Any other error means that the destination cannot be used as configured (a
// secret that does not open, a key that does not parse): the attempt fails
// and nothing is sent.
func (r *resolver) Resolve(account, profileID string) (*webhook.Destination, error) {
	key := resolveKey{account, profileID}
	d, gen := r.cache.get(key)
	if d != nil {
		return d, nil
	}
	d, err := r.resolve(account, profileID)
	// Between two reads the profile may get another certificate or setting, and the old one be deleted.
	for try := 1; errors.Is(err, errReferredGone) && try < maxResolveTries; try++ {
		d, err = r.resolve(account, profileID)
	}
	if err != nil {
		return nil, err
	}
	r.cache.put(key, d, gen)
	return d, nil
}

func (r *resolver) resolve(account, profileID string) (*webhook.Destination, error) {
	account, err := currentAccount(r.config, account)
	if err != nil {
		return nil, err
	}
	p, err := r.config.Profile(account, profileID)
	if err != nil {
		return nil, err
	}
	return r.join(p)
}

// join adds to a profile, which need not be stored like this, what it refers to.
func (r *resolver) join(p model.Profile) (*webhook.Destination, error) {
	account, profileID := p.Account, p.ID
	p, err := p.Opened(r.opener.Open)
	if err != nil {
		return nil, fmt.Errorf("profile %s: %w", profileID, err)
	}
	d, err := destinationOf(p)
	if err != nil {
		return nil, err
	}
	d.Signing = r.signing(p.SigningOwner())
	if p.SecurityID != "" {
		s, err := r.config.Security(account, p.SecurityID)
		if err != nil {
			return nil, fmt.Errorf("security setting %s of profile %s: %w", p.SecurityID, profileID, brokenReference(err))
		}
		d.Version, d.AuthIndex, d.AuthID = max(d.Version, s.UpdatedIndex), s.CreatedIndex, s.ID
		if d.Auth, err = r.auth(s); err != nil {
			return nil, fmt.Errorf("security setting %s of profile %s: %w", p.SecurityID, profileID, err)
		}
	}
	if p.CertificateID != "" {
		c, err := r.config.Certificate(account, p.CertificateID)
		if err != nil {
			return nil, fmt.Errorf("certificate %s of profile %s: %w", p.CertificateID, profileID, brokenReference(err))
		}
		d.Version = max(d.Version, c.UpdatedIndex)
		if err := r.attachCertificate(d, c); err != nil {
			return nil, fmt.Errorf("certificate %s of profile %s: %w", p.CertificateID, profileID, err)
		}
	}
	return d, nil
}

// destinationOf is what a profile says by itself, for deliveries and connection tests.
func destinationOf(p model.Profile) (_ *webhook.Destination, err error) {
	e := p.Effective()
	d := &webhook.Destination{
		Account:           p.Account,
		ProfileID:         p.ID,
		Version:           p.UpdatedIndex,
		CreatedIndex:      p.CreatedIndex,
		ProfileIndex:      p.UpdatedIndex,
		URL:               e.URL,
		Pulled:            p.Pulls(),
		ContentType:       e.ContentType,
		ConnectTimeout:    time.Duration(e.ConnectTimeoutMs) * time.Millisecond,
		ReadTimeout:       time.Duration(e.ReadTimeoutMs) * time.Millisecond,
		Headers:           e.Headers,
		ResponseRegex:     e.ResponseRegex,
		ResponseBodyRegex: e.ResponseBodyRegex,
		Transform:         expr.NewTransform(e.Transform),
	}
	d.MinTLS, d.MaxTLS = tlsRange(e.EnabledSSLProtocols)
	if d.Authorities, err = authoritiesOf(p); err != nil {
		return nil, fmt.Errorf("caCertificates of profile %s: %w", p.ID, err)
	}
	return d, nil
}

func authoritiesOf(p model.Profile) (*webhook.Authorities, error) {
	ders := make([][]byte, len(p.CACertificates))
	for i, c := range p.CACertificates {
		ders[i] = c.DER
	}
	return webhook.NewAuthorities(ders...)
}

// Signing returns what signs deliveries of an account that have no profile.
func (r *resolver) Signing(account string) *webhook.Signing {
	key := resolveKey{account: account}
	d, gen := r.cache.get(key)
	if d == nil {
		a, err := r.config.Account(model.AccountOf(account))
		if err != nil || a.EventName() != account {
			return nil // it was deleted
		}
		d = &webhook.Destination{Signing: r.signing(a.SigningOwner())}
		r.cache.put(key, d, gen)
	}
	return d.Signing
}

// signing derives what signs the deliveries of a profile or account. Of an account
// whose data key cannot be opened, which is damaged or needs a lost master key, they go
// out unsigned: those that need no secret are served, and receivers that verify refuse
// them.
func (r *resolver) signing(o model.SigningOwner) *webhook.Signing {
	s, err := r.opener.SigningSecrets(o)
	if err != nil {
		return nil
	}
	return webhook.NewSigning(s)
}

// brokenReference hides the not-found code of a referred object: the hierarchy
// forbids it, so it must not look as if the profile itself were gone.
func brokenReference(err error) error {
	return model.Errorf(model.CodeInternal, "referred object is missing").WithCause(errors.Join(errReferredGone, err))
}

// attachCertificate parses the chain and opens the private key of c.
func (r *resolver) attachCertificate(d *webhook.Destination, c model.Certificate) error {
	cert, err := clientCertificate(r.opener, c)
	if err != nil {
		return err
	}
	d.Certificate = cert
	d.CertificateKey = certificateKey(c)
	return nil
}

func certificateKey(c model.Certificate) string {
	return fmt.Sprintf("%s/%s/%d", c.Account, c.ID, c.UpdatedIndex)
}

func clientCertificate(o opener, c model.Certificate) (*tls.Certificate, error) {
	sealed, ok := c.Secrets[model.FieldPrivateKey]
	if !ok {
		return nil, errors.New("the private key is missing")
	}
	der, err := o.Open(c.Account, model.EntityCertificate, c.ID, model.FieldPrivateKey, sealed)
	if err != nil {
		return nil, fmt.Errorf("open private key: %w", err)
	}
	key, err := x509.ParsePKCS8PrivateKey([]byte(der.Reveal()))
	if err != nil {
		return nil, errors.New("the stored private key cannot be parsed")
	}
	cert := &tls.Certificate{PrivateKey: key}
	blocks, err := model.PEMBlocks(c.ChainPEM)
	if err != nil {
		return nil, fmt.Errorf("the stored certificate chain %w", err)
	}
	for _, b := range blocks {
		cert.Certificate = append(cert.Certificate, b.Bytes)
	}
	if len(cert.Certificate) == 0 {
		return nil, errors.New("the stored certificate chain is empty")
	}
	if cert.Leaf, err = x509.ParseCertificate(cert.Certificate[0]); err != nil {
		return nil, fmt.Errorf("parse stored certificate: %w", err)
	}
	return cert, nil
}

// auth opens the secrets of a security setting.
func (r *resolver) auth(s model.Security) (*webhook.Auth, error) {
	a := &webhook.Auth{
		Type:          s.Type,
		Hosts:         s.Hosts,
		Username:      s.Username,
		Algorithm:     s.Algorithm,
		HeaderName:    s.HeaderName,
		Encoding:      s.Encoding,
		PreviousUntil: s.PreviousUntil,
		TokenURL:      s.TokenURL,
		GrantType:     s.GrantType,
		ClientID:      s.ClientID,
		Scope:         s.Scope,
		Resource:      s.Resource,

		Audience: s.Audience, Parameters: s.Parameters, ClientAuthMethod: s.ClientAuthMethod, RefreshIndex: s.RefreshIndex, Version: s.Version(),
	}
	named := map[model.SecretField]*model.Secret{
		model.FieldPassword:          &a.Password,
		model.FieldSecretKey:         &a.SecretKey,
		model.FieldPreviousSecretKey: &a.PreviousSecretKey,
		model.FieldClientSecret:      &a.ClientSecret,
		model.FieldRefreshToken:      &a.RefreshToken,
	}
	for field, sealed := range s.Secrets {
		plain, err := r.opener.Open(s.Account, model.EntitySecurity, s.ID, field, sealed)
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", field, err)
		}
		if name, ok := field.HeaderName(); ok {
			if a.Headers == nil {
				a.Headers = map[string]model.Secret{}
			}
			a.Headers[name] = plain
			continue
		}
		dst, ok := named[field]
		if !ok {
			return nil, fmt.Errorf("secret field %s is unknown to this version", field)
		}
		*dst = plain
	}
	return a, nil
}

// tlsRange turns the contract's list of protocols into a version range.
func tlsRange(protocols []string) (minVersion, maxVersion uint16) {
	for _, p := range protocols {
		v := uint16(tls.VersionTLS12)
		if p == "TLSv1.3" {
			v = tls.VersionTLS13
		}
		if minVersion == 0 || v < minVersion {
			minVersion = v
		}
		maxVersion = max(maxVersion, v)
	}
	return minVersion, maxVersion
}
