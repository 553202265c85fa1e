package event

import (
	"crypto/sha256"
	"encoding/binary"
)

// The first thing hashed, by which the digests of two forms differ.
const (
	digestVersion   = "belfry event v1"
	identityVersion = "belfry event v2"
)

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

// IsIdentity tells an Identity from a Digest by its first bytes. It errs for one
// digest in 65,536.
func IsIdentity(digest [16]byte) bool { return [identityZeros]byte(digest[:]) == [identityZeros]byte{} }

// Digest is a SHA-256 over an event as it was sent: everything but ReceivedAt.
// Below feature level 2 event ids are remembered with it, so that the released
// build agrees. Instants count, not their zones; of the payload, white space
// between tokens does not count once Decode removed it, all else does.
func Digest(e *Event) (sum [32]byte) {
	var at []byte
	if !e.OccurredAt.IsZero() {
		at = binary.BigEndian.AppendUint64(at, uint64(e.OccurredAt.Unix()))       //nolint:gosec // any bits will do
		at = binary.BigEndian.AppendUint32(at, uint32(e.OccurredAt.Nanosecond())) //nolint:gosec // below 1e9
	}
	webhook := "none"
	if w := e.Webhook; w != nil {
		switch {
		case w.Notify == nil:
			webhook = "default"
		case *w.Notify:
			webhook = "notify"
		default:
			webhook = "silent"
		}
	}
	return digest(appendMember(appendTexts(make([]byte, 0, usualTexts), digestVersion, e), string(at)), webhook, e.Webhook, e.Payload)
}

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
