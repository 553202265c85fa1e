package seal

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"example.com/belfry/fsm/model"
)

// MaxSecretSize is how long one secret may be, in bytes.
const MaxSecretSize = 64 << 10

// maxErasureSize replaces MaxSecretSize for the terms of an erasure. The longest list of terms fits,
// and its envelope fits into a command.
const maxErasureSize = 2 << 20

const (
	version  = 1
	dekIDLen = 8
	nonceLen = 12
	tagLen   = 16

	wrappedHead  = 1 + 4 + dekIDLen
	envelopeHead = 1 + dekIDLen

	maxCachedKeys = 10_000
)

// The errors of this package. None carries a value.
var (
	// ErrNoDataKey is returned for an account that has no data key.
	ErrNoDataKey = errors.New("the account has no data key")
	// ErrUnknownKey is returned when the master key that wrapped a data key is
	// not in this node's ring.
	ErrUnknownKey = errors.New("the master key that is needed is not in the key ring of this node")
	// ErrOpen is returned for an envelope that is damaged, was altered, or was
	// sealed for another place or under another key.
	ErrOpen = errors.New("the sealed value cannot be opened")
	// ErrTooLong is returned for a secret over MaxSecretSize.
	ErrTooLong = fmt.Errorf("a secret has at most %d bytes", MaxSecretSize)
)

// Sealer seals and opens secrets under the data keys of accounts. It is safe
// for concurrent use.
type Sealer struct {
	ring    atomic.Pointer[Ring]
	dataKey func(account string) (model.Sealed, bool)

	mu    sync.Mutex
	cache *simplelru.LRU[string, *dataKey] // by account
}

type dataKey struct {
	wrapped model.Sealed
	id      [dekIDLen]byte
	gcm     cipher.AEAD
	signing []byte // what signing secrets are derived from, see signing.go
}

// NewSealer makes a Sealer. The function wrapped gives the wrapped data key of
// an account; its answer is not kept beyond the next change of it.
func NewSealer(r *Ring, wrapped func(account string) (model.Sealed, bool)) *Sealer {
	cache, _ := simplelru.NewLRU[string, *dataKey](maxCachedKeys, nil) // fails only for a size below 1
	s := &Sealer{dataKey: wrapped, cache: cache}
	s.ring.Store(r)
	return s
}

// SetRing has the Sealer work with another ring from now on.
func (s *Sealer) SetRing(r *Ring) {
	s.ring.Store(r)
	s.Forget() // a key that was taken out opens nothing any more
}

// Forget drops the data keys that are kept in the clear, those of deleted accounts
// among them. The others are unwrapped again when they are needed.
func (s *Sealer) Forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cache.Purge()
}

// master is the key that wraps new data keys: the one that wraps that of the
// operator's account, which a rotation changes first. The newest of this ring may
// not have reached the other nodes yet.
func (s *Sealer) master() ringKey {
	r := s.ring.Load()
	if wrapped, ok := s.dataKey(model.DefaultAccount); ok {
		if id, ok := WrappedBy(wrapped); ok {
			if k, ok := r.byID(id); ok {
				return k
			}
		}
	}
	return r.newest()
}

// NewDataKey makes a random data key for account, wrapped by the master key that
// the cluster uses; the first one by the newest of the ring. It becomes the
// account's once it is stored as Account.DataKey.
func (s *Sealer) NewDataKey(account string) model.Sealed {
	var plain [keySize]byte
	defer clear(plain[:])
	var id [dekIDLen]byte
	_, _ = rand.Read(id[:]) // never fails
	_, _ = rand.Read(plain[:])
	return s.master().wrap(account, id, plain[:])
}

// Rewrap gives the same data key of account, wrapped by another master key of
// the ring. What was sealed under it stays readable.
func (s *Sealer) Rewrap(account string, wrapped model.Sealed, master uint32) (model.Sealed, error) {
	r := s.ring.Load()
	k, ok := r.byID(master)
	if !ok {
		return nil, ErrUnknownKey
	}
	plain, id, err := r.unwrap(account, wrapped)
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	return k.wrap(account, id, plain), nil
}

