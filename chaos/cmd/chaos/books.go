package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"example.com/belfry/chaos/books"
	"example.com/belfry/chaos/check"
	"example.com/belfry/chaos/fault"
	"example.com/belfry/chaos/report"
	"example.com/belfry/chaos/workload"
)

const (
	// booksTransit is how long a request may take from its start to its webhook on a busy machine.
	booksTransit = 250 * time.Millisecond
	// booksDurable is more than the 5 s within which a record is synced and copied.
	booksDurable = 6 * time.Second
	booksPace    = 100 * time.Millisecond
	booksEditors = 1
	booksTimeout = 5 * time.Second
	// The limits of the runs that have any.
	booksBacklog, booksDeadLetters = 30, 20
)

// bookkeeper is chaos/books as a workload. Unlike the others it judges while it runs, and
// records no history.
type bookkeeper struct {
	*books.Checker

	o        *once
	client   *http.Client
	webhooks *http.Server
	over     func() // of the fault in force
}

// limited: every second seed of a run without other workloads has limits that are soon reached.
func (s spec) limited() bool {
	return s.Seed%2 == 1 && slices.Equal(s.Workloads, []string{report.Books})
}

func (o *once) archive() string { return filepath.Join(o.dir, nodesDir, "archive") }

// booksFlags are those that the nodes need if the run keeps books.
func (o *once) booksFlags() (flags []string) {
	if slices.Contains(o.Workloads, report.Books) {
		flags = append(flags, "--history-archive", o.archive())
	}
	if o.limited() {
		flags = append(flags, "--max-account-backlog", strconv.Itoa(booksBacklog), "--max-dead-letters", strconv.Itoa(booksDeadLetters))
	}
	return flags
}

// Name implements workload.Workload.
func (*bookkeeper) Name() string { return report.Books }

// Accounts implements workload.Workload. It reads its accounts itself.
func (*bookkeeper) Accounts() []workload.Account { return nil }

// SetUp implements workload.Workload.
func (b *bookkeeper) SetUp(ctx context.Context) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(b.o.cluster.Host(), "0"))
	if err != nil {
		return err
	}
	b.client = &http.Client{Timeout: booksTimeout, Transport: &http.Transport{}}
	b.Checker = books.New(books.Options{
		Seed: b.o.Seed, Client: b.client, AdminKey: adminKey, Webhooks: "http://" + l.Addr().String(),
		Pace: booksPace, Transit: booksTransit, Durable: booksDurable, Limited: b.o.limited(), Editors: booksEditors,
		MaxBacklog: booksBacklog, MaxDeadLetters: booksDeadLetters,
		Nodes: func() (urls []string) {
			for _, n := range b.o.cluster.Nodes() {
				urls = append(urls, n.URL())
			}
			return urls
		},
	})
	if b.o.Untimed { // a slow machine looks like a fault
		b.Fault(true)
	}
	b.webhooks = &http.Server{Handler: b.Checker, ReadHeaderTimeout: time.Minute}
	go func() { _ = b.webhooks.Serve(l) }() // if it fails, no delivery ends
	return b.Checker.SetUp(ctx)
}

// Run implements workload.Workload.
func (b *bookkeeper) Run(ctx context.Context) error {
	patient, cancel := context.WithTimeout(context.WithoutCancel(ctx), b.o.Faults+3*b.o.patience())
	defer cancel()
	b.Checker.Run(patient, ctx.Done())
	return nil
}

// told is for fault.Play. What a fault does is known only after it has begun, so each may cut.
func (b *bookkeeper) told(r fault.Report) {
	if b.over != nil && (r.Phase == fault.Begin || r.Phase == fault.Converged) {
		b.over()
		b.over = nil
	}
	if r.Phase == fault.Begin {
		b.over = b.Fault(true)
	}
}

// Finish implements workload.Workload.
func (b *bookkeeper) Finish(ctx context.Context) error {
	b.Audit(ctx)
	return nil
}

// checkArchive stops the nodes, which makes them archive the rest.
func (b *bookkeeper) checkArchive(ctx context.Context) error {
	nodes := b.o.cluster.Nodes()
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		wg.Go(func() { errs[i] = n.Stop(ctx) })
	}
	wg.Wait()
	return errors.Join(errors.Join(errs...), b.CheckArchive(b.o.archive()))
}

// Close implements workload.Workload.
func (b *bookkeeper) Close() error {
	if b.webhooks == nil {
		return nil
	}
	b.client.CloseIdleConnections()
	return b.webhooks.Close()
}

func (b *bookkeeper) verdict() check.Verdict {
	found, judged := b.Findings()
	v := check.Verdict{Name: report.Books, Invariant: "I17", Checked: judged, Total: len(found)}
	for _, f := range found[:min(len(found), check.MaxViolations)] {
		v.Violations = append(v.Violations, check.Violation{What: f.String(), At: f.When.Sub(b.o.rep.Begin).Nanoseconds(), Key: f.Subject})
	}
	return v
}
