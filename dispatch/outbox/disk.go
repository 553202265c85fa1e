package outbox

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/fsm/model"
)

// The buckets of the file. A snapshot is their content in this order.
var (
	bucketMeta       = []byte("meta")       // names below → numbers
	bucketClaims     = []byte("claims")     // partition (1 byte) → owner, epoch
	bucketEvents     = []byte("events")     // seq → eventDisk
	bucketDeliveries = []byte("deliveries") // seq → the fixed part of a delivery
	bucketProgress   = []byte("progress")   // seq → progress; absent: never tried nor bundled
	bucketReceipts   = []byte("receipts")   // born → receipt
	bucketByEvent    = []byte("byEvent")    // hash of the account ‖ event id ‖ delivery seq → nothing
	bucketReplays    = []byte("replays")    // number → replay job

	bucketParts = []byte("parts") // first order → part of the settled ids; from feature level 2 on

	buckets = [][]byte{
		bucketMeta, bucketClaims, bucketEvents, bucketDeliveries, bucketProgress, bucketReceipts, bucketByEvent, bucketReplays,
		bucketParts,
	}
	// oldBuckets are in every file.
	oldBuckets = buckets[:8]

	// bucketFiles is not part of a snapshot: file of event ids → its part.
	bucketFiles = []byte("files")
)

// fileFormat is the format of the file and of snapshots as a whole; rows have
// their own.
const fileFormat = 5

var (
	metaIndex  = []byte("index")  // the file is the state after this log index
	metaTime   = []byte("time")   // log time, Unix ns
	metaSeq    = []byte("seq")    // next sequence number
	metaOrder  = []byte("order")  // next place in the order of settlement
	metaFormat = []byte("format") // of everything in the file
	metaDead   = []byte("dead")   // the latest DeadAt so far, Unix ns
	metaDue    = []byte("due")    // due time of the last replayed request, Unix ns

	metaLevel = []byte("level") // feature level; absent: 0
	// From feature level 2 on.
	metaEventIDs = []byte("eventIds") // what Remember set; 0: nothing
	metaCutUntil = []byte("cutUntil") // see idParts, Unix ns

	metaErasures = []byte("erasures") // how many have begun; absent: 0
	metaErased   = []byte("erased")   // the last erasure of each account, from feature level 4 on; absent: each erasure counts for all

	// From feature level 4 on, the bucket ends with the rows of the usage.
	metaSenders = []byte("senders") // the last Tally of each process

	// What Fence set; absent: there was none.
	metaGroup  = []byte("group")
	metaGroups = []byte("groups")

	// What Retain set; 0: nothing.
	metaDeadAge   = []byte("deadAge")
	metaDeadBytes = []byte("deadBytes")
	metaDeadCount = []byte("deadCount")
)

func seqKey(seq uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 0, 8), seq) }

func metaValue(v uint64) []byte { return seqKey(v) }

func readMeta(b *bolt.Bucket, name []byte) (uint64, error) {
	v, err := boltrow.Get(b, name)
	if err != nil || len(v) != 8 {
		return 0, errors.Join(fmt.Errorf("outbox: the file has no valid %s", name), err)
	}
	return binary.BigEndian.Uint64(v), nil
}

func encodeClaim(a model.Assignment) []byte {
	return codec.AppendUint(codec.AppendString(nil, a.Owner), a.Epoch)
}

func decodeClaim(b []byte) (model.Assignment, error) {
	r := codec.NewReader(b)
	a := model.Assignment{Owner: r.String(maxString), Epoch: r.Uint()}
	return a, r.Done()
}

// eventHead is the part of an event that is read at startup.
type eventHead struct {
	given bool // the id was given by the client, so there is or was a receipt
	size  int
	slot  uint16

	backdated bool
}

// The flags of an eventHead.
const (
	headGiven     = 1 << iota
	headBackdated // from feature level 5
)

