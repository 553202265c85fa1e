package attemptlog

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/belfry/dispatch/attemptlog/internal/segment"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/datafile"
)

const (
	// MaxLosses is how many losses are told apart. Beyond it the oldest are joined, and then
	// count for every account.
	MaxLosses = 1000
	// nearLoss is how close two losses of an account must be to become one.
	nearLoss = time.Minute

	ledgerFile   = "ledger.json"
	ledgerFormat = 1
	// gravePrefix and an instant name an empty file, which says that records up to then were
	// removed while the ledger could not be saved.
	gravePrefix = "cut."
)

// Loss is a gap as nodes pass it on, so that it is still known when they have been replaced.
type Loss struct {
	// Account is whose events it concerns; event.AnyAccount or empty: everybody's.
	Account string `json:"account,omitempty"`
	// Hash stands for Account in a GapNoRoom: the index of a segment has no names.
	Hash uint64 `json:"hash,omitempty"`
	event.Gap
}

// ID is random, and made with the folder. A node that has another one has lost its history.
func (l *Log) ID() string { return l.ledger.id }

// Losses returns those that this log has had or has been told of.
func (l *Log) Losses() (all []Loss) {
	l.ledger.add(l.buffer.losses())
	l.ledger.view(func(b *book) {
		all = slices.Clone(b.Losses)
		for _, account := range slices.Sorted(maps.Keys(b.Cuts)) {
			all = append(all, Loss{Hash: account, Gap: event.Gap{Reason: event.GapNoRoom, To: timeOf(b.Cuts[account])}})
		}
	})
	return all
}

// AddLosses notes losses. Known ones change nothing.
func (l *Log) AddLosses(losses ...Loss) { l.ledger.add(losses) }

// Gaps returns what this log knows to be missing of an account, or of event.AnyAccount.
//
// INV attemptlog-gaps-told: every event that was recorded and cannot be found lies in a gap.
func (l *Log) Gaps(account string) (gaps []event.Gap) {
	l.ledger.add(l.buffer.losses())
	l.ledger.view(func(b *book) {
		for _, loss := range b.Losses {
			if loss.Account == "" || loss.Account == account || account == event.AnyAccount {
				gaps = append(gaps, loss.Gap)
			}
		}
		cut := max(b.Cuts[everybody], b.Cuts[accountHash(account)])
		if account == event.AnyAccount && len(b.Cuts) > 0 {
			cut = slices.Max(slices.Collect(maps.Values(b.Cuts)))
		}
		if cut != 0 {
			gaps = append(gaps, event.Gap{Reason: event.GapNoRoom, To: timeOf(cut)})
		}
		gaps = slices.AppendSeq(gaps, maps.Values(b.Damaged))
	})
	for _, p := range l.table.all() {
		if p.Damaged() {
			gaps = append(gaps, p.damage())
		}
	}
	if to, ok := l.old.unread(); ok {
		gaps = append(gaps, event.Gap{Reason: event.GapMigrating, To: to})
	}
	slices.SortFunc(gaps, func(a, b event.Gap) int {
		return cmp.Or(a.To.Compare(b.To), cmp.Compare(a.Reason, b.Reason), a.From.Compare(b.From))
	})
	return slices.Compact(gaps)
}

func (p *part) damage() event.Gap {
	if sum := p.Summary(); sum.Sealed {
		return event.Gap{Reason: event.GapDamaged, From: timeOf(sum.Oldest), To: timeOf(sum.Newest)}
	}
	return event.Gap{Reason: event.GapDamaged, To: timeOf(p.changed.Load())}
}

// noteDamage is for a segment that has lost records.
func (l *Log) noteDamage(p *part) {
	l.log.Error("a file of the history is damaged: what can be read is kept, and the rest is fetched from another node if one has it; no deliveries were lost",
		"segment", fmt.Sprintf("%016x", p.ID), "sealed", p.Summary().Sealed)
	gap := p.damage()
	l.ledger.change(func(b *book) { b.Damaged[p.ID] = gap })
}

// widened returns a gap that also covers another.
func widened(g, other event.Gap) event.Gap {
	if other.From.Before(g.From) {
		g.From = other.From
	}
	if other.To.After(g.To) {
		g.To = other.To
	}
	return g
}

// everybody stands for all accounts in book.Cuts.
const everybody = 0

// book is what a log knows beside its segments.
type book struct {
	Format int    `json:"format"`
	ID     string `json:"id"`
	// Erased is the last erasure that has left nothing in any segment.
	Erased time.Time `json:"erased,omitzero"`
	// Ahead is the same by account, where that is later.
	Ahead map[string]time.Time `json:"ahead,omitempty"`
	// Gone has, by the hash of an account, what reads have shown as past its retention.
	Gone map[uint64]horizon `json:"gone,omitempty"`
	// Future is the same for records that are dated in the future.
	Future map[uint64]futureHorizon `json:"future,omitempty"`
	Losses []Loss                   `json:"losses,omitempty"`
	// Cuts has, by the hash of an account, the newest event that was removed for room. Cut is
	// when the last such record was made.
	Cuts map[uint64]int64 `json:"cuts"`
	Cut  time.Time        `json:"cut,omitzero"`
	// Damaged has what segments lack, by their id.
	Damaged map[uint64]event.Gap `json:"damaged"`
	// Migrating is the end of what the file of a release has and the segments lack.
	Migrating time.Time `json:"migrating,omitzero"`
}

