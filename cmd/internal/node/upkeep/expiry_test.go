package upkeep

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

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
		IdempotencyWindow: day,
	}
	due, err := x.due(now)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range due {
		told = append(told, n.Account+" "+n.ID)
	}
	want := []string{
		"a0 certificate-1-30 c1 <nil>", "a0 certificate-3-30 c3 <nil>", "a1 certificate-0-7 c0 <nil>", "a1 certificate-1-1 c1 <nil>",
		fmt.Sprintf("a1 authority-0-%x-7 <nil> p", sha256.Sum256([]byte("x"))),
	}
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