func encodeEventRow(e *eventRow) []byte {
	b := make([]byte, 0, e.hot.size+boltrow.ChecksumBytes)
	b = append(b, format)
	flags := 0
	if e.hot.e.GivenID {
		flags |= headGiven
	}
	if e.hot.backdated {
		flags |= headBackdated
	}
	b = codec.AppendCount(b, flags)
	b = codec.AppendCount(b, e.size.int())
	b = codec.AppendUint(b, uint64(slotOf(e.hot.e.OrderingKey)))
	b = codec.AppendUint(b, uint64(e.hot.acceptedAt)) //nolint:gosec // never negative: unixNano and max
	b = codec.AppendUint(b, e.hot.configIndex)
	b = AppendEvent(b, &e.hot.e)
	if e.hot.firstAt > 0 {
		b = codec.AppendTime(b, fromNano(e.hot.firstAt))
	}
	return b
}

func readEventHead(r *codec.Reader) eventHead {
	var h eventHead
	if r.Byte() != format {
		r.Fail()
	}
	flags := r.Int(headGiven | headBackdated)
	h.given, h.backdated = flags&headGiven != 0, flags&headBackdated != 0
	h.size = r.Int(maxPayload)
	h.slot = uint16(r.Int(math.MaxUint16)) //nolint:gosec // bounded by Int
	return h
}

func decodeEventRow(b []byte) (*eventHot, error) {
	r := codec.NewReader(b)
	head := readEventHead(r)
	h := &eventHot{backdated: head.backdated, acceptedAt: int64(r.Uint()), configIndex: r.Uint()} //nolint:gosec // written from an int64
	h.e = ReadEvent(r)
	if r.More() {
		h.firstAt = unixNano(r.Time())
	}
	return h, r.Done()
}

// decodeEventDate returns the firstAt of an event's row, without copying its payload.
func decodeEventDate(b []byte) (firstAt int64, _ error) {
	r := codec.NewReader(b)
	readEventHead(r)
	r.Uint() // acceptedAt
	r.Uint() // configIndex
	readEnvelope(r)
	r.View(maxPayload)
	if r.More() {
		firstAt = unixNano(r.Time())
	}
	return firstAt, r.Done()
}

func encodeDelivery(d *newDelivery) []byte {
	b := codec.AppendUint([]byte{format}, d.eventSeq)
	b = codec.AppendString(b, d.account)
	b = codec.AppendString(b, d.row.id)
	return appendTarget(b, &d.row.target)
}

type deliveryDisk struct {
	eventSeq uint64
	account  string
	id       string
	target   Target
}

func decodeDelivery(b []byte) (deliveryDisk, error) {
	r := codec.NewReader(b)
	if r.Byte() != format {
		r.Fail()
	}
	d := deliveryDisk{eventSeq: r.Uint(), account: r.String(maxString), id: r.String(maxString)}
	d.target = readTarget(r)
	return d, r.Done()
}

// progress is the part of a delivery that changes.
type progress struct {
	status    uint8
	attempt   uint16
	base      uint16
	when      when
	series    series // zero: of the first series
	webhookID string
	failure   event.Failure // of a dead letter
	throttled Throttling    // of a retry
}

func encodeProgress(p progress) []byte {
	b := []byte{format, p.status}
	b = codec.AppendUint(b, uint64(p.attempt))
	b = codec.AppendUint(b, uint64(p.base))
	b = codec.AppendUint(b, uint64(p.when))      //nolint:gosec // never negative
	b = codec.AppendUint(b, uint64(p.series.at)) //nolint:gosec // never negative
	b = codec.AppendUint(b, p.series.pos)
	b = codec.AppendString(b, p.webhookID)
	if p.status == deadNo {
		b = codec.AppendString(b, p.failure.Outcome)
		b = codec.AppendCount(b, p.failure.StatusCode)
		b = codec.AppendString(b, p.failure.Error)
	}
	if p.throttled.Attempts > 0 {
		b = appendThrottling(b, p.throttled)
	}
	return b
}

