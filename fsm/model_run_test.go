package fsm

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

func smallLimits() limits {
	small := model.Quotas{
		model.QuotaSubscriptions: 7, model.QuotaProfiles: 5, model.QuotaSecurity: 4, model.QuotaCertificates: 3, model.QuotaKeys: 3, model.QuotaUsers: 3, model.QuotaAccounts: 4,
	}
	more := maps.Clone(small)
	more[model.QuotaProfiles]++
	return limits{released: small, quotas: more, tokens: 20, audit: 50, portalLinks: 2, boundLooks: maxBoundLooks, erasures: erasureLimits{running: 3, cluster: 3, kept: 5}}
}

// TestStore_reference runs random streams through the store and the reference:
// every answer, the whole state and the digests must agree, through restarts,
// replays, snapshots and batches of any size (INV fsm-apply-once, fsm-atomic-batch,
// fsm-refusal-writes-nothing, fsm-equal-digest, fsm-admin-key-remains).
//
//test:long seed=[2-8]
func TestStore_reference(t *testing.T) {
	t.Parallel()
	const now = model.FeatureLevel
	for seed, c := range []struct {
		from, to uint64 // the feature level at the start, and the highest that the stream sets
		commands int
	}{
		{now, now, 8_000},
		{0, now, 8_000},
		{now, now, 15_000},
		{now, now, 15_000},
		{now, now, 15_000},
		// The logs of releases 0.2 to 0.5.
		{0, model.LevelTwo, 15_000},
		{0, model.LevelThree, 15_000},
		{0, model.LevelFour, 15_000},
		{0, model.LevelFive, 15_000},
	} {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			runReference(t, uint64(seed), c.from, c.to, c.commands)
		})
	}
}

func runReference(t *testing.T, seed, from, to uint64, total int) {
	t.Helper()
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 7)), now: epoch, topLevel: to}
	dir := t.TempDir()
	open := func(name string) *Store {
		s := openStoreAt(t, 0, filepath.Join(dir, name))
		s.limits = smallLimits()
		return s
	}
	s, other := open("one.db"), open("two.db") // other: batches of another size
	ref := newReference(smallLimits())
	codes := map[model.Code]int{}
	var log []*raft.Log
	fed := 0 // how much of log other has seen
	for done, round := 0, 0; done < total; round++ {
		n := 1 + g.IntN(400)
		done += n
		batch := make([]*raft.Log, n)
		want := make([]model.Code, n)
		for i := range batch {
			index := uint64(len(log) + 1)
			switch {
			case index == 1 && from > 0:
				batch[i], want[i] = entry(t, index, raiseTo(from)), ref.apply(raiseTo(from))
			case g.chance(100):
				batch[i] = &raft.Log{Index: index, Type: raft.LogConfiguration, Data: []byte("not a command")}
			default:
				c := g.next()
				batch[i], want[i] = entry(t, index, c), ref.apply(c)
			}
			log = append(log, batch[i])
		}
		for i, a := range s.ApplyBatch(batch) {
			err := answerError(t, a)
			if got := model.CodeOf(err); got != want[i] {
				c, _ := Decode(batch[i].Data)
				t.Fatalf("seed %d entry %d: got %q (%v), want %q for %T %+v", seed, batch[i].Index, got, err, want[i], c, c)
			}
			codes[want[i]]++
		}
		if s.AppliedIndex() != uint64(len(log)) {
			t.Fatalf("applied index: got %d, want %d", s.AppliedIndex(), len(log))
		}
		switch g.IntN(12) {
		case 0: // the same entries again, also after a restart
			before := digest(t, s)
			if g.chance(2) {
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s = open("one.db")
			}
			s.ApplyBatch(log[g.IntN(len(log)):])
			if digest(t, s) != before {
				t.Fatalf("seed %d: entries were applied twice", seed)
			}
		case 1: // a snapshot into the other store, overlapping entries after it
			b := snapshotOf(t, s)
			if err := restore(other, b); err != nil {
				t.Fatal(err)
			}
			if again := snapshotOf(t, other); !bytes.Equal(again, b) {
				t.Fatal("a restored store gives another snapshot")
			}
			fed = len(log)
		case 2:
			for k := max(0, fed-g.IntN(50)); k < len(log); {
				end := min(len(log), k+1+g.IntN(300))
				other.ApplyBatch(log[k:end])
				k = end
			}
			fed = len(log)
			if digest(t, s) != digest(t, other) {
				t.Fatalf("seed %d entry %d: digests differ between batch sizes", seed, len(log))
			}
			ref.check(t, s)
		}
	}
	ref.check(t, s)
	for _, c := range []model.Code{"", model.CodeInvalid, model.CodeNotFound, model.CodeExists, model.CodeInUse, model.CodeQuota, model.CodeConflict, model.CodeUnauthorized} {
		if codes[c] < 20 {
			t.Errorf("only %d answers with code %q: the stream does not exercise it", codes[c], c)
		}
	}
}
