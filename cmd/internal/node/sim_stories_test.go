package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/books"
	"example.com/belfry/dispatch/event"
)

const (
	// storyReserve is --min-free-disk, and storyStep how long a fault and the calm before it last.
	storyReserve = 16 << 20
	storyStep    = 3 * time.Second
)

// TestSim_historyStories is TestSim_books with faults that harm the history only in a certain order.
//
//test:long
func TestSim_historyStories(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs three simulations")
	}
	for name, story := range map[string]func(booksStory){"full disk": booksStory.fullDisk, "clock jumps": booksStory.clockJumps, "time goes back": booksStory.timeGoesBack} {
		for _, seed := range booksSeeds(t, 1) {
			t.Run(fmt.Sprintf("%s/seed=%d", name, seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { checkBooks(t, seed, booksPlan{nodes: 3, story: story}) })
			})
		}
	}
}

// booksStory inflicts faults while the customers work.
type booksStory struct {
	*sim
	checker *books.Checker
}

// suffer does a fault and undoes it.
func (s booksStory) suffer(what string, fault func()) {
	time.Sleep(storyStep)
	s.did = append(s.did, what)
	defer s.checker.Fault(false)()
	fault()
	time.Sleep(storyStep)
	s.whole.free.Clear()
	s.heal()
	s.Wait("all nodes serve", func() bool { return s.Voters(len(s.ids)) && s.whole.serving() && s.keepsHistory("n1") })
}

// keepsHistory reports whether a node has found room for its history when it last looked at its disk.
func (s booksStory) keepsHistory(id string) bool {
	return s.node(id).attempts.Room().Limit > 0
}

// fullDisk has one node drop its history. The others are replaced as soon as the cluster allows it.
func (s booksStory) fullDisk() {
	time.Sleep(2 * storyStep)
	s.suffer("the disk of n1 is nearly full", func() { s.whole.free.Store("n1", int64(storyReserve/4)) })
	if gaps := s.gaps(); !strings.Contains(gaps, "NO_ROOM") {
		s.t.Errorf("the full disk has dropped nothing: %s", gaps)
	}
	for _, id := range s.ids[1:] {
		s.suffer(id+" is replaced", func() {
			s.Wait("all history is on two nodes", func() bool {
				var health client.ClusterHealth
				_, text := s.whole.try("n1", http.MethodGet, "/cluster/1/health", "")
				return json.Unmarshal([]byte(text), &health) == nil && health.History.State == client.HistoryCopied
			})
			s.crash(id)
			s.wipe(id)
		})
	}
}

// clockJumps sets clocks further than the history's age limit, while nodes run and as they start.
func (s booksStory) clockJumps() {
	const far = 10 * 24 * time.Hour
	for _, off := range []time.Duration{far, -far} {
		s.suffer(fmt.Sprint("the clock of n1 is off by ", off), func() { s.setClock("n1", off) })
		s.suffer(fmt.Sprint("n2 starts with its clock off by ", off), func() {
			s.crash("n2")
			s.setClock("n2", off)
			s.Start("n2")
		})
	}
	// The copies would hide what one node has deleted.
	if gaps := s.gaps(); strings.Contains(gaps, "EXPIRED") {
		s.t.Errorf("history has expired: %s", gaps)
	}
}

// timeGoesBack has all nodes start with their clocks ahead, and then with the right time.
func (s booksStory) timeGoesBack() {
	restart := func(off time.Duration) {
		for _, id := range s.ids {
			s.crash(id)
		}
		for _, id := range s.ids {
			s.setClock(id, off)
			s.Start(id)
		}
	}
	s.suffer("all nodes start ten minutes ahead, and then on time", func() {
		restart(10 * time.Minute)
		time.Sleep(2 * storyStep)
		restart(0)
	})
	time.Sleep(4 * storyStep)
}

// gaps returns the gaps in the history of all accounts and nodes.
func (s booksStory) gaps() string {
	var gaps []event.Gap
	for _, id := range s.ids {
		gaps = append(gaps, s.node(id).attempts.Gaps(event.AnyAccount)...)
	}
	return fmt.Sprint(gaps)
}
