package egress

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const (
	blockPage  = "307 Temporary Redirect"
	password   = "407 Proxy Authentication Required"
	unresolved = "503 No\r\nX-Squid-Error: ERR_DNS_FAIL 0"
	overload   = "503 Service Unavailable\r\nRetry-After: 7"
)

// INV egress-outage-needs-evidence, INV egress-one-account-no-outage.
func TestJudge_oneDestination(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{blockPage, "400 No", "403 No", "403 Access denied", "405 No", password, "418 No", "429 No", "503 No", "599 No", "101 No", "nonsense", "close"} {
		inWorld(t, reply, func(t *testing.T, w *world) {
			t.Helper()
			w.reply("*", reply)
			w.reply("good", "")
			w.want("good", sent, false)
			pass(time.Hour) // its tunnel is reused, if at all
			for i := range 40 {
				w.want(fmt.Sprint("a", i), attempt, false)
			}
			w.want("b", attempt, false)
			if len(w.idle) != 1 || w.Limit() != 0 {
				t.Errorf("%d tunnels are kept; limit %d", len(w.idle), w.Limit())
			}
			pass(proofAge)
			w.want("a0", attempt, false)
			tries := w.tries
			for range 20 {
				w.want("a0", attempt, false)
			}
			if reply != "close" && w.tries != tries {
				t.Errorf("%d more tunnels to a known-good host", w.tries-tries)
			}
		})
	}
}

// INV egress-one-account-no-outage: an account's own known-good hosts do not hide those of others.
func TestJudge_silentGoodHosts(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		for _, host := range []string{"good", "a1", "a2"} {
			w.want(host, sent, false)
		}
		w.with(func() { w.replies = map[string]string{"a": password, "a1": "hang", "a2": "hang"} })
		w.want("a", attempt, false)
		w.want("a1", attempt, false)
	})
}

// Nonsense for other dials is no sign of life that would outweigh a probe.
func TestJudge_anotherProtocol(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.with(func() { w.replies["*"], w.greeting = "nonsense", codeInvalid })
		for i := range 10 {
			go w.want(fmt.Sprint("a", i), pending, true)
			time.Sleep(time.Millisecond)
		}
	})
}

// INV egress-one-account-no-outage: without a known-good host, the canary shows that one host is meant.
func TestJudge_firstTraffic(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{blockPage, password, "401 No", "403 Access denied", "405 No", "501 No", "400 No", "429 No", "503 No", "nonsense", "close"} {
		for _, canary := range []string{unresolved, "500 Unable to connect", "hang", "close", ""} {
			inWorld(t, reply+"/"+canary, func(t *testing.T, w *world) {
				t.Helper()
				w.reply("a", reply)
				w.reply(canaryHost, canary)
				for range 20 {
					w.want("a", attempt, false)
				}
				if w.tries > 2 || w.Busy() {
					t.Errorf("the canary was asked for %d times; busy: %t", w.tries, w.Busy())
				}
			})
		}
	}
}

// A list of allowed hosts refuses the canary too, and so does a proxy that refuses everything.
func TestJudge_undecided(t *testing.T) {
	t.Parallel()
	for reply, down := range map[string]bool{blockPage: false, "400 No": false, "429 No": false, "nonsense": false, password: true, "405 No": true} {
		inWorld(t, reply, func(t *testing.T, w *world) {
			t.Helper()
			w.reply("*", reply)
			w.reply("good", "")
			for i := range 8 * trialBurst {
				w.want(fmt.Sprint("a", i%2), pending, down)
			}
			if w.tries > 2*trialBurst || w.Busy() {
				t.Errorf("the canary was asked for %d times; busy: %t", w.tries, w.Busy())
			}
			began := time.Now()
			w.want("good", sent, false)
			if time.Since(began) > time.Millisecond {
				t.Errorf("another account waited for %s", time.Since(began))
			}
			w.want("a0", attempt, false)
		})
	}
	inWorld(t, "two accounts", func(t *testing.T, w *world) {
		t.Helper()
		w.reply("*", blockPage)
		w.want("a", pending, false)
		w.want("b", pending, true)
	})
	inWorld(t, "rules before credentials", func(t *testing.T, w *world) {
		t.Helper()
		w.reply("*", "403 No")
		w.reply("a", password)
		w.want("a", pending, true)
	})
}

