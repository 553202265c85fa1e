package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/fsm/job"

	"github.com/hashicorp/go-hclog"
)

const (
	healthyPath, failPath, hangPath = "/0", "/fail", "/hang"
	// outagePath is the webhook of a host that hangs during an outage and is healthy otherwise.
	outagePath = "/provider"
	// maxBody is above every request that a node takes or makes.
	maxBody = 64 << 20
)

// receiver is all webhooks of a subject.
type receiver struct {
	url     string        // of the only host, or of the first
	hosts   []string      // the webhooks of a fleet
	answer  time.Duration // the median
	servers []*http.Server
	serving sync.WaitGroup
	tracker atomic.Pointer[tracker]
	buffers sync.Pool

	handshakes, resumed, unaccepted atomic.Int64
}

func newReceiver() *receiver {
	return &receiver{buffers: sync.Pool{New: func() any { return new(bytes.Buffer) }}}
}

func listen(ctx context.Context, addr, advertise string) (*receiver, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("--listen: %w", err)
	}
	r := newReceiver()
	r.url = strings.TrimRight(cmp.Or(advertise, "http://"+l.Addr().String()), "/")
	r.addServer(0)
	r.serve(0, watchedListener{l, &r.unaccepted})
	return r, nil
}

// addServer adds one that closes connections after they were idle for keepAlive; 0: never.
func (r *receiver) addServer(keepAlive time.Duration) {
	r.servers = append(r.servers, &http.Server{
		Handler: r, IdleTimeout: keepAlive, ReadHeaderTimeout: max(keepAlive, requestTimeout),
		ErrorLog: hclog.NewNullLogger().StandardLogger(nil), // an overloaded node abandons handshakes
	})
}

func (r *receiver) serve(server int, l net.Listener) {
	s := r.servers[server]
	r.serving.Go(func() { _ = s.Serve(l) }) // until close
}

func (r *receiver) close() {
	for _, s := range r.servers {
		_ = s.Close()
	}
	r.serving.Wait()
}

// webhook is the URL of the i-th destination of an event.
func (r *receiver) webhook(i int) string { return r.url + "/" + strconv.Itoa(i) }

// count sends arrivals to l from now on.
func (r *receiver) count(tr *tracker) { r.tracker.Store(tr) }

// ServeHTTP is every webhook.
func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	path := req.URL.Path
	tr := r.tracker.Load()
	if path == outagePath {
		path = healthyPath
		if tr != nil && tr.outage.covers(tr.now()) {
			path = hangPath
		}
	}
	status := r.read(req, path)
	switch {
	case path == hangPath:
		<-req.Context().Done()
	case status == http.StatusOK && r.answer > 0:
		job.Sleep(req.Context(), answerTime(r.answer))
	}
	w.WriteHeader(status)
}

// read counts the events of a request to a healthy webhook, and returns the status to respond with.
func (r *receiver) read(req *http.Request, path string) int {
	body := r.buffers.Get().(*bytes.Buffer)
	defer r.buffers.Put(body)
	body.Reset()
	_, failed := body.ReadFrom(io.LimitReader(req.Body, maxBody))
	if path == hangPath || path == failPath {
		return http.StatusServiceUnavailable
	}
	webhook, err := strconv.Atoi(strings.TrimPrefix(path, "/"))
	tr := r.tracker.Load()
	if failed != nil || err != nil || tr == nil {
		return http.StatusBadRequest
	}
	countEvents(tr, body.Bytes(), webhook)
	return http.StatusOK
}

// countEvents finds the numbers of events without parsing JSON, which would take the
// processor from the nodes.
func countEvents(tr *tracker, body []byte, webhook int) {
	for part := range bytes.SplitSeq(body, []byte(numberMark)) {
		if len(part) == 0 || part[0] < '0' || part[0] > '9' {
			continue
		}
		digits, _, _ := bytes.Cut(part, []byte{','})
		if n, err := strconv.Atoi(string(digits)); err == nil {
			tr.arrived(n, webhook)
		}
	}
}
