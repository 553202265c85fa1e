package attemptlog

import (
	"bytes"
	"hash/crc32"
	"math"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// Sent is the body of a request as the log keeps it, from feature level 3 on. The log has
// the payloads anyway, so it holds only what stands between them. A body in XML, or of a
// transform, contains none and is kept whole.
type Sent []byte

// The first byte of a Sent.
const (
	// sentParts: the checksum of the body and the number of its payloads; for each the bytes
	// before it and the id of its event, empty for the first; then the rest.
	sentParts = iota + 1
	// sentWith: the id of the event whose entry of the same request has the parts.
	sentWith
)

// maxBetween is how far behind the previous payload the next one is looked for.
const maxBetween = 64

// Describe returns the Sent for the entry of a request's first event, and for those of the others.
func Describe(body []byte, events []*event.Event) (first, others Sent) {
	parts := make([]byte, 0, maxBetween)
	rest, n := body, 0
	for _, e := range events {
		at := bytes.Index(rest[:min(len(rest), maxBetween+len(e.Payload))], e.Payload)
		if at < 0 {
			break
		}
		id := e.ID
		if n == 0 {
			id = ""
		}
		parts = codec.AppendString(codec.AppendBytes(parts, rest[:at]), id)
		rest, n = rest[at+len(e.Payload):], n+1
	}
	first = append(make(Sent, 0, len(parts)+len(rest)+16), sentParts)
	first = codec.AppendCount(codec.AppendUint(first, uint64(crc32.ChecksumIEEE(body))), n)
	if len(events) > 1 {
		others = codec.AppendString([]byte{sentWith}, events[0].ID)
	}
	return codec.AppendBytes(append(first, parts...), rest), others
}

// Body returns the body of a request; false: it, or one of its events, is not kept.
//
// INV attemptlog-body-exact: it has the bytes that were sent, or is not returned.
func (l *Log) Body(q event.RequestRef) (body []byte, kept bool, err error) {
	defer l.turn(q.Account)()
	if err := l.Flush(); err != nil {
		return nil, false, err
	}
	l.fileMu.Lock()
	defer l.fileMu.Unlock()
	if l.closed {
		return nil, false, nil
	}
	err = l.repaired(func() error {
		return l.db.View(func(tx *bolt.Tx) error {
			body, kept = l.view(tx).body(q)
			return nil
		})
	})
	return body, kept && err == nil, err
}

func (v *view) body(q event.RequestRef) (body []byte, kept bool) {
	sent, _, segment := v.member(q, 0)
	r := codec.NewReader(sent)
	if r.Byte() == sentWith {
		q.EventID = r.String(maxField)
		sent, _, segment = v.member(q, 0)
	}
	if r = codec.NewReader(sent); r.Byte() != sentParts {
		return nil, false
	}
	sum, first := r.Uint(), q.EventID
	for range r.Count() {
		body = append(body, r.Bytes(maxCount)...)
		if q.EventID = r.String(maxField); q.EventID == "" {
			q.EventID = first
		}
		_, rec, _ := v.member(q, segment) // the entries of a request are written in their order
		e, _, err := decodeEvent(rec)
		if err != nil {
			return nil, false
		}
		body = append(body, e.Payload...)
	}
	body = append(body, r.Bytes(maxCount)...)
	return body, r.Done() == nil && sum <= math.MaxUint32 && uint32(sum) == crc32.ChecksumIEEE(body)
}

// member finds the entry that an event has of a request, from a segment on. It returns its
// Sent, the record of the event beside it, and their segment.
func (v *view) member(q event.RequestRef, from int) (sent Sent, of []byte, segment int) {
	hash := v.l.opts.hash(q.Account, q.EventID)
	for segment = from; segment < len(v.l.segments); segment++ {
		p := v.part(segment)
		for _, place := range v.find(p, hash) {
			number := p.segment.first + uint64(place)
			distance, b := p.get(number)
			if distance == 0 {
				continue
			}
			e, _, err := decodeEntry(b)
			if err != nil || e.Attempt == nil || e.Attempt.WebhookID != q.WebhookID || !e.Attempt.At.Equal(q.At) {
				continue
			}
			_, of = p.get(number - distance)
			if is, _ := isOf(of, q.Account, q.EventID); is { // INV attemptlog-accounts-separate
				return e.Sent, of, segment
			}
		}
	}
	return nil, nil, 0
}
