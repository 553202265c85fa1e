//go:build interop

package main

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

const standInKey = "stand-in-test-key-0123"

// accept answers a post as a node does, with white space up to size bytes.
func accept(size int) dispatchtest.Answer {
	return dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		var receipts []client.Receipt
		_ = json.Unmarshal(a.Body, &receipts) // it takes the ids; without any, the client refuses the answer
		for i := range receipts {
			receipts[i].Status = "ACCEPTED"
		}
		body, _ := json.Marshal(client.Receipts{Events: receipts})
		return dispatchtest.Answer{Status: http.StatusAccepted, Body: append(bytes.Repeat([]byte(" "), max(0, size-len(body))), body...)}
	}}
}

// problem is a node's error.
func problem(status int, code, retryAfter string) dispatchtest.Answer {
	a := dispatchtest.Answer{Status: status, Body: fmt.Appendf(nil, `{"type":"about:blank","code":%q,"detail":"the reason"}`, code)}
	if retryAfter != "" {
		a.Header = http.Header{"Retry-After": {retryAfter}}
	}
	return a
}

// standIn answers with a script, and then accepts.
func standIn(t *testing.T, script ...dispatchtest.Answer) *dispatchtest.Receiver {
	t.Helper()
	r := dispatchtest.New(t, dispatchtest.Options{})
	r.Script(script...)
	r.Always(accept(0))
	return r
}

// postToStandIns gives the packaged clients the responses that are hard to get from a node.
func postToStandIns(t *testing.T, b backend) {
	t.Helper()
	for _, language := range packaged {
		for name, test := range map[string]func(*testing.T, backend, string){
			"one call": checkResponses, "pauses": checkPauses, "batches": checkBatches, "customers": checkRepeatedCreation, "TLS": checkAuthority,
			"connecting": checkConnecting,
		} {
			t.Run(language+"/"+name, func(t *testing.T) { test(t, b, language) })
		}
	}
	t.Run("typescript/connections", func(t *testing.T) { checkConnections(t, b) })
}

// checkResponses posts one event to two nodes.
//
// INV client-foreign-answer.
func checkResponses(t *testing.T, b backend, language string) {
	t.Helper()
	type script = []dispatchtest.Answer
	const maxResponse = 16 << 20
	elsewhere := standIn(t)
	redirect := func(status int) script {
		return script{{Status: status, Header: http.Header{"Location": {elsewhere.URL}}}}
	}
	says := func(body string) script { return script{{Status: http.StatusAccepted, Body: []byte(body)}} }
	down := script{problem(503, "unavailable", "")}
	for _, tc := range []struct {
		name              string
		first, second     script
		retryFor, timeout float64
		code              string
		requests          [2]int
	}{
		{name: "no quorum", first: down, requests: [2]int{1, 1}},
		{name: "no quorum on both", first: down, second: down, code: "unavailable", requests: [2]int{1, 1}},
		{name: "a second round", first: down, second: down, retryFor: 60, requests: [2]int{2, 1}},
		{name: "a refusal after a lost response", first: script{{Close: true}}, second: down, code: "unknown_outcome", requests: [2]int{1, 1}},
		{name: "a reset", first: script{{Reset: true}}, requests: [2]int{1, 1}},
		{name: "half a response", first: script{{Status: 202, Body: []byte(`{"events":`), Truncate: true}}, requests: [2]int{1, 1}},
		{name: "nodes that hang and trickle", first: script{{Hang: true}}, second: script{{Drip: 20 * time.Millisecond}}, timeout: 1, code: "unknown_outcome", requests: [2]int{1, 1}},
		{name: "the largest response", first: script{accept(maxResponse)}, requests: [2]int{1, 0}},
		{name: "a larger response", first: script{accept(maxResponse + 1)}, second: down, code: "unknown_outcome", requests: [2]int{1, 1}},
		{name: "a maintenance page", first: script{{Body: []byte("<html>")}}, second: says("null"), code: "unknown_outcome", requests: [2]int{1, 1}},
		{name: "other receipts", first: says(`{"events":[]}`), second: says(`{"events":[{"eventId":"other","status":"ACCEPTED"}]}`), code: "unknown_outcome", requests: [2]int{1, 1}},
		{name: "servers that quote the key", first: script{{Raw: standInKey + "\r\n\r\n"}}, second: script{{Status: 502, Body: []byte(standInKey)}}, code: "unknown_outcome", requests: [2]int{1, 1}},
		{name: "302", first: redirect(302), retryFor: 60, code: "internal", requests: [2]int{1, 0}},
		{name: "307", first: redirect(307), retryFor: 60, code: "internal", requests: [2]int{1, 0}},
		{name: "a missing scope", first: script{problem(403, "forbidden", "")}, retryFor: 60, code: "forbidden", requests: [2]int{1, 0}},
		{name: "a longer wait than the retries", first: script{problem(429, "limit", "61")}, retryFor: 60, code: "limit", requests: [2]int{1, 0}},
		{name: "a huge wait", first: script{problem(429, "limit", strings.Repeat("9", 30))}, retryFor: 60, code: "limit", requests: [2]int{1, 0}},
		{name: "a distant date", first: script{problem(429, "limit", "Fri, 31 Dec 9999 23:59:59 GMT")}, retryFor: 60, code: "limit", requests: [2]int{1, 0}},
		{name: "an unreadable wait", first: script{problem(429, "limit", "soon")}, retryFor: 60, requests: [2]int{2, 0}},
		{name: "a long wait for one node", first: script{problem(503, "unavailable", "3600")}, second: down, retryFor: 60, requests: [2]int{1, 2}},
	} {
		first, second := standIn(t, tc.first...), standIn(t, tc.second...)
		e := b.drive(t, language, settings{URLs: []string{first.URL, second.URL}, Key: standInKey, RetryFor: tc.retryFor, Timeout: tc.timeout}).post(report("m")).Error
		requests := [2]int{len(first.Arrivals()), len(second.Arrivals())}
		if e.Code != tc.code || (e.Text == "") != (tc.code == "") || requests != tc.requests || (e.RetryAfter > 60) != (tc.code == "limit") {
			t.Errorf("%s: %+v after %v requests, want %q after %v", tc.name, e, requests, tc.code, tc.requests)
		}
		all := slices.Concat(first.Arrivals(), second.Arrivals())
		for _, a := range all {
			if !bytes.Equal(a.Body, all[0].Body) || tc.code != "" && (len(e.Failures) != 1 || !bytes.Contains(a.Body, []byte(`"eventId":"`+e.Failures[0].Event.EventID+`"`))) {
				t.Errorf("%s: the id of %s is not that of the other requests and of %+v", tc.name, a.Body, e.Failures)
			}
		}
	}
	if n := len(elsewhere.Arrivals()); n > 0 {
		t.Errorf("%d redirects were followed", n)
	}
}

