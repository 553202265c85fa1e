package dispatch

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// MaxBatchBytes limits the body of a request with several payloads. A single
// payload may be larger.
const MaxBatchBytes = 1 << 20

// webhookIDPrefix marks the webhook-id of a request with several deliveries.
const webhookIDPrefix = "bat_"

// request is the content of one HTTP request, without its destination.
type request struct {
	deliveries []outbox.Delivery
	webhookID  string
	ahead      bool   // it is only bundled: its turn has not come
	fresh      bool   // it must be sent on a new connection
	rendered   []byte // its body, from its attempt until that is recorded; nil: there was none
	out        outgoing
	whole      []byte         // its body, if the destination takes no envelope
	permit     func() bool    // checked right before it is written; nil: always permitted
	buffer     *requestBuffer // nil: the body is allocated
}

// group is the event group of all its deliveries.
func (q *request) group() int { return q.deliveries[0].Group }

// grouping limits what a request may carry.
type grouping struct {
	limit    int // deliveries
	maxBytes int // size of the body
	inOrder  bool
	alone    bool // also deliveries that batch, or were sent together before
	// frontier marks the deliveries that a previous owner may have sent alone.
	// They go alone.
	frontier outbox.Frontier
	written  map[string]bool // ids of those that this node may have sent alone
	refused  idSet           // webhook-ids of batches that go in parts
	bucket   int             // deliveries in a part, at most
}

// sentAlone reports whether a receiver may have the delivery under its own id, without a record of that.
func (g *grouping) sentAlone(d *outbox.Delivery) bool { return g.frontier.Holds(d) || g.written[d.ID] }

// takeBatch takes the next request from a lane's queue: deliveries that were
// sent or bundled together stay together; otherwise it is the head of the queue
// and whatever of its family is queued, in order of acceptance. inOrder: only
// what follows the head without a gap.
//
// INV dispatch-webhook-id-stable: a retry has the members and the webhook-id of
// the first attempt. If a member is missing, because it was dropped or is still
// in flight since its partition left and returned, the rest gets another id:
// receivers may rely on an id to stand for the same body.
//
// A batch that was refused is split, see partOf.
func takeBatch(queue []outbox.Delivery, g grouping) (request, []outbox.Delivery) {
	head := &queue[0]
	if g.alone || !head.Event.Batches() || g.sentAlone(head) {
		return request{deliveries: queue[:1:1], webhookID: newWebhookID(queue[:1])}, queue[1:]
	}
	size := overhead(head) + len(head.Event.Payload)
	with := func(d *outbox.Delivery, n int) bool {
		switch {
		case d.WebhookID != head.WebhookID:
			return false
		case head.WebhookID != "":
			return true
		}
		return n < g.limit && size+1+len(d.Event.Payload) <= g.maxBytes && sameFamily(head, d) && !g.sentAlone(d)
	}
	var members []int
	for i := range queue {
		if i == 0 || (!g.inOrder || i == len(members)) && with(&queue[i], len(members)) {
			members = append(members, i)
			if i > 0 {
				size += 1 + len(queue[i].Event.Payload)
			}
		}
	}
	q, rest := pick(queue, members)
	// The order of the queue depends on what this owner did before. The body
	// and the id of the request must not: the next owner has to produce the
	// same.
	//mutant:members-as-queued
	slices.SortStableFunc(q.deliveries, func(a, b outbox.Delivery) int { return cmp.Compare(a.Seq, b.Seq) })
	q.webhookID = newWebhookID(q.deliveries)
	if n := g.partOf(len(q.deliveries), head.WebhookID, q.webhookID); n < len(q.deliveries) {
		rest = slices.Concat(q.deliveries[n:], rest)
		q.deliveries = q.deliveries[:n:n]
		q.webhookID = newWebhookID(q.deliveries)
	}
	return q, rest
}

// pick splits a queue into the members of a request, given by their indexes,
// and the rest. It does not copy if the members come first.
func pick(queue []outbox.Delivery, members []int) (q request, rest []outbox.Delivery) {
	n := len(members)
	if members[n-1] == n-1 {
		return request{deliveries: queue[:n:n]}, queue[n:]
	}
	q.deliveries = make([]outbox.Delivery, 0, n)
	rest = make([]outbox.Delivery, 0, len(queue)-n)
	for i := range queue {
		if len(q.deliveries) < n && members[len(q.deliveries)] == i {
			q.deliveries = append(q.deliveries, queue[i])
		} else {
			rest = append(rest, queue[i])
		}
	}
	return q, rest
}

