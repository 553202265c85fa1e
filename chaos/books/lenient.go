package books

import (
	"fmt"
	"maps"
)

// flaws each make an event invalid, by the field that its receipt must name.
var flaws = []struct {
	field string
	with  object
}{
	{"/event", object{"event": "NO_SUCH_TYPE"}},
	{"/accountId", object{"accountId": 7}},
	{"/colour", object{"colour": "red"}},
	{"/user", object{"user": 7}},
	{"/webhook/url", object{"webhook": object{"url": "ftp://example.com/"}}},
}

// leniently returns a lenient post of events among invalid ones, and the field of each of these by its position.
func (c *customer) leniently(events []event) (_ request, bad map[int]string) {
	var body []any
	bad = map[int]string{}
	spoil := func(id string) {
		// Every profile would get it, and its text is that of no accepted event.
		e, flaw := newEvent(fmt.Sprintf("%s-%d-bad-%d", c.name, c.posted, len(body)), everybody, 0), pick(c.rng, flaws...)
		o := object{"eventId": pick(c.rng, e.EventID, id), "channel": e.Channel, "event": e.Name, "applicationId": e.ApplicationID, "payload": e.Payload}
		maps.Copy(o, flaw.with)
		bad[len(body)], body = flaw.field, append(body, o)
	}
	for _, e := range events {
		if c.rng.IntN(2) == 0 {
			spoil(e.EventID)
		}
		body = append(body, e)
	}
	spoil(events[0].EventID)
	return post(eventsPath+"?handling=lenient", body), bad
}

// withoutRejected checks that exactly the bad events of a post are rejected, and returns the receipts of the others.
func (m *model) withoutRejected(a answer, receipts []receipt, bad map[int]string) (valid []receipt) {
	defer m.lock()()
	for i, r := range receipts {
		field, isBad := bad[i]
		if isBad != (r.Status == "REJECTED") || r.Field != field {
			m.find(Served, r.EventID, "receipt %d is %+v, and the invalid events are %v, in %v", i, r, bad, a)
		}
		if !isBad {
			valid = append(valid, r)
		}
	}
	return valid
}