func decodeProgress(b []byte) (progress, error) {
	r := codec.NewReader(b)
	if r.Byte() != format {
		r.Fail()
	}
	p := progress{
		status: r.Byte(), attempt: uint16(r.Int(math.MaxUint16)), base: uint16(r.Int(math.MaxUint16)), //nolint:gosec // bounded
		when: when(r.Uint()), series: series{at: int64(r.Uint()), pos: r.Uint()}, //nolint:gosec // checked below
	}
	p.webhookID = r.String(maxString)
	if p.status == deadNo {
		p.failure = readFailure(r)
	}
	if p.status == retryingNo && r.More() {
		p.throttled = readThrottling(r)
	}
	bundled := p.status == pendingNo && p.when > unassigned && p.attempt == 0 && p.series == series{}
	if !bundled && p.status != retryingNo && p.status != deadNo || p.when < 0 || p.series.at < 0 || p.base > p.attempt {
		r.Fail()
	}
	return p, r.Done()
}

func readFailure(r *codec.Reader) event.Failure {
	return event.Failure{Outcome: r.String(maxString), StatusCode: r.Int(maxNumber), Error: r.String(maxString)}
}

func encodeReceipt(rec *receipt) []byte {
	b := append(append(make([]byte, 0, 64), format), rec.key[:]...) // with room for the checksum
	b = append(b, rec.digest[:]...)
	b = codec.AppendUint(b, uint64(rec.forgetAt)) //nolint:gosec // never negative
	b = codec.AppendUint(b, rec.order)
	b = codec.AppendCount(b, rec.count.int())
	return codec.AppendCount(b, rec.pending.int())
}

func decodeReceipt(k, b []byte) (receipt, error) {
	r := codec.NewReader(b)
	rec := receipt{flags: onDisk}
	if r.Byte() != format || len(k) != 8 {
		r.Fail()
	} else {
		rec.born = binary.BigEndian.Uint64(k)
	}
	r.Fixed(rec.key[:])
	r.Fixed(rec.digest[:])
	rec.forgetAt = int64(r.Uint()) //nolint:gosec // written from an int64
	rec.order = r.Uint()
	rec.count = toUint24(r.Int(maxUint24))
	rec.pending = toUint24(r.Int(maxUint24))
	return rec, r.Done()
}

// delivery assembles a Delivery from its parts.
func (p progress) delivery(seq uint64, k LaneKey, id string, t Target, h *eventHot) Delivery {
	t.Partition = k.Partition
	d := Delivery{
		ID: id, Seq: seq, Partition: k.Partition, Destination: k.Destination, Target: t,
		Event: h.e, AcceptedAt: fromNano(h.acceptedAt), ConfigIndex: h.configIndex,
		Status: statuses[p.status], Attempt: int(p.attempt), WebhookID: p.webhookID,
		Base: int(p.base), SeriesAt: fromNano(h.acceptedAt), Throttled: p.throttled,
	}
	if h.firstAt > 0 {
		d.AcceptedAt = fromNano(h.firstAt)
	}
	if h.backdated {
		d.SeriesAt = d.AcceptedAt
	}
	if p.series.pos > 0 {
		d.SeriesAt = fromNano(p.series.at)
	}
	if !d.Status.Final() {
		d.Mark = p.when.mark()
	}
	if d.Status == event.StatusRetrying {
		d.NextAt = fromNano(p.when.dueAt())
	}
	if d.Status == event.StatusDead {
		d.Failure = displayFailure(p.failure)
	}
	return d
}

func encodeReplay(j *replay) []byte {
	b := codec.AppendUint([]byte{format}, uint64(j.cursor)) //nolint:gosec // never negative
	b = appendReplay(b, &j.job)
	if j.job.Filter.Walks() {
		b = codec.AppendString(b, j.cursorID)
	}
	return b
}

func decodeReplay(b []byte) (*replay, error) {
	r := codec.NewReader(b)
	if r.Byte() != format {
		r.Fail()
	}
	j := &replay{cursor: int64(r.Uint())} //nolint:gosec // checked below
	if j.job = readReplay(r); j.job.Filter.Walks() {
		j.cursorID = r.String(maxString)
	}
	if j.cursor < 0 {
		r.Fail()
	}
	return j, r.Done()
}