// checkPauses: no request comes before its time, retries end, and the node that answered is asked first.
func checkPauses(t *testing.T, b backend, language string) {
	t.Helper()
	dead := standIn(t, dispatchtest.Answer{Status: http.StatusServiceUnavailable, Header: http.Header{"Retry-After": {"3600"}}})
	date := func(a dispatchtest.Arrival) dispatchtest.Answer {
		return problem(429, "limit", a.At.Add(2*time.Second).UTC().Format(http.TimeFormat))
	}
	node := standIn(t, problem(503, "unavailable", ""), problem(503, "unavailable", ""), problem(429, "limit", "1"), dispatchtest.Answer{By: date})
	d := b.drive(t, language, settings{URLs: []string{dead.URL, node.URL}, Key: standInKey, RetryFor: 60})
	if errs := d.post(report("1")).Error.Text + d.post(report("2")).Error.Text; errs != "" || len(dead.Arrivals()) != 1 || len(node.Arrivals()) != 6 {
		t.Fatalf("%d and %d requests: %s", len(dead.Arrivals()), len(node.Arrivals()), errs)
	}
	as := node.Arrivals()
	for i, least := range []time.Duration{100 * time.Millisecond, 200 * time.Millisecond, time.Second, time.Second} {
		if pause := as[i+1].At.Sub(as[i].At); pause < least {
			t.Errorf("pause %d took %v, want at least %v", i, pause, least)
		}
	}
	closed := []string{"http://" + dispatchtest.ReserveAddress(t)}
	if e := b.drive(t, language, settings{URLs: closed, Key: standInKey, RetryFor: 0.5}).post(report("m")).Error; e.Code != "unavailable" || !strings.Contains(e.Reason, closed[0]) {
		t.Errorf("without a node: %+v", e)
	}
}

