package webhook

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"example.com/belfry/dispatch/dispatchtest"
)

// frames is an HTTP/2 receiver in memory whose frames a test writes itself. What
// does not want HTTP/2 gets a 200.
type frames struct {
	tls *tls.Config
	// on is called with each whole request: conn and nth count from 1. It returns
	// false to close the connection.
	on func(f *http2.Framer, conn, nth int, stream uint32) bool

	wait sync.WaitGroup
	mu   sync.Mutex
	got  []string // protocol and connection of each request
}

func newFrames(tb testing.TB, ca *dispatchtest.CA, on func(f *http2.Framer, conn, nth int, stream uint32) bool) (*frames, func(*SenderOptions)) {
	tb.Helper()
	f := &frames{on: on, tls: &tls.Config{Certificates: []tls.Certificate{ca.Server(tb, dispatchtest.MemoryAddress)}, NextProtos: []string{"h2", "http/1.1"}}}
	conns := 0
	return f, func(o *SenderOptions) {
		o.RootCAs = ca.Pool
		o.DialContext = func(context.Context, string, string) (net.Conn, error) {
			client, server := dispatchtest.Pipe()
			f.mu.Lock()
			conns++
			n := conns
			f.mu.Unlock()
			f.wait.Go(func() { f.serve(tls.Server(server, f.tls), n) })
			return client, nil
		}
	}
}

func (f *frames) note(proto string, conn int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.got = append(f.got, proto+" "+strconv.Itoa(conn))
}

func (f *frames) requests() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.got)
}

