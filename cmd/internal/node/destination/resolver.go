// Package destination turns a stored profile into the webhook.Destination of an attempt
// ([Resolver]), and shares OAuth tokens between nodes ([Renewals]). See DESIGN.md.
package destination

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/tenant"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// maxResolveTries is how often a profile is read when what it refers to is gone.
const maxResolveTries = 4

var errReferenceGone = errors.New("a referenced object could not be read")

// Config is the part of the configuration that makes a destination.
type Config interface {
	tenant.Accounts
	Profile(account, id string) (model.Profile, error)
	Security(account, id string) (model.Security, error)
	Certificate(account, id string) (model.Certificate, error)
	Defaults() (model.ProfileDefaults, error)
}

// Secrets decrypts stored secrets and derives those that sign deliveries. It is seal.Sealer.
type Secrets interface {
	Open(account string, kind model.Entity, id string, field model.SecretField, s model.Sealed) (model.Secret, error)
	SigningSecrets(o model.SigningOwner) (model.SigningSecrets, error)
}

// Resolver joins a profile with its current authentication settings and client certificate,
// and decrypts their secrets. Its methods take an account's EventName.
type Resolver struct {
	Config  Config
	Secrets Secrets
	Cache   *Cache // must observe Config
}

// ReadAccount returns an account. CodeNotFound: it was deleted.
func (r *Resolver) ReadAccount(account string) (model.Account, error) {
	return tenant.Lookup(r.Config, account)
}

// Defaults returns the platform's current defaults.
func (r *Resolver) Defaults() (model.ProfileDefaults, error) { return r.Config.Defaults() }

// Profile returns a profile as it is stored. CodeNotFound: it or its account was deleted.
func (r *Resolver) Profile(account, profileID string) (model.Profile, error) {
	a, err := r.ReadAccount(account)
	if err != nil {
		return model.Profile{}, err
	}
	return r.Config.Profile(a.ID, profileID)
}

// Resolve returns the destination of a profile. CodeNotFound: the profile is
// gone. A profile that is disabled resolves; the caller looks at Disabled.
// Any other error means that the destination cannot be used as configured (a
// secret cannot be decrypted, or a key cannot be parsed): the attempt fails
// and nothing is sent.
func (r *Resolver) Resolve(account, profileID string) (*webhook.Destination, error) {
	key := cacheKey{account, profileID}
	d, gen := r.Cache.get(key)
	if d != nil {
		return d, nil
	}
	d, err := r.resolve(account, profileID)
	// Between two reads the profile may get another certificate or setting, and the old one be deleted.
	for try := 1; errors.Is(err, errReferenceGone) && try < maxResolveTries; try++ {
		d, err = r.resolve(account, profileID)
	}
	if err != nil {
		return nil, err
	}
	r.Cache.put(key, d, gen)
	return d, nil
}

func (r *Resolver) resolve(account, profileID string) (*webhook.Destination, error) {
	p, err := r.Profile(account, profileID)
	if err != nil {
		return nil, err
	}
	return r.join(account, p)
}

// join adds to a profile, which need not be stored like this, what it refers to. owner is the EventName of
// its account.
func (r *Resolver) join(owner string, p model.Profile) (*webhook.Destination, error) {
	account, profileID := p.Account, p.ID
	p, err := p.Opened(r.Secrets.Open)
	if err != nil {
		return nil, fmt.Errorf("profile %s: %w", profileID, err)
	}
	d, err := destinationOf(p)
	if err != nil {
		return nil, err
	}
	d.Owner = owner
	o := p.SigningOwner()
	if d.Signing = r.signing(o); d.Signing == nil && o.OwnSigning() { // its receiver verifies: the attempt says why it would fail
		return nil, fmt.Errorf("the signing secret of profile %s cannot be decrypted", profileID)
	}
	if p.SecurityID != "" {
		s, err := r.Config.Security(account, p.SecurityID)
		if err != nil {
			return nil, fmt.Errorf("authentication settings %s of profile %s: %w", p.SecurityID, profileID, brokenReference(err))
		}
		d.Version, d.AuthIndex, d.AuthID = max(d.Version, s.UpdatedIndex), s.CreatedIndex, s.ID
		if d.Auth, err = openAuth(r.Secrets, s); err != nil {
			return nil, fmt.Errorf("authentication settings %s of profile %s: %w", p.SecurityID, profileID, err)
		}
	}
	if p.CertificateID != "" {
		c, err := r.Config.Certificate(account, p.CertificateID)
		if err != nil {
			return nil, fmt.Errorf("certificate %s of profile %s: %w", p.CertificateID, profileID, brokenReference(err))
		}
		d.Version = max(d.Version, c.UpdatedIndex)
		d.CertificateKey = certificateKey(c)
		if d.Certificate, err = clientCertificate(r.Secrets, c); err != nil {
			return nil, fmt.Errorf("certificate %s of profile %s: %w", p.CertificateID, profileID, err)
		}
	}
	return d, nil
}

// destinationOf is the part that a profile defines by itself, for deliveries and connection tests.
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
		Bare:              e.Envelope == model.EnvelopeNone,
		FormStyle:         e.FormStyle,
		OldForms:          !e.SchemeForms,
		Computed:          expr.NewHeaders(e.ComputedHeaders),
		HeaderPrefix:      e.HeaderPrefix,
		UserAgent:         e.UserAgent,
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
func (r *Resolver) Signing(account string) *webhook.Signing {
	key := cacheKey{account: account}
	d, gen := r.Cache.get(key)
	if d == nil {
		a, err := r.ReadAccount(account)
		if err != nil {
			return nil // it was deleted
		}
		defaults, err := r.Defaults()
		if err != nil {
			return nil // the store is closed
		}
		d = &webhook.Destination{Signing: r.signing(defaults.SigningOwner(a))}
		r.Cache.put(key, d, gen)
	}
	return d.Signing
}

// signing derives what signs the deliveries of a profile or account. If the account's data key
// cannot be decrypted (it is damaged, or its master key is lost), they are sent unsigned:
// receivers that need no signature still get them, and those that verify reject them.
func (r *Resolver) signing(o model.SigningOwner) *webhook.Signing {
	s, err := r.Secrets.SigningSecrets(o)
	if err != nil {
		return nil
	}
	return webhook.NewSigning(s)
}

// brokenReference hides the not-found code of a referenced object: the hierarchy
// forbids it, so it must not look as if the profile itself were gone.
func brokenReference(err error) error {
	return model.Errorf(model.CodeInternal, "the referenced object is missing").WithCause(errors.Join(errReferenceGone, err))
}

func certificateKey(c model.Certificate) string {
	return fmt.Sprintf("%s/%s/%d", c.Account, c.ID, c.UpdatedIndex)
}

func clientCertificate(o Secrets, c model.Certificate) (*tls.Certificate, error) {
	sealed, ok := c.Secrets[model.FieldPrivateKey]
	if !ok {
		return nil, errors.New("the private key is missing")
	}
	der, err := o.Open(c.Account, model.EntityCertificate, c.ID, model.FieldPrivateKey, sealed)
	if err != nil {
		return nil, fmt.Errorf("decrypt the private key: %w", err)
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

// openAuth decrypts the secrets of authentication settings.
func openAuth(secrets Secrets, s model.Security) (*webhook.Auth, error) {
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
		plain, err := secrets.Open(s.Account, model.EntitySecurity, s.ID, field, sealed)
		if err != nil {
			return nil, fmt.Errorf("decrypt %s: %w", field, err)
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
