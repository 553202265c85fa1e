package process

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"sync"
	"time"
)

// fillBytes is more than a pipe holds.
const fillBytes = 2 << 20

// logPipe copies the output of one life of a node to its file, as a log shipper does.
type logPipe struct {
	r, w    *os.File
	stalled sync.RWMutex // each stall holds it for reading
	closed  chan struct{}
	copied  chan struct{}
}

func openLogPipe(path string) (*logPipe, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600) //nolint:gosec // in the cluster's folder
	if err != nil {
		return nil, err
	}
	p := &logPipe{closed: make(chan struct{}), copied: make(chan struct{})}
	if p.r, p.w, err = os.Pipe(); err != nil {
		_ = file.Close()
		return nil, err
	}
	go p.copyTo(file)
	return p, nil
}

func (p *logPipe) copyTo(file *os.File) {
	defer close(p.copied)
	defer func() { _, _ = file.Close(), p.r.Close() }()
	b := make([]byte, 64<<10)
	for {
		n, err := p.r.Read(b)
		if err != nil {
			return
		}
		p.stalled.Lock()
		_, _ = file.Write(bytes.ReplaceAll(b[:n], []byte{0}, nil))
		p.stalled.Unlock()
	}
}

// stall stops the copying until ctx ends or the pipe is closed. It fills the pipe with zeros,
// which are not copied, so that the node's next line already finds no room.
func (p *logPipe) stall(ctx context.Context) {
	p.stalled.RLock()
	go func() { _, _ = p.w.Write(make([]byte, fillBytes)) }()
	go func() {
		defer p.stalled.RUnlock()
		select {
		case <-ctx.Done():
		case <-p.closed:
		}
	}()
}

// close returns when the file has the output of a process that has ended.
func (p *logPipe) close() {
	close(p.closed)
	_ = p.w.Close()
	_ = p.r.SetReadDeadline(time.Now().Add(outputWait))
	<-p.copied
}

// StallLog stops reading the output of the present process, until ctx or the process ends.
func (n *Node) StallLog(ctx context.Context) {
	if r := n.current(); r != nil {
		r.log.stall(ctx)
	}
}

// AnswersLogged waits until the node has answered a request that it logs, and needs no quorum for.
func (n *Node) AnswersLogged(ctx context.Context) error {
	return poll(ctx, func() error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.DirectURL()+"/nowhere", nil)
		if err != nil {
			return err
		}
		resp, err := n.c.net.watch.RoundTrip(req)
		if err != nil {
			return err
		}
		return resp.Body.Close()
	})
}
