package dispatchtest

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
)

// ProxyManner says how a Proxy behaves. The zero value opens every tunnel.
type ProxyManner struct {
	Credentials string // USER:PASSWORD that it requires; empty: none
	Reply       string // the response to CONNECT, in place of a tunnel
	Hang        bool   // CONNECT gets no response, as if the destination ignored the proxy
	Frozen      bool   // nothing gets a response
	Close       bool   // CONNECT is answered by closing the connection
	To          string // where all tunnels lead; empty: to their target, which must be on loopback
	Only        string // the target that Reply, Hang and Close are for; empty: all
	// Clients is how many connections the proxy serves at a time; 0: any number. Further clients wait or, if
	// WhenFull is set, get that status line.
	Clients  int
	WhenFull string
}

// Proxy is an HTTP proxy on loopback that can be stopped and started. It is safe for
// concurrent use.
type Proxy struct {
	// URL is where it listens.
	URL string

	tb      testing.TB
	address string
	tls     *tls.Config
	work    sync.WaitGroup

	mu      sync.Mutex
	manner  ProxyManner
	targets []string
	clients int
	left    chan struct{} // closed when the next client leaves
	stop    func()
}

// NewProxy starts a proxy, which ends with the test. With a configuration it uses TLS.
func NewProxy(tb testing.TB, cfg *tls.Config) *Proxy {
	tb.Helper()
	p := &Proxy{tb: tb, address: ReserveAddress(tb), tls: cfg, left: make(chan struct{})}
	p.URL = "http://" + p.address
	if cfg != nil {
		p.URL = "https://" + p.address
	}
	p.Start()
	tb.Cleanup(p.Stop)
	return p
}

// Start has a stopped proxy listen again.
func (p *Proxy) Start() {
	p.tb.Helper()
	life, end := context.WithCancel(context.Background())
	l, err := new(net.ListenConfig).Listen(life, "tcp", p.address)
	if err != nil {
		p.tb.Fatal(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stop = func() {
		_ = l.Close() // first: who sees a tunnel end finds the proxy gone
		end()
	}
	p.work.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			p.work.Go(func() { p.serve(life, c) })
		}
	})
}

// Stop closes the listener and all connections.
func (p *Proxy) Stop() {
	p.mu.Lock()
	p.stop()
	p.mu.Unlock()
	p.work.Wait()
}

// Behave sets the manner for the requests that follow.
func (p *Proxy) Behave(m ProxyManner) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.manner = m
}

// Targets returns those of all CONNECT requests so far.
func (p *Proxy) Targets() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.targets)
}

// enter admits a client within the limit m.Clients, and reports whether it did. If the proxy is full, it waits
// for a client to leave, unless m.WhenFull is set.
func (p *Proxy) enter(life context.Context, m ProxyManner) bool {
	for life.Err() == nil {
		p.mu.Lock()
		free, left := m.Clients == 0 || p.clients < m.Clients, p.left
		if free {
			p.clients++
		}
		p.mu.Unlock()
		if free || m.WhenFull != "" {
			return free
		}
		select {
		case <-left:
		case <-life.Done():
		}
	}
	return false
}

func (p *Proxy) leave() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clients--
	close(p.left)
	p.left = make(chan struct{})
}

func (p *Proxy) serve(life context.Context, raw net.Conn) {
	life, end := context.WithCancel(life)
	defer end()
	context.AfterFunc(life, func() { _ = raw.Close() })
	c := raw
	if p.tls != nil {
		c = tls.Server(raw, p.tls)
	}
	req, err := http.ReadRequest(bufio.NewReader(c))
	if err != nil {
		return
	}
	connect := req.Method == http.MethodConnect
	p.mu.Lock()
	m := p.manner
	if connect {
		p.targets = append(p.targets, req.Host)
	}
	p.mu.Unlock()
	if p.enter(life, m) {
		defer p.leave()
	} else {
		m.Reply = m.WhenFull
	}
	if m.Only != "" && m.Only != req.Host {
		m.Reply, m.Hang, m.Close = "", false, false
	}
	say := func(status string) { _, _ = io.WriteString(c, "HTTP/1.1 "+status+"\r\n\r\n") }
	to := cmp.Or(m.To, req.Host)
	switch host, _, _ := net.SplitHostPort(to); {
	case m.Frozen, connect && m.Hang:
		_, _ = io.Copy(io.Discard, c)
	case !connect:
		say("501 Not Implemented")
	case m.Close:
	case m.Credentials != "" && req.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte(m.Credentials)):
		say("407 Proxy Authentication Required")
	case m.Reply != "":
		say(m.Reply)
	case !net.ParseIP(host).IsLoopback():
		say("403 Forbidden")
	default:
		out, err := new(net.Dialer).DialContext(life, "tcp", to)
		if err != nil {
			say("503 Service Unavailable")
			return
		}
		context.AfterFunc(life, func() { _ = out.Close() })
		say("200 OK")
		p.work.Go(func() {
			defer end()
			_, _ = io.Copy(out, c)
		})
		_, _ = io.Copy(c, out)
	}
}
