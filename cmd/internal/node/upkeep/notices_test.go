package upkeep

import (
	"context"
	"crypto/sha256"
	"fmt"
	"iter"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/model"
)

// scriptedPublisher answers with errs in turn, then takes everything.
type scriptedPublisher struct {
	errs  []error
	calls int
	taken []event.Event
}

func (p *scriptedPublisher) PublishInParts(_ context.Context, es []*event.Event) ([]event.Receipt, error) {
	p.calls++
	if len(p.errs) > 0 {
		err := p.errs[0]
		p.errs = p.errs[1:]
		return nil, err
	}
	for _, e := range es {
		p.taken = append(p.taken, *e)
	}
	return make([]event.Receipt, len(es)), nil
}

func TestNotices(t *testing.T) {
	t.Parallel()
	away := model.Errorf(model.CodeUnavailable, "no leader")
	for _, tc := range []struct {
		name         string
		errs         []error
		calls, taken int
		dropped      float64
	}{
		{"taken", nil, 1, 1, 0},
		{"repeated while nothing is taken", []error{away, model.Errorf(model.CodeUnknownOutcome, "?"), model.Errorf(model.CodeLimit, "full")}, 4, 1, 0},
		{"refused", []error{model.Errorf(model.CodeTooLarge, "too large")}, 1, 0, 1},
		{"given up after a minute", slices.Repeat([]error{away}, noticeTries), noticeTries, 0, 1},
		{"one try less", slices.Repeat([]error{away}, noticeTries-1), noticeTries, 1, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p := &scriptedPublisher{errs: tc.errs}
				n := NewNotices(time.Now, hclog.NewNullLogger(), nil)
				ctx, cancel := context.WithCancel(context.Background())
				ended := make(chan error)
				go func() { ended <- n.Run(ctx, p) }()
				n.Notify(report.Notice{Account: "acme", Name: event.NoticeDead, ID: "dead-1", ProfileID: "p", Fields: map[string]any{"attempts": 3}})
				time.Sleep(time.Hour)
				cancel()
				if err := <-ended; err != nil {
					t.Fatal(err)
				}
				if p.calls != tc.calls || len(p.taken) != tc.taken || testutil.ToFloat64(n.dropped) != tc.dropped {
					t.Errorf("got %d calls, %d taken, %v dropped; want %d, %d, %v", p.calls, len(p.taken), testutil.ToFloat64(n.dropped), tc.calls, tc.taken, tc.dropped)
				}
				for _, e := range p.taken {
					if e.Channel != "BELFRY" || e.Name != "delivery.dead" || !e.GivenID || e.Resource != "p" || string(e.Payload) != `{"attempts":3}` {
						t.Errorf("published %+v", e)
					}
				}
			})
		})
	}
}

func TestNotices_limit(t *testing.T) {
	t.Parallel()
	n := NewNotices(time.Now, hclog.NewNullLogger(), nil)
	for range maxNotices {
		n.Notify(report.Notice{})
	}
	if d := testutil.ToFloat64(n.dropped); d != 0 {
		t.Errorf("at the limit %v were dropped", d)
	}
	n.Notify(report.Notice{})
	if d := testutil.ToFloat64(n.dropped); d != 1 {
		t.Errorf("one above: %v were dropped, want 1", d)
	}
	for i := range maxAllNotices - maxNotices {
		n.Notify(report.Notice{Account: fmt.Sprint("a", i)})
	}
	if d := testutil.ToFloat64(n.dropped); d != 1 {
		t.Errorf("at the limit of all accounts %v more were dropped", d-1)
	}
	n.Notify(report.Notice{Account: "last"})
	if d := testutil.ToFloat64(n.dropped); d != 2 {
		t.Errorf("one above that: %v more were dropped, want 1", d-1)
	}
}

// slowPublisher takes ten seconds for an event of the account "slow", and tells the ids that it took.
type slowPublisher chan string

func (p slowPublisher) PublishInParts(_ context.Context, es []*event.Event) ([]event.Receipt, error) {
	if es[0].Account == "slow" {
		time.Sleep(10 * time.Second)
	}
	p <- es[0].ID
	return make([]event.Receipt, 1), nil
}

