// Package seal encrypts the secrets of accounts before they are proposed to raft, and decrypts
// them where they are used. A [Ring] holds the node's master keys, and a [Sealer] encrypts and
// decrypts with them. See DESIGN.md.
package seal

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

// RingFile names the file in a data directory where a node keeps the master keys that it has
// made, or was given by its cluster.
const RingFile = "master.keys"

// Limits of a key ring.
const (
	MaxRingKeys = 64
	MaxRingSize = 16 << 10 // bytes of the file

	keySize    = 32
	ringHeader = "belfry-master-keys 1"
)

// Ring is a master key ring: numbered AES-256 keys, of which the highest
// number wraps new data keys and all unwrap. It does not change after it was
// made and is safe for concurrent use. It prints as [redacted].
type Ring struct {
	keys []ringKey // by id, ascending; at least one
	lost []uint32  // numbers of keys that are gone for good, ascending
}

type ringKey struct {
	id  uint32
	key []byte
	gcm cipher.AEAD
}

// NewRing makes a ring with one new random key.
func NewRing() (*Ring, error) { return (&Ring{}).Rotated() }

// Rotated returns a ring with one more random key, which wraps from then on.
func (r *Ring) Rotated() (*Ring, error) {
	if len(r.keys)+len(r.lost) >= MaxRingKeys {
		return nil, fmt.Errorf("the key ring is full: it holds at most %d keys", MaxRingKeys)
	}
	next := r.last() + 1
	if next == 0 {
		return nil, errors.New("the key ring has no key numbers left")
	}
	key := make([]byte, keySize)
	_, _ = rand.Read(key) // never fails: crypto/rand stops the program instead
	k, err := newRingKey(next, key)
	if err != nil {
		return nil, err
	}
	return &Ring{keys: append(append([]ringKey(nil), r.keys...), k), lost: r.lost}, nil
}

// last is the highest number of the ring, 0 for an empty one.
func (r *Ring) last() (id uint32) {
	if n := len(r.keys); n > 0 {
		id = r.keys[n-1].id
	}
	if n := len(r.lost); n > 0 {
		id = max(id, r.lost[n-1])
	}
	return id
}

func newRingKey(id uint32, key []byte) (ringKey, error) {
	gcm, err := newGCM(key)
	return ringKey{id: id, key: key, gcm: gcm}, err
}

func newGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// ParseRing reads the text form of a ring: a header line, then one line
// "<number> <base64 of 32 bytes>" per key in ascending order, or "<number> lost"
// for one that is gone for good, without which a node shall start. Empty lines
// and lines that begin with # are skipped. Errors name the line, never its text.
func ParseRing(b []byte) (*Ring, error) {
	if len(b) > MaxRingSize {
		return nil, fmt.Errorf("a key ring has at most %d bytes", MaxRingSize)
	}
	var r Ring
	header := false
	for i, text := range strings.Split(string(model.PlainText(b)), "\n") {
		line, text := i+1, strings.TrimSpace(text)
		if text == "" || strings.HasPrefix(text, "#") {
			continue
		}
		if !header {
			if text != ringHeader {
				return nil, fmt.Errorf("line %d: a key ring begins with the line %q", line, ringHeader)
			}
			header = true
			continue
		}
		k, err := parseKey(text)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		switch {
		case r.last() >= k.id:
			return nil, fmt.Errorf("line %d: key numbers must be in ascending order", line)
		case len(r.keys)+len(r.lost) >= MaxRingKeys:
			return nil, fmt.Errorf("line %d: a key ring holds at most %d keys", line, MaxRingKeys)
		}
		if k.gcm == nil {
			r.lost = append(r.lost, k.id)
		} else {
			r.keys = append(r.keys, k)
		}
	}
	if len(r.keys) == 0 {
		return nil, errors.New("the key ring holds no key")
	}
	return &r, nil
}

// lostKey stands in the place of a key that is gone for good.
const lostKey = "lost"

// parseKey reads a line. A lost key has no gcm.
func parseKey(text string) (ringKey, error) {
	num, enc, ok := strings.Cut(text, " ")
	if !ok {
		return ringKey{}, errors.New("a key is written as \"<number> <base64>\"")
	}
	id, err := strconv.ParseUint(num, 10, 32)
	if err != nil || id == 0 {
		return ringKey{}, errors.New("the number of a key must be between 1 and 4294967295")
	}
	enc = strings.TrimSpace(enc)
	if enc == lostKey {
		return ringKey{id: uint32(id)}, nil
	}
	key, err := base64.StdEncoding.Strict().DecodeString(enc)
	if err != nil || len(key) != keySize {
		return ringKey{}, fmt.Errorf("a key must be the base64 of %d bytes", keySize)
	}
	return newRingKey(uint32(id), key)
}