func (k ringKey) wrap(account string, id [dekIDLen]byte, plain []byte) model.Sealed {
	head := make([]byte, wrappedHead, wrappedHead+nonceLen+keySize+tagLen)
	head[0] = version
	binary.BigEndian.PutUint32(head[1:], k.id)
	copy(head[5:], id[:])
	return k.gcm.Seal(head, nil, plain, wrapData(account, head)) //nolint:gosec // the AEAD makes a random nonce itself
}

// Seal encrypts one secret for one place: the field of the object id of kind
// in account.
func (s *Sealer) Seal(account string, kind model.Entity, id string, field model.SecretField, plain model.Secret) (model.Sealed, error) {
	text := plain.Reveal()
	if len(text) > maxErasureSize || len(text) > MaxSecretSize && kind != model.EntityErasure {
		return nil, ErrTooLong
	}
	k, err := s.key(account)
	if err != nil {
		return nil, err
	}
	head := make([]byte, 0, envelopeHead+nonceLen+len(text)+tagLen)
	head = append(append(head, version), k.id[:]...)
	return k.gcm.Seal(head, nil, []byte(text), placeData(account, kind, id, field)), nil //nolint:gosec // the AEAD makes a random nonce itself
}

// Open decrypts what Seal made for the same place. INV seal-bound-to-place, seal-error-yields-nothing: an
// envelope from elsewhere, and anything damaged, is ErrOpen.
func (s *Sealer) Open(account string, kind model.Entity, id string, field model.SecretField, sealed model.Sealed) (model.Secret, error) {
	if len(sealed) < envelopeHead+nonceLen+tagLen || sealed[0] != version {
		return model.Secret{}, ErrOpen
	}
	k, err := s.key(account)
	if err != nil {
		return model.Secret{}, err
	}
	if !bytes.Equal(sealed[1:envelopeHead], k.id[:]) {
		return model.Secret{}, ErrOpen
	}
	b, err := k.gcm.Open(nil, nil, sealed[envelopeHead:], placeData(account, kind, id, field))
	if err != nil {
		return model.Secret{}, ErrOpen
	}
	defer clear(b)
	return model.NewSecret(string(b)), nil
}

// key returns the account's data key, unwrapped.
func (s *Sealer) key(account string) (*dataKey, error) {
	wrapped, ok := s.dataKey(account)
	if !ok || len(wrapped) == 0 {
		return nil, ErrNoDataKey
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if k, ok := s.cache.Get(account); ok && bytes.Equal(k.wrapped, wrapped) {
		return k, nil
	}
	plain, id, err := s.ring.Load().unwrap(account, wrapped)
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	gcm, err := newGCM(plain)
	if err != nil {
		return nil, ErrOpen
	}
	k := &dataKey{wrapped: bytes.Clone(wrapped), id: id, gcm: gcm, signing: signingKey(plain)}
	s.cache.Add(account, k)
	return k, nil
}

// unwrap gives a data key in the clear, which the caller wipes.
func (r *Ring) unwrap(account string, wrapped model.Sealed) (plain []byte, id [dekIDLen]byte, err error) {
	master, ok := WrappedBy(wrapped)
	if !ok {
		return nil, id, ErrOpen
	}
	kek, ok := r.byID(master)
	if !ok {
		return nil, id, ErrUnknownKey
	}
	head := wrapped[:wrappedHead]
	if plain, err = kek.gcm.Open(nil, nil, wrapped[wrappedHead:], wrapData(account, head)); err != nil {
		return nil, id, ErrOpen
	}
	return plain, [dekIDLen]byte(head[5:]), nil
}

// WrappedBy gives the number of the master key that wraps a data key. It is not
// ok when this is no wrapped data key.
func WrappedBy(wrapped model.Sealed) (master uint32, ok bool) {
	if len(wrapped) != wrappedHead+nonceLen+keySize+tagLen || wrapped[0] != version {
		return 0, false
	}
	return binary.BigEndian.Uint32(wrapped[1:5]), true
}

func wrapData(account string, head []byte) []byte {
	return additional("belfry data key", account, string(head))
}

func placeData(account string, kind model.Entity, id string, field model.SecretField) []byte {
	return additional("belfry field", account, string(kind), id, string(field), string([]byte{version}))
}

// additional joins the parts with their lengths, so that no two lists of parts
// give the same bytes.
func additional(parts ...string) []byte {
	var b []byte
	for _, p := range parts {
		b = binary.AppendUvarint(b, uint64(len(p)))
		b = append(b, p...)
	}
	return b
}
