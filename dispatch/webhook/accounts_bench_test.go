package webhook

import (
	"crypto/tls"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
)

// BenchmarkAccountsOnOneHost has accounts take turns at one HTTPS host on loopback, which runs in this process.
// An operation is 20,000 requests of 1 KiB, 64 at a time, after each account has sent one.
func BenchmarkAccountsOnOneHost(b *testing.B) {
	const requests, atOnce = 20_000, 64
	for _, protocol := range []string{"http1", "http2"} {
		for _, accounts := range []int{1, 2000, 20_000} {
			b.Run(fmt.Sprint(protocol, "/", accounts), func(b *testing.B) {
				ca := dispatchtest.NewCA(b)
				r := dispatchtest.New(b, dispatchtest.Options{
					TLS: &tls.Config{Certificates: []tls.Certificate{ca.Server(b, "127.0.0.1")}}, HTTP1: protocol == "http1", Forget: true,
				})
				s, body := newSender(b, r, local, trust(ca)), make([]byte, 1<<10)
				to := make([]*Destination, accounts)
				for i := range to {
					to[i] = destination(r)
					to[i].Account = strconv.Itoa(i)
				}
				round := func(n int) {
					var next atomic.Int64
					var all sync.WaitGroup
					for range atOnce {
						all.Go(func() {
							for i := int(next.Add(1)); i <= n; i = int(next.Add(1)) {
								if res := s.Send(b.Context(), &Request{Destination: to[i%accounts], WebhookID: testWebhookID, Body: body}); res.Class != ClassOK {
									b.Errorf("%+v", res)
								}
							}
						})
					}
					all.Wait()
				}
				handshakes := func() int {
					return count(s.metrics.handshakes.WithLabelValues("false")) + count(s.metrics.handshakes.WithLabelValues("true"))
				}
				round(max(accounts, atOnce))
				first, began := handshakes(), processorTime(b)
				for b.Loop() {
					round(requests)
				}
				sent := float64(b.N * requests)
				b.ReportMetric(float64((processorTime(b)-began).Microseconds())/sent, "cpu-µs/request")
				b.ReportMetric(float64(first), "first-handshakes")
				b.ReportMetric(100*float64(handshakes()-first)/sent, "handshakes/100")
				b.ReportMetric(float64(s.Pressure().Open), "connections")
			})
		}
	}
}

// processorTime returns the processor time that this process has used.
func processorTime(tb testing.TB) time.Duration {
	tb.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