// ledger keeps the book in a file.
type ledger struct {
	id     string
	saving sync.Mutex // taken before mu

	mu     sync.Mutex
	path   string // empty once it is closed
	book   book
	dirty  bool
	graves []string // to be removed when the book is saved
}

// load begins a new book if there is none, or after an error.
func (g *ledger) load(folder string) error {
	g.path = filepath.Join(folder, ledgerFile)
	b, err := os.ReadFile(g.path)
	if err == nil {
		err = json.Unmarshal(b, &g.book)
	}
	if err == nil && (g.book.Format != ledgerFormat || g.book.ID == "" || g.book.Cuts == nil || g.book.Damaged == nil) {
		err = fmt.Errorf("%s has an unknown format", g.path)
	}
	if err != nil {
		g.book, g.dirty = book{Format: ledgerFormat, ID: fmt.Sprintf("%016x", segment.Random()), Cuts: map[uint64]int64{}, Damaged: map[uint64]event.Gap{}}, true
		_ = g.save() // the disk may be full: Sync tries again, and reports it
	}
	files, _ := os.ReadDir(folder) // the segments have just been listed
	for _, f := range files {
		if number, is := strings.CutPrefix(f.Name(), gravePrefix); is {
			to, _ := strconv.ParseInt(number, 10, 64)
			g.book.Cuts[everybody] = max(g.book.Cuts[everybody], to)
			g.grave(to)
		}
	}
	if g.book.Gone == nil {
		g.book.Gone = map[uint64]horizon{}
	}
	if g.book.Future == nil {
		g.book.Future = map[uint64]futureHorizon{}
	}
	if g.id = g.book.ID; errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// grave returns the path of the file that stands for a cut which the book has, until that is saved.
func (g *ledger) grave(to int64) (path string) {
	g.change(func(*book) {
		path = filepath.Join(filepath.Dir(g.path), gravePrefix+strconv.FormatInt(to, 10))
		g.graves = append(g.graves, path)
	})
	return path
}

func (g *ledger) view(f func(*book)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f(&g.book)
}

func (g *ledger) change(f func(*book)) {
	g.view(func(b *book) {
		f(b)
		g.dirty = true
	})
}

func (g *ledger) erased() (upto time.Time) {
	g.view(func(b *book) { upto = b.Erased })
	return upto
}

// mend forgets that a segment was damaged.
func (g *ledger) mend(id uint64) {
	g.view(func(b *book) {
		if _, ok := b.Damaged[id]; ok {
			delete(b.Damaged, id)
			g.dirty = true
		}
	})
}

func (g *ledger) save() (err error) {
	g.saving.Lock()
	defer g.saving.Unlock()
	var path string
	var content []byte
	var graves []string
	g.view(func(b *book) {
		if g.dirty {
			content, err = json.Marshal(b)
			path, graves, g.dirty = g.path, g.graves, false
		}
	})
	if path == "" || err != nil {
		return err
	}
	if err = datafile.Write(path, content); err != nil {
		g.change(func(*book) {})
		return err
	}
	for _, grave := range graves {
		_ = os.Remove(grave) // one that stays only repeats a cut
	}
	g.view(func(*book) { g.graves = g.graves[len(graves):] })
	return nil
}

func (g *ledger) close() { g.view(func(*book) { g.path = "" }) }

func (g *ledger) add(losses []Loss) {
	g.view(func(b *book) {
		for _, loss := range losses {
			if loss.Account == event.AnyAccount {
				loss.Account = ""
			}
			switch {
			case slices.ContainsFunc(b.Losses, loss.within):
			case loss.Reason != event.GapNoRoom:
				b.add(loss)
				g.dirty = true
			case instant(loss.To) > b.Cuts[loss.Hash]:
				b.Cuts[loss.Hash], g.dirty = instant(loss.To), true
			}
		}
	})
}

// within reports whether another loss says it all. What has expired is missing anyway.
func (l Loss) within(o Loss) bool {
	return (o.Account == "" || o.Account == l.Account) && !l.From.Before(o.From) && !l.To.After(o.To) && (l.Reason == o.Reason || o.Reason == event.GapExpired || !l.Horizon())
}

func (b *book) add(loss Loss) {
	b.Losses = slices.DeleteFunc(b.Losses, func(o Loss) bool {
		near := o.Account == loss.Account && o.Reason == loss.Reason && o.From.Sub(loss.To) <= nearLoss && loss.From.Sub(o.To) <= nearLoss
		if near {
			loss.Gap = widened(loss.Gap, o.Gap)
		}
		return near || o.within(loss)
	})
	at, _ := slices.BinarySearchFunc(b.Losses, loss, func(a, b Loss) int { return a.To.Compare(b.To) })
	if b.Losses = slices.Insert(b.Losses, at, loss); loss.Reason == event.GapExpired {
		maps.DeleteFunc(b.Cuts, func(_ uint64, at int64) bool { return at <= instant(loss.To) })
		maps.DeleteFunc(b.Damaged, func(_ uint64, g event.Gap) bool { return !g.To.After(loss.To) })
	}
	if len(b.Losses) > MaxLosses {
		i := slices.IndexFunc(b.Losses, func(l Loss) bool { return l.Reason != event.GapExpired }) // of those there is one
		b.Losses[i+1] = Loss{Gap: widened(b.Losses[i+1].Gap, b.Losses[i].Gap)}
		b.Losses = slices.Delete(b.Losses, i, i+1)
	}
}
