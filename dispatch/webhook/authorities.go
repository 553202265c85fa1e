package webhook

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"time"

	"example.com/belfry/dispatch/internal/cache"
)

// Authorities vouch for the receivers of a destination, beside those of the node.
// nil: no others do.
type Authorities struct {
	certificates []*x509.Certificate
	key          string // the same for the same certificates in the same order
}

// NewAuthorities takes certificates in DER form; none give nil.
func NewAuthorities(certificates ...[]byte) (*Authorities, error) {
	if len(certificates) == 0 {
		return nil, nil
	}
	a, sum := &Authorities{}, sha256.New()
	for i, der := range certificates {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("authority %d cannot be read: %w", i+1, err)
		}
		a.certificates = append(a.certificates, c)
		sum.Write(c.Raw) // DER says its own length
	}
	a.key = hex.EncodeToString(sum.Sum(nil))
	return a, nil
}

// id is empty for nil.
func (a *Authorities) id() string {
	if a == nil {
		return ""
	}
	return a.key
}

// At most maxJoined pools of certificates are kept, for joinedIdle after their last use. With the
// system's authorities each takes 30 KB.
const (
	maxJoined  = 256
	joinedIdle = time.Minute
)

// joinedRoots caches the results of join.
type joinedRoots = cache.Expiring[joinKey, *x509.CertPool]

type joinKey struct {
	authorities string
	roots       *x509.CertPool
}

// trusted returns the node's authorities with those of a destination.
func (d *dialer) trusted(a *Authorities) *x509.CertPool {
	key := joinKey{a.id(), d.roots.Load()}
	if a == nil {
		return key.roots
	}
	pool, ok := d.joined.Get(key)
	if !ok {
		pool = a.join(key.roots)
		d.joined.Add(key, pool)
	}
	return pool
}

// join adds the authorities to a copy of a pool; a nil pool is the system's.
func (a *Authorities) join(pool *x509.CertPool) *x509.CertPool {
	if pool != nil {
		pool = pool.Clone()
	} else {
		var err error
		if pool, err = x509.SystemCertPool(); err != nil {
			pool = x509.NewCertPool() // as for a machine that has none
		}
	}
	for _, c := range a.certificates {
		pool.AddCert(c)
	}
	return pool
}