// Hosts that lose their permission while their tunnels are busy do not feign a full proxy.
func TestJudge_deniedWithTunnels(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.get("a")
		w.get("b")
		pass(proofAge)
		w.with(func() { w.replies = map[string]string{"a": "403 No", "b": "403 No", canaryHost: unresolved} })
		w.want("a", attempt, false)
		w.want("b", attempt, false)
		if w.Limit() != 0 {
			t.Errorf("limit %d", w.Limit())
		}
	})
}

func TestJudge_everyDestination(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, reply, greeting, goodHosts string
		want                             []string // for the accounts a and b
	}{
		{"another password", password, "", "a1 a2", []string{pending, pending}},
		{"new rules", blockPage, "", "a1 b1", []string{pending, pending}},
		{"a login page for the only account", blockPage, "", "a1 a2", []string{pending, pending}},
		{"a login page for probes too", blockPage, "HTTP 307", "", []string{pending, pending}},
		{"one account's hosts are denied", "403 No", "", "a1 a2", []string{attempt, pending}},
		{"no allowed host yet", "403 No", "", "", []string{attempt, attempt}},
		{"a balancer without proxies", "503 No", "HTTP 503", "", []string{pending, pending}},
		{"odd status for probes too", "418 No", "HTTP 418", "", []string{pending, pending}},
		{"two webhooks are down", "500 Unable to connect", "", "a1 b1", []string{attempt, attempt}},
	} {
		inWorld(t, tt.name, func(t *testing.T, w *world) {
			t.Helper()
			for host := range strings.FieldsSeq(tt.goodHosts) {
				w.want(host, sent, false)
			}
			pass(proofAge)
			w.with(func() { w.replies["*"], w.greeting = tt.reply, tt.greeting })
			for i, host := range []string{"a", "b"} {
				w.want(host, tt.want[i], tt.want[i] == pending)
			}
			w.reply("*", "")
			w.want("a", sent, false)
		})
	}
}

func TestJudge_overload(t *testing.T) {
	t.Parallel()
	inWorld(t, "all", func(t *testing.T, w *world) {
		t.Helper()
		w.want("good", sent, false)
		w.reply("*", overload)
		for range 3 * maxOverload / time.Second {
			w.want("a", pending, false)
			pass(time.Second)
		}
		if !w.Busy() || !strings.Contains(w.log.String(), "overloaded") {
			t.Errorf("log:\n%s", w.log.String())
		}
	})
	inWorld(t, "one", func(t *testing.T, w *world) {
		t.Helper()
		w.reply("a", overload)
		w.want("a", pending, false)
		began := time.Now()
		w.want("a2", sent, false)
		to := Destination{Account: "a", Host: "a", Port: 443}
		pass(7*time.Second - 2*time.Millisecond)
		if !w.Closed(to) || w.Busy() {
			t.Error("Retry-After is ignored, or concerns all")
		}
		pass(time.Millisecond)
		if w.Closed(to) {
			t.Error("Retry-After has passed")
		}
		pass(maxOverload - 8*time.Second - time.Since(began))
		w.want("a", pending, false)
		if w.Busy() {
			t.Error("one host makes the proxy look busy")
		}
		pass(8 * time.Second)
		w.want("a", attempt, false)
	})
}

func TestEvidence_goodHosts(t *testing.T) {
	t.Parallel()
	var e evidence
	hosts := func(more string) (all string) {
		for host := range strings.FieldsSeq(more) {
			e.addGoodHost(goodHost{Destination: Destination{Account: host[:1], Host: host}})
		}
		for _, w := range e.goodHosts {
			all += w.Host + " "
		}
		return all
	}
	if got := hosts("b a1 a2 a3 a3 a2"); got != "a2 a3 b " {
		t.Error(got)
	}
	if got := hosts("c d e f g h"); got != "h g f e d c a2 a3 " {
		t.Error(got)
	}
}
