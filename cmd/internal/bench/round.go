package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// numberMark stands before the number of an event in its payload.
	numberMark = `{"n":`
	// refusalPause keeps a connection that is refused from spinning.
	refusalPause = 10 * time.Millisecond
	// maxRefusal is how much of a refusal is shown, in bytes.
	maxRefusal = 400
)

// plan is what a round posts.
type plan struct {
	rate           int
	leadIn, length time.Duration
	outage         time.Duration // how long hosts hang after the lead-in; the round ends when their backlog has drained
	step           bool          // of a search
	confirmation   bool          // the step is a long one that confirms the highest rate
}

// body is a request with the events from first on. With hosts, each names the account of its host.
func (b *bench) body(resource string, first, n int, hosts traffic) []byte {
	const filler = "Your parcel will arrive today between 10:00 and 12:00. "
	out := append(make([]byte, 0, n*(b.Payload+192)), '[')
	for i := first; i < first+n; i++ {
		out = append(append(out, `{"channel":"`+channel+`","event":"DELIVERY","resource":"`...), resource...)
		if len(hosts) > 0 {
			out = append(append(out, `","accountId":"`...), b.accounts[hosts.host(i)].id...)
		}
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

// measure adds a round to those of s.
func (s *subject) measure(ctx context.Context, p plan) error {
	round := s.round
	if s.pulls {
		round = s.pulledRound
	}
	r, err := round(ctx, s, p)
	s.rounds = append(s.rounds, r)
	return err
}

// round posts, and waits for the webhooks.
func (b *bench) round(ctx context.Context, s *subject, p plan) (Round, error) {
	before, patience := s.sample(ctx), b.Patience
	tr := newTracker(b.next, b.Batch, b.FanOut)
	tr.leadIn = p.leadIn
	if b.Fleet.Hosts > 0 {
		tr.expects = func(event int) bool {
			return b.Fleet.path(b.traffic.host(event)) == healthyPath || b.inOutageShare(event)
		}
	}
	posting, stop := context.WithCancel(ctx)
	if p.outage > 0 {
		tr.outage = &outage{from: p.leadIn, to: p.leadIn + p.outage, affects: b.inOutageShare}
		go tr.outage.await(posting, tr, stop)
	}
	if p.step {
		tr.earlier, patience = b.receiver.tracker.Load(), min(patience, stepPatience)
		go judge(posting, tr, p, stop)
	}
	b.receiver.count(tr)
	var posters sync.WaitGroup
	for c := range b.Connections {
		posters.Go(func() { b.postFor(ctx, posting, tr, s.urls[c%len(s.urls)], p) })
	}
	if p.leadIn > 0 {
		job.Sleep(ctx, p.leadIn)
		unaccepted := before.unaccepted // what is delayed in the lead-in delays the rest
		before = s.sample(ctx)
		before.unaccepted = unaccepted
	}
	posters.Wait()
	stop()
	tr.await(ctx, patience)
	r := tr.round()
	b.next += len(tr.requests) * b.Batch
	r.use(before, s.sample(ctx), tr.counted())
	if tr.outage != nil {
		r.Outage = tr.outage.result(tr)
	}
	if p.step {
		r.Rate, r.Confirmation, r.Failure = p.rate, p.confirmation, tr.verdict(p)
	}
	switch {
	case ctx.Err() != nil:
		return r, ctx.Err()
	case p.step: // the warm-up has shown that events get through
	case r.Accepted == 0:
		return r, fmt.Errorf("%s accepted no event: %s", s.name, r.Refusal)
	case r.Delivered == 0 && b.roots == "" && strings.HasPrefix(b.receiver.url, "https:") && b.Authority != nil:
		return r, fmt.Errorf("no webhook arrived at %s: the nodes must reach it (--listen, --advertise) and trust --issuer (--webhook-ca there)", b.receiver.url)
	case r.Delivered == 0:
		return r, fmt.Errorf("no webhook arrived at %s: specify an address that the nodes can reach with --listen or --advertise", b.receiver.url)
	}
	return r, nil
}

// inOutageShare reports whether an event is for one of the hosts that hang during an outage.
func (b *bench) inOutageShare(event int) bool {
	return b.Fleet.path(b.traffic.host(event)) == outagePath
}

// postFor is one connection. When posting ends, the request under way still gets its answer.
func (b *bench) postFor(ctx, posting context.Context, tr *tracker, url string, p plan) {
	for posting.Err() == nil {
		request, wait, ok := tr.begin(p.rate, p.leadIn+p.length)
		if !ok {
			return
		}
		if wait > 0 {
			job.Sleep(posting, wait)
			if posting.Err() != nil {
				tr.drop(request)
				return
			}
			tr.restart(request) // a timer that is late is not the cluster's doing
		}
		first := tr.first + request*b.Batch
		turn := first / b.Batch
		resource, authorization := strconv.Itoa(turn/b.Accounts%(b.Destinations/b.FanOut)), b.accounts[turn%b.Accounts].authorization
		if b.Fleet.Hosts > 0 {
			authorization = "App " + b.Key.Reveal()
		}
		err := b.post(ctx, url, authorization, b.body(resource, first, b.Batch, b.traffic))
		tr.answered(request, err)
		if err != nil {
			job.Sleep(ctx, refusalPause)
		}
	}
}

// refusalError is an answer other than 202.
type refusalError struct {
	text       string
	status     int
	retryAfter bool
}

// Error implements error.
func (e *refusalError) Error() string { return e.text }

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
		return &refusalError{resp.Status + " " + string(text), resp.StatusCode, resp.Header.Get("Retry-After") != ""}
	}
	_, _ = io.Copy(io.Discard, resp.Body)
	return nil
}