func (f *frames) serve(c *tls.Conn, conn int) {
	defer c.NetConn().Close()
	if c.Handshake() != nil {
		return
	}
	if c.ConnectionState().NegotiatedProtocol != "h2" {
		for br := bufio.NewReader(c); ; {
			req, err := http.ReadRequest(br)
			if err != nil {
				return
			}
			_, _ = io.Copy(io.Discard, req.Body)
			f.note("http/1.1", conn)
			_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		}
	}
	if _, err := io.ReadFull(c, make([]byte, len(http2.ClientPreface))); err != nil {
		return
	}
	// A pipe has no buffer: writing must not wait for reading.
	out := make(chan []byte, 1000)
	written := make(chan struct{})
	go func() {
		defer close(written)
		for b := range out {
			if _, err := c.Write(b); err != nil {
				_ = c.NetConn().Close()
			}
		}
	}()
	defer func() {
		close(out)
		f.wait.Go(func() { _, _ = io.Copy(io.Discard, c) }) // until it is closed
		<-written
	}()
	fr := http2.NewFramer(writerFunc(func(b []byte) (int, error) { out <- slices.Clone(b); return len(b), nil }), c)
	_ = fr.WriteSettings()
	for nth := 0; ; {
		frame, err := fr.ReadFrame()
		if err != nil {
			return
		}
		switch frame := frame.(type) {
		case *http2.SettingsFrame:
			if !frame.IsAck() {
				_ = fr.WriteSettingsAck()
			}
		case *http2.PingFrame:
			if !frame.IsAck() {
				_ = fr.WritePing(true, frame.Data)
			}
		case *http2.DataFrame:
			if !frame.StreamEnded() {
				continue
			}
			nth++
			f.note("h2", conn)
			if !f.on(fr, conn, nth, frame.StreamID) {
				return
			}
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// answer200 answers a stream.
func answer200(f *http2.Framer, stream uint32) bool {
	return f.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: []byte{0x88}, EndHeaders: true, EndStream: true}) == nil
}

func memoryDestination() *Destination {
	return &Destination{URL: "https://" + dispatchtest.MemoryAddress + "/in", ConnectTimeout: 10 * time.Second, ReadTimeout: 10 * time.Second}
}

// INV webhook-safe-repeat: what an HTTP/2 receiver refuses without having processed it goes out
// again at once, on another connection.
func TestExchange_http2Endings(t *testing.T) {
	t.Parallel()
	reset := func(code http2.ErrCode, times int) func(*http2.Framer, int, int, uint32) bool {
		var seen int
		return func(f *http2.Framer, _, _ int, stream uint32) bool {
			if seen++; seen <= times {
				return f.WriteRSTStream(stream, code) == nil
			}
			return answer200(f, stream)
		}
	}
	for _, tt := range []struct {
		name string
		on   func(f *http2.Framer, conn, nth int, stream uint32) bool
		sent int
		got  []string
		err  string // of the last request
	}{
		{
			name: "GOAWAY names the stream before", sent: 3, got: []string{"h2 1", "h2 1", "h2 2", "h2 2"},
			on: func(f *http2.Framer, conn, nth int, stream uint32) bool {
				if conn == 1 && nth == 2 {
					return f.WriteGoAway(stream-2, http2.ErrCodeNo, nil) == nil
				}
				return answer200(f, stream)
			},
		},
		{
			name: "GOAWAY with an answer", sent: 3, got: []string{"h2 1", "h2 2", "h2 3"},
			on: func(f *http2.Framer, _, _ int, stream uint32) bool {
				return f.WriteGoAway(stream, http2.ErrCodeNo, nil) == nil && answer200(f, stream)
			},
		},
		{
			name: "two GOAWAYs, as for a graceful end", sent: 2, got: []string{"h2 1", "h2 2"},
			on: func(f *http2.Framer, _, _ int, stream uint32) bool {
				_ = f.WriteGoAway(1<<31-1, http2.ErrCodeNo, nil)
				_ = answer200(f, stream)
				return f.WriteGoAway(stream, http2.ErrCodeNo, nil) == nil
			},
		},
		{name: "refuses one", sent: 1, on: reset(http2.ErrCodeRefusedStream, 1), got: []string{"h2 1", "h2 1"}},
		{name: "refuses as often as it may", sent: 1, on: reset(http2.ErrCodeRefusedStream, maxUntaken), got: []string{"h2 1", "h2 1", "h2 2", "h2 3", "h2 4", "h2 5"}},
		{
			name: "refuses once more", sent: 1, on: reset(http2.ErrCodeRefusedStream, maxUntaken+1), got: []string{"h2 1", "h2 1", "h2 2", "h2 3", "h2 4", "h2 5"},
			err: "the server rejected the request without reading it",
		},
		{name: "fails one", sent: 1, on: reset(http2.ErrCodeInternal, 1), got: []string{"h2 1"}, err: errClosedEarly.text},
		{name: "closes a new connection", sent: 1, on: func(*http2.Framer, int, int, uint32) bool { return false }, got: []string{"h2 1"}, err: errClosedEarly.text},
		{
			name: "closes a kept connection", sent: 2, got: []string{"h2 1", "h2 1", "h2 2"},
			on: func(f *http2.Framer, conn, nth int, stream uint32) bool {
				return (conn > 1 || nth < 2) && answer200(f, stream)
			},
		},
		{
			name: "closes a kept connection and the next", sent: 2, got: []string{"h2 1", "h2 1", "h2 2"}, err: errClosedEarly.text,
			on: func(f *http2.Framer, conn, nth int, stream uint32) bool {
				return conn == 1 && nth < 2 && answer200(f, stream)
			},
		},
		{name: "wants HTTP/1.1", sent: 2, on: reset(http2.ErrCodeHTTP11Required, 9), got: []string{"h2 1", "http/1.1 2", "http/1.1 2"}},
		{
			name: "wants HTTP/1.1 and goes", sent: 2, got: []string{"h2 1", "http/1.1 2", "http/1.1 2"},
			on: func(f *http2.Framer, _, _ int, _ uint32) bool {
				return f.WriteGoAway(0, http2.ErrCodeHTTP11Required, nil) == nil
			},
		},
		{
			name: "wants HTTP/1.1, has seen the request and closes", sent: 2, got: []string{"h2 1", "http/1.1 2", "http/1.1 2"},
			on: func(f *http2.Framer, _, _ int, stream uint32) bool {
				_ = f.WriteGoAway(stream, http2.ErrCodeHTTP11Required, nil)
				return false
			},
		},
		{
			name: "changes its settings and pings", sent: 3, got: []string{"h2 1", "h2 1", "h2 1"},
			on: func(f *http2.Framer, _, nth int, stream uint32) bool {
				_ = f.WriteSettings(http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: uint32(nth)}, http2.Setting{ID: http2.SettingInitialWindowSize, Val: 100})
				_ = f.WritePing(false, [8]byte{1})
				return answer200(f, stream)
			},
		},
		{
			name: "sends more than it announced", sent: 2, got: []string{"h2 1", "h2 1"},
			on: func(f *http2.Framer, _, _ int, stream uint32) bool {
				var block writerBuffer
				enc := hpack.NewEncoder(&block)
				_ = enc.WriteField(hpack.HeaderField{Name: ":status", Value: "200"})
				_ = enc.WriteField(hpack.HeaderField{Name: "content-length", Value: "2"})
				_ = f.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: block, EndHeaders: true})
				return f.WriteData(stream, true, []byte("ok and more")) == nil
			},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ca := dispatchtest.NewCA(t)
				f, change := newFrames(t, ca, tt.on)
				s := newSender(t, nil, change)
				began := time.Now()
				for i := range tt.sent {
					d := memoryDestination()
					if tt.name == "sends more than it announced" {
						d.ResponseBodyRegex = "^ok$"
					}
					res := s.Send(t.Context(), request(d))
					if i < tt.sent-1 || tt.err == "" {
						wantClass(t, res, ClassOK)
					} else {
						wantError(t, res, ClassTemporary, tt.err)
					}
				}
				if took := time.Since(began); took > 0 {
					t.Errorf("it took %s", took)
				}
				if got := f.requests(); !slices.Equal(got, tt.got) {
					t.Errorf("got %q, want %q", got, tt.got)
				}
				if err := s.Close(); err != nil {
					t.Error(err)
				}
				f.wait.Wait()
			})
		})
	}
}

type writerBuffer []byte

func (b *writerBuffer) Write(p []byte) (int, error) { *b = append(*b, p...); return len(p), nil }

// That a receiver wants HTTP/1.1 is found out again after a while.
func TestQuirkCache(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newQuirkCache()
		h.add("https://a", quirks{http1: true})
		h.add("https://a", quirks{single: true})
		time.Sleep(quirksTTL - 1)
		if got := h.get("https://a"); !got.http1 || !got.single || h.get("https://b") != (quirks{}) {
			t.Errorf("got %+v", got)
		}
		time.Sleep(time.Nanosecond)
		if got := h.get("https://a"); got != (quirks{}) || h.byOrigin.Len() != 0 {
			t.Errorf("after %s: %+v", quirksTTL, got)
		}
		for i := range maxQuirks {
			h.add(strconv.Itoa(i), quirks{http1: true})
		}
		if !h.get("0").http1 {
			t.Error("forgotten at the limit")
		}
		h.add("one more", quirks{http1: true})
		if h.byOrigin.Len() != maxQuirks || !h.get("one more").http1 || !h.get("0").http1 || h.get("1").http1 {
			t.Errorf("above the limit: %d are known", h.byOrigin.Len())
		}
	})
}
