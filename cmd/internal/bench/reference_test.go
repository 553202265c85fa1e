//go:build chaos

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"

	"github.com/prometheus/client_golang/prometheus/promhttp"
)

const (
	referenceWorkers = 64
	// referenceQueue is how many requests may wait for a worker; then posts wait too.
	referenceQueue = 4096
)

// reference is the least program that could do belfry's job: it appends bodies to one
// file, syncs that in groups before the 202, and sends them on. It does not parse or
// match, and keeps no record of what arrived. For a fleet it takes posts apart, and sends each
// event at once over connections that it keeps.
type reference struct {
	webhooks Webhooks
	forward  func(outgoing)
	appends  chan appended
	sends    chan outgoing
}

type appended struct {
	body   []byte
	synced chan error
}

type outgoing struct {
	url  string
	body []byte
}

// serveFromFile runs the reference on l until ctx ends, with its file in dir.
func serveFromFile(ctx context.Context, l net.Listener, dir string, webhooks Webhooks) error {
	file, err := os.CreateTemp(dir, "belfry-reference-")
	if err != nil {
		return err
	}
	err = serveReference(ctx, l, webhooks, func(bodies []byte) error {
		_, err := file.Write(bodies)
		return errors.Join(err, file.Sync())
	})
	return errors.Join(err, file.Close(), os.Remove(file.Name()))
}

// serveReference has store make each group of bodies durable.
func serveReference(ctx context.Context, l net.Listener, webhooks Webhooks, store func([]byte) error) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	r := &reference{webhooks: webhooks, appends: make(chan appended, MaxConnections), sends: make(chan outgoing, referenceQueue)}
	transport := &http.Transport{MaxIdleConnsPerHost: referenceWorkers, DisableCompression: true}
	var workers sync.WaitGroup
	workers.Go(func() { r.write(ctx, store) })
	if len(webhooks.ByAccount) > 0 {
		transport = fleetTransport(webhooks.Roots)
		r.forward = func(o outgoing) {
			ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
			defer cancel()
			o.send(ctx, transport)
		}
	}
	for range referenceWorkers {
		workers.Go(func() { r.work(ctx, transport) })
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /", r.accept)
	mux.Handle("GET /metrics", promhttp.Handler())
	server := &http.Server{Handler: mux, ReadHeaderTimeout: requestTimeout}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if err = server.Serve(l); errors.Is(err, http.ErrServerClosed) {
		err = nil
	}
	cancel()
	workers.Wait()
	transport.CloseIdleConnections()
	return err
}

func (r *reference) accept(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(io.LimitReader(req.Body, maxBody))
	if err == nil {
		a := appended{body, make(chan error, 1)}
		r.appends <- a
		err = <-a.synced
	}
	var events []struct {
		AccountID string
		Payload   json.RawMessage
	}
	if err == nil && r.forward != nil {
		err = json.Unmarshal(body, &events)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	for _, e := range events {
		go r.forward(outgoing{r.webhooks.ByAccount[e.AccountID], e.Payload})
	}
	for _, url := range r.webhooks.All {
		r.sends <- outgoing{url, body}
	}
	w.WriteHeader(http.StatusAccepted)
}

func (r *reference) write(ctx context.Context, store func([]byte) error) {
	var group []appended
	var bodies []byte
	for {
		select {
		case a := <-r.appends:
			group, bodies = append(group, a), append(bodies, a.body...)
		case <-ctx.Done():
			return
		}
		if len(r.appends) > 0 {
			continue
		}
		err := store(bodies)
		for _, a := range group {
			a.synced <- err
		}
		group, bodies = group[:0], bodies[:0]
	}
}

func (r *reference) work(ctx context.Context, transport *http.Transport) {
	for {
		select {
		case o := <-r.sends:
			o.send(ctx, transport)
		case <-ctx.Done():
			return
		}
	}
}

// send does not retry: the tracker shows what failed.
func (o outgoing) send(ctx context.Context, transport *http.Transport) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, o.url, bytes.NewReader(o.body))
	if err != nil {
		return
	}
	if resp, err := transport.RoundTrip(req); err == nil {
		_ = resp.Body.Close()
	}
}
