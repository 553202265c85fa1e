package event

import (
	"crypto/sha256"
	"encoding/binary"
)

// identityVersion is the first thing hashed, by which an Identity differs from a Digest.
const identityVersion = "belfry event v2"

// Identity is a SHA-256 over what makes an event the event it is: two events of
// one account with the same id and identity are the same event. How its payload
// is spelled does not count (order of members, escapes, 1.0 for 1), nor does a
// webhook without a URL or content type that is to be notified, as it is anyway.
// OccurredAt does not count either: a sender that builds an event again may
// stamp it again. The first bytes are zeros, see IsIdentity.
func Identity(e *Event) (sum [32]byte) {
	webhook := "notify"
	if e.Suppressed() {
		webhook = "silent"
	}
	w := rewriters.Get().(*rewriter)
	defer rewriters.Put(w)
	sum = digest(appendTexts(make([]byte, 0, usualTexts), identityVersion, e), webhook, e.Webhook, w.canonical(e.Payload))
	clear(sum[:identityZeros])
	return sum
}

// identityZeros is how many zeros an identity begins with.
const identityZeros = 2

// usualTexts bytes hold what is hashed of most events beside their payload.
const usualTexts = 512

// digest hashes b, the webhook and the payload.
func digest(b []byte, webhook string, w *Webhook, payload []byte) (sum [32]byte) {
	var url, contentType string
	if w != nil {
		url, contentType = w.URL, w.ContentType
	}
	b = appendMember(appendMember(appendMember(b, webhook), url), contentType)
	h := sha256.New()
	h.Write(binary.BigEndian.AppendUint64(b, uint64(len(payload))))
	h.Write(payload)
	h.Sum(sum[:0])
	return sum
}

// appendTexts appends the version and the plain text members.
func appendTexts(b []byte, version string, e *Event) []byte {
	for _, s := range []string{
		version, e.Account, e.ID, e.Channel, e.Name, e.Format, e.ApplicationID, e.EntityID, e.CallsConfigurationID,
		e.Resource, e.User, e.OrderingKey,
	} {
		b = appendMember(b, s)
	}
	return b
}

// appendMember appends s with its length before it, so that no two lists of
// members run together to the same bytes.
func appendMember(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint64(b, uint64(len(s))), s...)
}