// checkBatches: a request has up to 1,000 events and 1 MiB, and a failure names the events that remain.
func checkBatches(t *testing.T, b backend, language string) {
	t.Helper()
	const maxEvents, maxBytes = 1000, 1 << 20
	node := standIn(t)
	d := b.drive(t, language, settings{URLs: []string{node.URL + "/behind/proxy/"}, Key: standInKey})
	many := func(n int) []client.Event { return slices.Repeat([]client.Event{report("")}, n) }
	d.post(many(2)...)
	a := node.Next(t)
	if !strings.HasPrefix(a.Path, "/behind/proxy/events/1/events?") {
		t.Errorf("the path is %s", a.Path)
	}
	room := strings.Repeat("é", (maxBytes-len(a.Body))/2) + strings.Repeat("e", len(a.Body)%2)
	for i, tc := range []struct {
		events   []client.Event
		requests int
	}{{nil, 0}, {many(maxEvents), 1}, {many(maxEvents + 1), 2}, {[]client.Event{report(room), report("")}, 1}, {[]client.Event{report(room), report("x")}, 2}} {
		before := len(node.Arrivals())
		if r := d.post(tc.events...); r.Error.Text != "" || len(r.Receipts) != len(tc.events) || len(node.Arrivals())-before != tc.requests {
			t.Errorf("case %d: %d receipts from %d requests; %s", i, len(r.Receipts), len(node.Arrivals())-before, r.Error.Text)
		}
	}
	node.Script(accept(0), problem(503, "unavailable", ""))
	if e := d.post(many(2*maxEvents + 1)...).Error; e.Code != "unavailable" || len(e.Failures) != maxEvents+1 || e.Failures[0].Index != maxEvents {
		t.Errorf("%d failures after the second of three requests failed: %s", len(e.Failures), e.Text)
	}
}

// checkRepeatedCreation: a lost response is no failure, and another server's 200 no success.
func checkRepeatedCreation(t *testing.T, b backend, language string) {
	t.Helper()
	echo := dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer { return dispatchtest.Answer{Body: a.Body} }}
	first, second := standIn(t, dispatchtest.Answer{Close: true}, echo, echo), standIn(t, problem(409, "already_exists", ""), echo, echo)
	d := b.drive(t, language, settings{URLs: []string{first.URL, second.URL}, Key: standInKey})
	if r := d.call(clientCall{Customer: "acme"}); r.Created || r.Error.Text != "" {
		t.Errorf("after a lost response: %+v", r)
	}
	for _, c := range []clientCall{{Customer: "acme"}, {Portal: "acme"}} {
		if r := d.call(c); r.Error.Code != "unknown_outcome" {
			t.Errorf("%+v, answered by another server: %+v", c, r)
		}
	}
}

// checkAuthority: a private authority counts only if it is named, and only for the certificate's hosts.
func checkAuthority(t *testing.T, b backend, language string) {
	t.Helper()
	ca, file := dispatchtest.NewCA(t), filepath.Join(t.TempDir(), "ca.pem")
	writeFile(t, file, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Certificate().Raw})))
	for _, tc := range []struct{ host, file, code string }{{"127.0.0.1", file, ""}, {"127.0.0.1", "", "unavailable"}, {"other.example", file, "unavailable"}} {
		node := dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{Certificates: []tls.Certificate{ca.Server(t, tc.host)}}})
		node.Always(accept(0))
		e := b.drive(t, language, settings{URLs: []string{node.URL}, Key: standInKey, CAFile: tc.file}).post(report("m")).Error
		if trusted := tc.code == ""; e.Code != tc.code || trusted != (len(node.Arrivals()) == 1) || trusted == strings.Contains(e.Reason, "certificate") {
			t.Errorf("%+v: %+v", tc, e)
		}
	}
}

// checkConnecting: a node that never completes a connection is given up long before the timeout.
func checkConnecting(t *testing.T, b backend, language string) {
	t.Helper()
	const connectTimeout = 5 * time.Second
	silent, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = silent.Close() }()
	began := time.Now()
	e := b.drive(t, language, settings{URLs: []string{"https://" + silent.Addr().String()}, Key: standInKey, Timeout: 3600}).post(report("m")).Error
	if took := time.Since(began); e.Code != "unavailable" || took < connectTimeout {
		t.Errorf("after %v: %+v", took, e)
	}
}

// checkConnections: the client for TypeScript opens 64 connections to a node, and a further call waits.
func checkConnections(t *testing.T, b backend) {
	t.Helper()
	const maxConnections = 64
	node, full := standIn(t), make(chan struct{})
	release := sync.OnceFunc(func() { close(full) })
	defer release()
	node.Always(dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		if len(node.Arrivals()) >= maxConnections {
			release()
		}
		<-full
		return accept(0).By(a)
	}})
	d := b.drive(t, "typescript", settings{URLs: []string{node.URL}, Key: standInKey})
	var calls sync.WaitGroup
	for range maxConnections + 1 {
		calls.Go(func() {
			if e := d.post(report("m")).Error; e.Text != "" {
				t.Error(e.Text)
			}
		})
	}
	calls.Wait()
	for _, a := range node.Arrivals() {
		if a.Conn > maxConnections {
			t.Errorf("a request came on connection %d", a.Conn)
		}
	}
}
