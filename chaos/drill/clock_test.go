//go:build drill

package drill

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/mutant"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

// settable builds belfry with a wall clock that its environment sets off.
func settable(t *testing.T) string {
	t.Helper()
	tree, err := mutant.Sources(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	overlay, err := tree.Overlay(mutant.SetClock(), dir)
	if err != nil {
		t.Fatal(err)
	}
	path, err := process.Build(t.Context(), dir, overlay)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// TestDrill_clock: machines come back with clocks that are 15 days ahead, and
// then behind. Dead letters stay, event ids are remembered, retries keep their
// times, and every node says whose clock is wrong.
func TestDrill_clock(t *testing.T) {
	s := New(t)
	binary := settable(t)
	ns := s.Cluster(1)
	ns[0].Kill()
	ns[0].Binary = binary
	ns[0].Start()
	for _, name := range []string{"n2", "n3"} {
		n := s.Node(name, "--join", ns[0].Peer)
		n.Binary = binary
		n.Start()
		ns = append(ns, n)
	}
	s.Voters(ns...)
	hook, refusing := s.Webhook(), s.Webhook()
	refusing.Answer(http.StatusNotFound)
	s.Subscribe("reports", hook.URL())
	s.Subscribe("refused", refusing.URL())
	c := s.Client(ns...)
	once := client.RetryPolicy{Policy: "custom", Schedule: []int64{1}}
	if _, err := c.UpdateProfile(t.Context(), "refused", client.ProfileUpdate{Retry: model.Some(once)}); err != nil {
		t.Fatal(err)
	}
	post := func(n *Node, app, id string) event.Acceptance {
		t.Helper()
		rs, err := s.Client(n).Publish(t.Context(), client.Event{
			EventID: id, Channel: "SMS", Event: "DELIVERY", ApplicationID: app, Payload: json.RawMessage(fmt.Sprintf(`{"messageId":%q}`, id)),
		})
		if err != nil || len(rs) != 1 {
			t.Fatalf("post %s: %v, %v", id, rs, err)
		}
		return rs[0].Status
	}
	post(ns[0], "refused", "refused-0")
	post(ns[0], "reports", "known-0")
	dead := func() int {
		l, err := c.DeadLetters(t.Context(), event.DeadFilter{}, client.Part{})
		if err != nil {
			return -1
		}
		return len(l.DeadLetters)
	}
	s.Wait("the refused event is a dead letter", func() bool { return dead() == 1 })

	load := s.Load("reports", ns...)
	for i, off := range []time.Duration{15 * 24 * time.Hour, -15 * 24 * time.Hour} {
		n := ns[i]
		n.Stop()
		if err := os.Remove(filepath.Join(n.Dir, "clock")); err != nil { // it knows no better, as after a reboot
			t.Fatal(err)
		}
		n.Env = []string{fmt.Sprintf("%s=%d", mutant.ClockVariable, int(off.Seconds()))}
		n.Start()
		s.Voters(ns...)
		s.For(2 * time.Second)
		if err := c.TransferLeadership(t.Context()); err != nil {
			t.Log(err)
		}
		s.For(3 * time.Second)
		if dead() != 1 {
			t.Errorf("with the clock of %s off by %s there are %d dead letters", n.Name, off, dead())
		}
		for _, at := range ns {
			if got := post(at, "reports", "known-0"); got != event.Duplicate {
				t.Errorf("with the clock of %s off by %s a known id is %s at %s", n.Name, off, got, at.Name)
			}
		}
		if !strings.Contains(n.Log(), "clock") {
			t.Errorf("%s does not say that its clock is wrong", n.Name)
		}
		n.Stop() // and its clock is set right
		n.Env = nil
		n.Start()
		s.Voters(ns...)
	}
	load.Settled(hook, refusing)
}

// TestDrill_clockJump: the clocks of all nodes jump by 30 days, ahead and then back, and the nodes
// restart meanwhile. Events have their real time, ids are remembered, and retries are made.
// Then they start ahead, knowing no better, and are set right.
func TestDrill_clockJump(t *testing.T) {
	binary := settable(t)
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) { clockJump(t, binary, size) })
	}
}

func clockJump(t *testing.T, binary string, size int) {
	t.Helper()
	s := New(t)
	ns, file := s.Cluster(size), filepath.Join(s.Dir(), "off")
	restart := func(without ...string) {
		for _, n := range ns {
			n.Stop()
		}
		for _, n := range ns {
			for _, name := range without {
				if err := os.Remove(filepath.Join(n.Dir, name)); err != nil {
					t.Fatal(err)
				}
			}
			n.Binary, n.Env = binary, []string{mutant.ClockVariable + "=" + file}
			n.Start()
		}
		s.Voters(ns...)
	}
	expect := func(nodes int, logged string) (wait func()) {
		count := func() (lines int) {
			for _, n := range ns {
				lines += strings.Count(n.Log(), logged)
			}
			return lines
		}
		before := count()
		return func() { s.Wait("the log says: "+logged, func() bool { return count() >= before+nodes }) }
	}
	set := func(days, nodes int, logged string) {
		noticed := expect(nodes, logged)
		if err := datafile.Write(file, fmt.Append(nil, days*24*60*60)); err != nil {
			t.Fatal(err)
		}
		noticed()
	}
	restart()
	hook, c := s.Webhook(), s.Client(ns...)
	s.Subscribe("reports", hook.URL())
	retry := client.RetryPolicy{Policy: "custom", Schedule: []int64{5, 5, 5, 5, 5, 5, 5, 5, 5, 5}}
	if _, err := c.UpdateProfile(t.Context(), "reports", client.ProfileUpdate{Retry: model.Some(retry)}); err != nil {
		t.Fatal(err)
	}
	var ids []string
	post := func(id string) event.Acceptance {
		rs, err := c.Publish(t.Context(), client.Event{
			EventID: id, Channel: "SMS", Event: "DELIVERY", ApplicationID: "reports", Payload: json.RawMessage(fmt.Sprintf(`{"messageId":%q}`, id)),
		})
		if err != nil || len(rs) != 1 {
			t.Fatalf("post %s: %v, %v", id, rs, err)
		}
		return rs[0].Status
	}
	postNew := func() {
		id, began := fmt.Sprint("reports-", len(ids)), time.Now()
		post(id)
		ids = append(ids, id)
		s.Wait(id+" is listed at its real time", func() bool {
			l, err := c.SearchEvents(t.Context(), event.Filter{From: began.Add(-time.Second), To: time.Now().Add(time.Second)}, client.Part{})
			return err == nil && len(l.Events) > 0 && l.Events[0].ID == id
		})
	}
	postNew()
	for _, days := range []int{30, -30} {
		set(days, size, "has jumped")
		hook.Answer(http.StatusServiceUnavailable)
		postNew()
		noticed := expect(size, "has jumped")
		restart()
		noticed()
		postNew()
		set(0, size, "agrees with the cluster's time again")
		hook.Answer(http.StatusOK)
		postNew()
		s.Wait("the retries are made", func() bool { return len(hook.Taken()) == len(ids) })
		for _, id := range ids {
			if got := post(id); got != event.Duplicate {
				t.Errorf("after a jump of %d days, %s is %s", days, id, got)
			}
		}
	}
	set(30, size, "has jumped")
	restart("clock")
	hook.Answer(http.StatusServiceUnavailable)
	post("misdated")
	set(0, 1, "has gone back")
	hook.Answer(http.StatusOK)
	postNew()
	s.Wait("the postponed retry is made", func() bool { return len(hook.Taken()) == len(ids)+1 })
}
