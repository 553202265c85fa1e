package history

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

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/fsm/datafile"
)

const (
	// MaxLosses is how many losses are told apart. Beyond it the oldest are joined, and then
	// count for every account.
	MaxLosses = 1000
	// nearLoss is how close two losses of an account must be to become one.
	nearLoss = time.Minute

	manifestFile   = "ledger.json"
	manifestFormat = 1
	// cutMarkerPrefix and a timestamp name an empty marker file. It shows that records up to that time were removed
	// while the manifest could not be saved.
	cutMarkerPrefix = "cut."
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
func (l *Log) ID() string { return l.manifest.id }

// Losses returns those that this log has had or has been told of.
func (l *Log) Losses() (all []Loss) {
	l.manifest.add(l.buffer.losses())
	l.manifest.view(func(b *manifestData) {
		all = slices.Clone(b.Losses)
		for _, account := range slices.Sorted(maps.Keys(b.Cuts)) {
			all = append(all, Loss{Hash: account, Gap: event.Gap{Reason: event.GapNoRoom, To: timeOf(b.Cuts[account])}})
		}
	})
	return all
}

// AddLosses notes losses. Known ones change nothing.
func (l *Log) AddLosses(losses ...Loss) { l.manifest.add(losses) }

// Gaps returns what this log knows to be missing of an account, or of event.AnyAccount.
//
// INV history-gaps-told: every event that was recorded and cannot be found lies in a gap.
func (l *Log) Gaps(account string) (gaps []event.Gap) {
	l.manifest.add(l.buffer.losses())
	l.manifest.view(func(b *manifestData) {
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
	l.manifest.change(func(b *manifestData) { b.Damaged[p.ID] = gap })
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

// everybody stands for all accounts in manifestData.Cuts.
const everybody = 0

// manifestData is what a log stores beside its segments: its gaps and the progress of erasures.
type manifestData struct {
	Format int    `json:"format"`
	ID     string `json:"id"`
	// Erased is the last erasure that has left nothing in any segment.
	Erased time.Time `json:"erased,omitzero"`
	// Ahead has a later value of Erased for the accounts whose erasures are further along.
	Ahead map[string]time.Time `json:"ahead,omitempty"`
	// Gone has, by the hash of an account, the horizon up to which reads have shown payloads as expired.
	Gone map[uint64]horizon `json:"gone,omitempty"`
	// Future is like Gone, for records that are dated in the future.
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

// manifest keeps the manifestData of a log in a file.
type manifest struct {
	id     string
	saving sync.Mutex // taken before mu

	mu         sync.Mutex
	path       string // empty once it is closed
	data       manifestData
	dirty      bool
	cutMarkers []string // marker files to remove once the manifest is saved
}

// load begins a new manifest if there is none, or after an error.
func (m *manifest) load(folder string) error {
	m.path = filepath.Join(folder, manifestFile)
	b, err := os.ReadFile(m.path)
	if err == nil {
		err = json.Unmarshal(b, &m.data)
	}
	if err == nil && (m.data.Format != manifestFormat || m.data.ID == "" || m.data.Cuts == nil || m.data.Damaged == nil) {
		err = fmt.Errorf("%s has an unknown format", m.path)
	}
	if err != nil {
		m.data, m.dirty = manifestData{Format: manifestFormat, ID: fmt.Sprintf("%016x", segment.Random()), Cuts: map[uint64]int64{}, Damaged: map[uint64]event.Gap{}}, true
		_ = m.save() // the disk may be full: Sync tries again, and reports it
	}
	files, _ := os.ReadDir(folder) // the segments have just been listed
	for _, f := range files {
		if number, is := strings.CutPrefix(f.Name(), cutMarkerPrefix); is {
			to, _ := strconv.ParseInt(number, 10, 64)
			m.data.Cuts[everybody] = max(m.data.Cuts[everybody], to)
			m.cutMarker(to)
		}
	}
	if m.data.Gone == nil {
		m.data.Gone = map[uint64]horizon{}
	}
	if m.data.Future == nil {
		m.data.Future = map[uint64]futureHorizon{}
	}
	m.id = m.data.ID
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// cutMarker returns the path of a marker file for the records up to the timestamp to. The marker stands in for the
// manifest's entry, and is removed once the manifest is saved.
func (m *manifest) cutMarker(to int64) (path string) {
	m.change(func(*manifestData) {
		path = filepath.Join(filepath.Dir(m.path), cutMarkerPrefix+strconv.FormatInt(to, 10))
		m.cutMarkers = append(m.cutMarkers, path)
	})
	return path
}

func (m *manifest) view(f func(*manifestData)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(&m.data)
}

func (m *manifest) change(f func(*manifestData)) {
	m.view(func(b *manifestData) {
		f(b)
		m.dirty = true
	})
}

func (m *manifest) erased() (upto time.Time) {
	m.view(func(b *manifestData) { upto = b.Erased })
	return upto
}

// mend forgets that a segment was damaged.
func (m *manifest) mend(id uint64) {
	m.view(func(b *manifestData) {
		if _, ok := b.Damaged[id]; ok {
			delete(b.Damaged, id)
			m.dirty = true
		}
	})
}

func (m *manifest) save() (err error) {
	m.saving.Lock()
	defer m.saving.Unlock()
	var path string
	var content []byte
	var markers []string
	m.view(func(b *manifestData) {
		if m.dirty {
			content, err = json.Marshal(b)
			path, markers, m.dirty = m.path, m.cutMarkers, false
		}
	})
	if path == "" || err != nil {
		return err
	}
	if err = datafile.Write(path, content); err != nil {
		m.change(func(*manifestData) {})
		return err
	}
	for _, marker := range markers {
		_ = os.Remove(marker) // one that stays only repeats a cut
	}
	m.view(func(*manifestData) { m.cutMarkers = m.cutMarkers[len(markers):] })
	return nil
}

func (m *manifest) close() { m.view(func(*manifestData) { m.path = "" }) }

func (m *manifest) add(losses []Loss) {
	m.view(func(b *manifestData) {
		for _, loss := range losses {
			if loss.Account == event.AnyAccount {
				loss.Account = ""
			}
			switch {
			case slices.ContainsFunc(b.Losses, loss.within):
			case loss.Reason != event.GapNoRoom:
				b.add(loss)
				m.dirty = true
			case instant(loss.To) > b.Cuts[loss.Hash]:
				b.Cuts[loss.Hash], m.dirty = instant(loss.To), true
			}
		}
	})
}

// within reports whether another loss says it all. What has expired is missing anyway.
func (l Loss) within(o Loss) bool {
	return (o.Account == "" || o.Account == l.Account) && !l.From.Before(o.From) && !l.To.After(o.To) && (l.Reason == o.Reason || o.Reason == event.GapExpired || !l.Horizon())
}

func (b *manifestData) add(loss Loss) {
	b.Losses = slices.DeleteFunc(b.Losses, func(o Loss) bool {
		near := o.Account == loss.Account && o.Reason == loss.Reason && o.From.Sub(loss.To) <= nearLoss && loss.From.Sub(o.To) <= nearLoss
		if near {
			loss.Gap = widened(loss.Gap, o.Gap)
		}
		return near || o.within(loss)
	})
	at, _ := slices.BinarySearchFunc(b.Losses, loss, func(a, b Loss) int { return a.To.Compare(b.To) })
	b.Losses = slices.Insert(b.Losses, at, loss)
	if loss.Reason == event.GapExpired {
		maps.DeleteFunc(b.Cuts, func(_ uint64, at int64) bool { return at <= instant(loss.To) })
		maps.DeleteFunc(b.Damaged, func(_ uint64, g event.Gap) bool { return !g.To.After(loss.To) })
	}
	if len(b.Losses) > MaxLosses {
		i := slices.IndexFunc(b.Losses, func(l Loss) bool { return l.Reason != event.GapExpired }) // of those there is one
		b.Losses[i+1] = Loss{Gap: widened(b.Losses[i+1].Gap, b.Losses[i].Gap)}
		b.Losses = slices.Delete(b.Losses, i, i+1)
	}
}
