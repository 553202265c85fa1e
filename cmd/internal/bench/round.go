package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync"
	"time"
)

const (
	// numberMark stands before the number of an event in its payload.
	numberMark = `{"n":`
	// refusalPause keeps a connection that is refused from spinning.
	refusalPause = 10 * time.Millisecond
	// maxRefusal is how much of a refusal is shown, in bytes.
	maxRefusal = 400
)

// body is a request with the events from first on.
func (b *bench) body(resource string, first, n int) []byte {
	const filler = "Your parcel will arrive today between 10:00 and 12:00. "
	out := append(make([]byte, 0, n*(b.Payload+128)), '[')
	for i := first; i < first+n; i++ {
		out = append(append(out, `{"channel":"`+channel+`","event":"DELIVERY","resource":"`...), resource...)
		if b.EventIDs {
			out = strconv.AppendInt(append(out, `","eventId":"e`...), int64(i), 10)
		}
		out = append(out, `","payload":`...)
		end := len(out) + b.Payload - len(`"}`)
		out = append(strconv.AppendInt(append(out, numberMark...), int64(i), 10), `,"text":"`...)
		for len(out) < end {
			out = append(out, filler[:min(len(filler), end-len(out))]...)
		}
		out = append(out, `"}},`...)
	}
	out[len(out)-1] = ']'
	return out
}

// round posts for d, and waits for the webhooks.
func (b *bench) round(ctx context.Context, s *subject, d time.Duration) (Round, error) {
	before := usageOf(ctx, s.metrics)
	l := newLedger(b.next, b.Batch, b.FanOut)
	b.receiver.count(l)
	var posters sync.WaitGroup
	for c := range b.Connections {
		posters.Go(func() { b.postFor(ctx, l, s.urls[c%len(s.urls)], d) })
	}
	posters.Wait()
	l.await(ctx, b.Patience)
	r := l.round()
	b.next += r.Accepted + r.Refused
	r.use(before, usageOf(ctx, s.metrics))
	switch {
	case ctx.Err() != nil:
		return r, ctx.Err()
	case r.Accepted == 0:
		return r, fmt.Errorf("%s accepted no event: %s", s.name, r.Refusal)
	case r.Delivered == 0:
		return r, fmt.Errorf("no webhook arrived at %s: specify an address that the nodes can reach with --listen or --advertise", b.receiver.url)
	}
	return r, nil
}

// postFor is one connection.
func (b *bench) postFor(ctx context.Context, l *ledger, url string, d time.Duration) {
	for ctx.Err() == nil {
		request, wait, ok := l.begin(b.Rate, d)
		if !ok {
			return
		}
		if wait > 0 {
			pause(ctx, wait)
			l.restart(request) // a timer that is late is not the cluster's doing
		}
		first := l.first + request*b.Batch
		turn := first / b.Batch
		resource := strconv.Itoa(turn / b.Accounts % (b.Destinations / b.FanOut))
		err := b.post(ctx, url, b.accounts[turn%b.Accounts].authorization, b.body(resource, first, b.Batch))
		if l.answered(request, err); err != nil {
			pause(ctx, refusalPause)
		}
	}
}

func (b *bench) post(ctx context.Context, url, authorization string, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/events/1/events", bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = http.Header{"Authorization": {authorization}, "Content-Type": {"application/json"}}
	resp, err := b.http.Transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusAccepted {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, maxRefusal))
		return errors.New(resp.Status + " " + string(text))
	}
	_, _ = io.Copy(io.Discard, resp.Body)
	return nil
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
