// This file reads old data: the digests with which release 0.1 remembered event ids, the search index
// that release 0.3 wrote, and the XML form of the events that releases 0.1 to 0.3 accepted.

package event

import (
	"encoding/binary"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// IsIdentity tells an Identity from a Digest by its first bytes. It errs for one
// digest in 65,536.
func IsIdentity(digest [16]byte) bool { return [identityZeros]byte(digest[:]) == [identityZeros]byte{} }

const digestVersion = "belfry event v1"

// Digest is a SHA-256 over an event as it was sent: everything but ReceivedAt.
// Event ids that were accepted below feature level 2 are remembered with it.
// Instants count, not their zones; of the payload, white space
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

// UnfoldedHashes is Hashes for an index of release 0.3, which has each value only as it was posted.
// It adds the term as it was typed, and with the white space that is usual around a value.
func (t Term) UnfoldedHashes() []uint32 {
	hashes := append(t.Hashes(), ValueHash([]byte(t.typed)), ValueHash([]byte(strings.TrimSpace(t.typed))))
	for _, before := range []string{"", " "} {
		for _, after := range []string{"", " ", "  ", "\n", "\r\n", "\t", "\u00a0", "\u200b"} {
			hashes = append(hashes, ValueHash([]byte(before+t.String()+after)))
		}
	}
	slices.Sort(hashes)
	return slices.Compact(hashes)
}

// xmlChanged reports whether release 0.3 has another XML form for the event, or none.
func (e *Event) xmlChanged() bool {
	return e.Name == "DELIVERY" && (e.Channel == "ZALO" || e.Channel == model.ChannelInstagram) || e.Name == "CAP_CHECK" && e.Channel == "RCS"
}

// XMLForm returns the result that model.XMLForm had when the event was accepted.
func (e *Event) XMLForm() (root, item string, ok bool) {
	switch {
	case e.RevisedXML || !e.xmlChanged():
		return model.XMLForm(e.Channel, e.Name)
	case e.Channel == "ZALO":
		return model.XMLForm("SMS", e.Name)
	}
	return "", "", false
}