// Bytes returns the text form, which ParseRing reads. It holds the keys in
// the clear: it belongs in a file with mode 0600 and nowhere else.
func (r *Ring) Bytes() []byte {
	var b bytes.Buffer
	b.WriteString(ringHeader + "\n# Keep this file secret and backed up: without it no stored secret can be read.\n")
	lost := r.lost
	for _, k := range r.keys {
		for len(lost) > 0 && lost[0] < k.id {
			fmt.Fprintf(&b, "%d %s\n", lost[0], lostKey)
			lost = lost[1:]
		}
		b.WriteString(k.line())
	}
	for _, id := range lost {
		fmt.Fprintf(&b, "%d %s\n", id, lostKey)
	}
	return b.Bytes()
}

func (k ringKey) line() string {
	return fmt.Sprintf("%d %s\n", k.id, base64.StdEncoding.EncodeToString(k.key))
}

// LoadRing reads a ring from a file, which only its owner may write, and besides only a
// group of this process may read. The error wraps fs.ErrNotExist when there is none.
func LoadRing(path string) (*Ring, error) {
	f, err := os.Open(path) //nolint:gosec // the path is the operator's own setting
	if err != nil {
		return nil, fmt.Errorf("open the key ring: %w", err)
	}
	defer func() { _ = f.Close() }()
	r, _, err := readRing(f, path, datafile.CheckPrivate)
	return r, err
}

// readRing reads a ring and its text from an open file, if private accepts that.
func readRing(f *os.File, path string, private func(string, fs.FileInfo) error) (*Ring, []byte, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, nil, fmt.Errorf("stat the key ring: %w", err)
	}
	if !info.Mode().IsRegular() {
		return nil, nil, fmt.Errorf("the key ring %s is not a regular file", path)
	}
	if err := private(path, info); err != nil {
		return nil, nil, fmt.Errorf("the key ring %s %w", path, err)
	}
	b, err := io.ReadAll(io.LimitReader(f, MaxRingSize+1))
	if err != nil {
		return nil, nil, fmt.Errorf("read the key ring: %w", err)
	}
	r, err := ParseRing(b)
	if err != nil {
		return nil, nil, fmt.Errorf("key ring %s: %w; if it is damaged, move it aside and put a copy in its place, with mode 0600: your own, or the master key file of another node. A new key cannot decrypt stored secrets", path, err)
	}
	return r, b, nil
}

// CreateRing makes a ring with one new key and writes it as WriteRing does.
func CreateRing(path string) (*Ring, error) {
	r, err := NewRing()
	if err != nil {
		return nil, err
	}
	return r, WriteRing(path, r)
}

// WriteRing writes r to a new file with mode 0600: all of it or nothing, on
// disk when it returns. It never overwrites; the error wraps fs.ErrExist.
func WriteRing(path string, r *Ring) error {
	switch err := datafile.Create(path, r.Bytes()); {
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("the key ring %s exists already and is not overwritten: %w", path, fs.ErrExist)
	case err != nil:
		return fmt.Errorf("write the key ring: %w", err)
	}
	return nil
}

// Derive makes n bytes that depend on the oldest key of the ring and on label. Every node with the
// same ring derives the same, and adding a key changes nothing.
func (r *Ring) Derive(label string, n int) []byte { return r.keys[0].derive(label, n) }

func (k ringKey) derive(label string, n int) []byte {
	b, err := hkdf.Key(sha256.New, k.key, []byte("belfry derive v1"), label, n)
	if err != nil {
		panic("seal: derive: " + err.Error())
	}
	return b
}

// String implements fmt.Stringer with the redacted form.
func (*Ring) String() string { return "[redacted]" }

// Format implements fmt.Formatter so that no verb prints a key.
func (*Ring) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "[redacted]") }

func (r *Ring) newest() ringKey { return r.keys[len(r.keys)-1] }

func (r *Ring) byID(id uint32) (ringKey, bool) {
	for _, k := range r.keys {
		if k.id == id {
			return k, true
		}
	}
	return ringKey{}, false
}