// unbundled reports whether the request has to be recorded in the outbox before
// it is sent. A single delivery under its own id does not need a record.
func (q *request) unbundled() bool {
	have := q.deliveries[0].WebhookID  // the same for all members, see takeBatch
	if triedAsForm(&q.deliveries[0]) { // a form is sent alone, under its delivery id with a suffix
		return false
	}
	//mutant:request-not-on-record
	return q.webhookID != have && (have != "" || len(q.deliveries) > 1)
}

// bundle is the record to make before the request is sent.
func (q *request) bundle(epoch uint64) outbox.Bundle {
	b := outbox.Bundle{
		Partition: q.deliveries[0].Partition, Epoch: epoch, WebhookID: q.webhookID,
		Members: make([]outbox.Member, len(q.deliveries)),
	}
	for i := range q.deliveries {
		b.Members[i] = outbox.Member{DeliveryID: q.deliveries[i].ID, Mark: q.deliveries[i].Mark}
	}
	return b
}

// groupBytes is the minimum size of a request that begins with the delivery at
// i: it includes everything that was sent together with it before.
func groupBytes(queue []outbox.Delivery, i int) int {
	head := &queue[i]
	n := overhead(head) + len(head.Event.Payload)
	if head.WebhookID == "" || !head.Event.Batches() {
		return n
	}
	for j := range queue {
		if j != i && queue[j].WebhookID == head.WebhookID {
			n += 1 + len(queue[j].Event.Payload)
		}
	}
	return n
}

// size estimates the size of the body.
func (q *request) size() int {
	n := overhead(&q.deliveries[0])
	for i := range q.deliveries {
		n += 1 + len(q.deliveries[i].Event.Payload)
	}
	return n
}

func sameFamily(a, b *outbox.Delivery) bool {
	return a.Event.Channel == b.Event.Channel && a.Event.Name == b.Event.Name && a.Event.Counted == b.Event.Counted && a.Event.RevisedXML == b.Event.RevisedXML &&
		a.Event.Batches() == b.Event.Batches() && a.Event.Format == b.Event.Format && a.Target.ContentType == b.Target.ContentType &&
		a.Target.URL == b.Target.URL
}

// newWebhookID is the delivery's own id if it travels alone, else a hash of the
// members.
func newWebhookID(ds []outbox.Delivery) string {
	if len(ds) == 1 {
		return ds[0].ID
	}
	h := sha256.New()
	for i := range ds {
		h.Write([]byte(ds[i].ID))
		h.Write([]byte{0})
	}
	return webhookIDPrefix + hex.EncodeToString(h.Sum(nil)[:16])
}

// body is the payload itself or, for families that batch, a list of results.
func (q *request) body() []byte {
	first := &q.deliveries[0].Event
	switch {
	case q.whole != nil:
		return q.whole
	case !first.Batches():
		return first.Payload
	case q.buffer == nil:
		return first.Results(q.payloads()...)
	}
	q.buffer.body = first.AppendResults(q.buffer.body[:0], q.payloads()...)
	return q.buffer.body
}

func (q *request) payloads() []json.RawMessage {
	all := make([]json.RawMessage, len(q.deliveries))
	for i := range q.deliveries {
		all[i] = q.deliveries[i].Event.Payload
	}
	return all
}

// overhead is the most that a body which begins with d has beside payloads and commas.
func overhead(d *outbox.Delivery) int { return d.Event.ResultsOverhead(model.MaxMaxBucketSize) }

// headers adds the Belfry-* headers, which describe the request to the receiver, to h and returns h.
func (q *request) headers(h map[string]string) map[string]string {
	first := &q.deliveries[0]
	h["Belfry-Channel"], h["Belfry-Event"], h["Belfry-Attempt"] = first.Event.Channel, first.Event.Name, strconv.Itoa(first.Attempt+1)
	if len(q.deliveries) == 1 {
		h["Belfry-Event-Id"] = first.Event.ID
	}
	if first.Event.Format != "" {
		h["Belfry-Format"] = first.Event.Format
	}
	return h
}