// TestNotices_byAccount: INV node-notices-by-account.
func TestNotices_byAccount(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, n := make(slowPublisher), NewNotices(time.Now, hclog.NewNullLogger(), nil)
		go func() { _ = n.Run(t.Context(), p) }()
		for range 2 { // an account begins again after its last notice
			for _, x := range []report.Notice{{Account: "slow", ID: "s1"}, {Account: "slow", ID: "s2"}, {Account: "quick", ID: "q1"}, {Account: "quick", ID: "q2"}} {
				n.Notify(x)
			}
			if got := []string{<-p, <-p, <-p, <-p}; !slices.Equal(got, []string{"q1", "q2", "s1", "s2"}) {
				t.Errorf("published %v", got)
			}
			synctest.Wait()
			if n.total != 0 || len(n.waiting) != 0 {
				t.Errorf("%d notices of %d accounts are left", n.total, len(n.waiting))
			}
		}
	})
}

// fakeCertificates are a config that has nothing else: when certificates end, by
// account.
type fakeCertificates struct {
	model.View
	ends map[string][]time.Time
}

type certified struct{ fakeCertificates }

func (f certified) View(fn func(model.View) error) error { return fn(f.fakeCertificates) }

// ListProfiles finds a user of every certificate but c5.
func (certified) ListProfiles(_ string, f model.ProfileFilter, _, _ int) (p model.Page[model.Profile], _ error) {
	if f.CertificateID != "c5" {
		p.Total = 1
	}
	return p, nil
}

func (f fakeCertificates) Account(id string) (model.Account, bool) {
	_, ok := f.ends[id]
	return model.Account{ID: id}, ok
}

func (f fakeCertificates) Certificates(string) iter.Seq[model.Certificate] {
	return func(yield func(model.Certificate) bool) {
		for _, account := range slices.Sorted(maps.Keys(f.ends)) {
			for i, end := range f.ends[account] {
				if !yield(model.Certificate{Account: account, ID: fmt.Sprint("c", i), ValidUntil: end, Meta: model.Meta{UpdatedIndex: uint64(i)}}) {
					return
				}
			}
		}
	}
}

// Trusting gives each account a profile that trusts an authority with the first of
// its ends.
func (f fakeCertificates) Trusting() iter.Seq[model.Profile] {
	return func(yield func(model.Profile) bool) {
		for _, account := range slices.Sorted(maps.Keys(f.ends)) {
			p := model.Profile{Account: account, ID: "p", CACertificates: []model.CACertificate{{Subject: "CN=Corp", ValidUntil: f.ends[account][0], DER: []byte("x")}}}
			if !yield(p) {
				return
			}
		}
	}
}

func TestExpiry(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Unix(1_700_000_000, 0)
	in := func(ds ...time.Duration) (out []time.Time) {
		for _, d := range ds {
			out = append(out, now.Add(d))
		}
		return out
	}
	var told []string
	x := &Expiry{
		Config: certified{fakeCertificates{ends: map[string][]time.Time{
			"a0": in(31*day, 30*day, 30*day+time.Second, 30*day-expiryLookback+time.Second, 30*day-expiryLookback, 30*day),
			"a1": in(7*day-time.Hour, day, -day),
		}}},
		IdempotencyWindow: day, Notify: func(n report.Notice) { told = append(told, n.Account+" "+n.ID) }, Logger: hclog.NewNullLogger(),
	}
	if err := x.check(now); err != nil {
		t.Fatal(err)
	}
	want := []string{"a0 certificate-1-30", "a0 certificate-3-30", "a1 certificate-0-7", "a1 certificate-1-1", fmt.Sprintf("a1 authority-0-%x-7", sha256.Sum256([]byte("x")))}
	if diff := cmp.Diff(want, told); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}

// TestLookbackWithin: a warning is given for less time than its id is recognised,
// and never between two looks only.
func TestLookbackWithin(t *testing.T) {
	t.Parallel()
	for window, want := range map[time.Duration]time.Duration{
		time.Minute: time.Hour, 2 * time.Hour: time.Hour, 12 * time.Hour: 11 * time.Hour, 24 * time.Hour: expiryLookback, 720 * time.Hour: expiryLookback,
	} {
		if got := lookbackWithin(window); got != want {
			t.Errorf("window %s: %s, want %s", window, got, want)
		}
	}
}
