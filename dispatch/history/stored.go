package history

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"strings"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
)

// stored is a record of a segment: an entry with its event.
type stored struct {
	made  int64
	event event.Event
	entry Entry
	// headers are those of the attempt in their stored form, once it has been read.
	headers []byte
	// same: the payload is in an earlier record of the segment.
	same bool
}

// The flags that begin the head of a record.
const (
	flagSame = 1 << iota
	flagErased
)

// appendHead encodes everything but the payload.
func (s *stored) appendHead(b []byte) []byte {
	var flags byte
	if s.same {
		flags |= flagSame
	}
	if s.event.Erased {
		flags |= flagErased
	}
	head := s.event
	head.Payload, head.Erased = nil, false
	headers := s.headers
	if headers == nil {
		headers = appendHeaders(make([]byte, 0, usualHeaders), s.event.ID, &s.entry)
	}
	return appendEntry(outbox.AppendEvent(codec.AppendTime(append(b, flags), s.entry.AcceptedAt), &head), &s.entry, headers)
}

// decodeStored reads a head. Sent is a part of it.
func decodeStored(made int64, head []byte) (s stored, err error) {
	r := codec.NewReader(head)
	flags, acceptedAt := r.Int(flagSame|flagErased), r.Time()
	s.event = outbox.ReadEvent(r)
	s.entry, s.headers = readEntry(r)
	s.made, s.same, s.event.Erased, s.entry.AcceptedAt = made, flags&flagSame != 0, flags&flagErased != 0, acceptedAt
	return s, r.Done()
}

// unpack restores the headers of the attempt.
func (s *stored) unpack() error {
	headers := s.headers
	s.headers = nil
	if s.entry.Attempt == nil || len(headers) == 0 {
		return nil
	}
	return headerContext{s.event.ID, s.entry.Attempt}.decode(headers)
}

// identity tells apart the events that have used one id.
type identity struct {
	account, id        string
	accepted, received int64
}

func (s *stored) identity() identity {
	return identity{s.event.Account, s.event.ID, instant(s.entry.AcceptedAt), instant(s.event.ReceivedAt)}
}

// batched reports whether the request of the attempt may have had other events too.
func (s *stored) batched() bool {
	return s.entry.Attempt != nil && !strings.HasPrefix(s.entry.Attempt.WebhookID, s.entry.DeliveryID)
}

// eraseEvent removes the payload and all that is made of it.
func (s *stored) eraseEvent() {
	s.event.Erase()
	s.same, s.entry.Sent = false, nil
	if s.entry.ProfileID == "" {
		s.entry.URL = "" // it came with the event
	}
}

// eraseAttempt removes what may repeat a payload of the request.
func (s *stored) eraseAttempt() {
	if a := s.entry.Attempt; a != nil {
		a.Erase()
	}
	s.headers, s.entry.Sent = nil, nil
}

func (s *stored) erase() {
	s.eraseEvent()
	s.eraseAttempt()
}

// answered reports whether eraseAttempt has something to remove.
func (s *stored) answered() bool {
	a := s.entry.Attempt
	return a != nil && len(a.Error)+len(a.Response)+len(a.RequestHeaders)+len(a.ResponseHeaders)+len(s.headers)+len(s.entry.Sent) > 0
}

// unlisted is the instant of an event that has no time.
const unlisted = math.MinInt64

// instant is a time in an index.
func instant(t time.Time) int64 {
	const most = math.MaxInt64/int64(time.Second) - 1
	switch {
	case t.IsZero():
		return unlisted
	case t.Unix() > most:
		return math.MaxInt64
	case t.Unix() < -most:
		return unlisted + 1
	}
	return t.UnixNano()
}

func timeOf(instant int64) time.Time {
	if instant == unlisted {
		return time.Time{}
	}
	return time.Unix(0, instant).UTC()
}

// hashOf is the hash by which records are found. Events with equal hashes are
// told apart by account and id.
func hashOf(account, id string) uint64 {
	var buf [256]byte
	b := binary.AppendUvarint(buf[:0], uint64(len(account)))
	sum := sha256.Sum256(append(append(b, account...), id...))
	return binary.BigEndian.Uint64(sum[:])
}

func accountHash(account string) uint64 { return hashOf(account, "") }

func (o *Options) eventHash(account, id string) uint32 { return uint32(o.hash(account, id) >> 32) }

// A tag lets a search pass over a record without reading it.
const (
	tagBare    = 1 << 15 // there is nothing left to erase
	tagStatus  = 7 << 12
	tagProfile = 1<<12 - 1
)

func tagOf(status event.Status, profileID string) (tag uint16) {
	for i, s := range [...]event.Status{event.StatusPending, event.StatusRetrying, event.StatusDelivered, event.StatusDead, event.StatusDropped} {
		if s == status {
			tag = uint16(i+1) << 12
		}
	}
	return tag | uint16(event.ValueHash([]byte(profileID))&tagProfile)
}

// noticeValue returns the index value that marks blocks with notices. An erasure reads these blocks whatever their
// times and ids.
func noticeValue() uint32 { return event.ValueHash([]byte(event.ChannelOperator)) }

// foldedValue returns the index value that marks an index whose values are normalized as a search compares them.
// Indexes of release 0.3 lack it.
func foldedValue() uint32 { return event.ValueHash([]byte("\x00folded")) }

// keyedValue returns the index value that marks an index with the keys of package timeline. Indexes up to
// release 0.5 lack it.
func keyedValue() uint32 { return event.ValueHash([]byte("\x00keyed")) }

// index sets what the index keeps of a record.
func (s *stored) index(r *segment.Record, o *Options) {
	e := &s.entry
	r.Key = segment.Key{Account: accountHash(s.event.Account), At: instant(e.AcceptedAt), Event: o.eventHash(s.event.Account, s.event.ID), Tag: tagOf(e.Status, e.ProfileID)}
	if s.event.Erased && !s.answered() {
		r.Key.Tag |= tagBare
	}
	r.Values = append(r.Values[:0], event.ValueHash([]byte(e.DeliveryID)), event.ValueHash([]byte(e.URL)))
	if a := e.Attempt; a != nil && a.WebhookID != e.DeliveryID {
		r.Values = append(r.Values, event.ValueHash([]byte(a.WebhookID)))
	}
	if s.event.Channel == event.ChannelOperator {
		r.Values = append(r.Values, noticeValue())
	}
	r.Values = append(timeline.AppendEventKeys(r.Values, &s.event), timeline.StatusKey(e.Status))
	r.Values = timeline.AppendDeliveryKeys(r.Values, e.ProfileID, e.SubscriptionIDs...)
	r.Key.Sign, _ = timeline.Sign(&s.event, e.SubscriptionIDs...)
	if !s.same {
		for hash := range s.event.ValueHashes {
			r.Values = append(r.Values, hash)
		}
	}
}

// describe is index for a record that has been read.
func (l *Log) describe(r *segment.Record) {
	s, _ := decodeStored(r.Made, r.Head) // what cannot be read belongs to nobody
	s.event.Payload = r.Body
	s.index(r, &l.opts)
}
