//go:build drill && linux

package drill

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The number that the drills erase, and the beginning of others.
const erasedNumber, otherNumbers = "385911234567", "3859112345"

// decompressed follows the name of a file in which something was found only that way.
const decompressed = " (decompressed)"

// holders returns the files of a node that have the number, as it is or in a zstd frame.
func holders(t *testing.T, n *Node) (paths []string) {
	t.Helper()
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	inFrames := func(b []byte) bool {
		for {
			i := bytes.Index(b, []byte{0x28, 0xb5, 0x2f, 0xfd})
			if i < 0 {
				return false
			}
			if z.Reset(bytes.NewReader(b[i:])) == nil {
				if plain, _ := io.ReadAll(z); bytes.Contains(plain, []byte(erasedNumber)) { // the error is what follows the frame
					return true
				}
			}
			b = b[i+1:]
		}
	}
	if err := filepath.WalkDir(n.Dir, func(path string, d fs.DirEntry, err error) error {
		var b []byte
		if err == nil && d.Type().IsRegular() {
			b, err = os.ReadFile(path)
		}
		name := strings.TrimPrefix(path, n.Dir+"/")
		switch {
		case errors.Is(err, fs.ErrNotExist): // the node runs
			return nil
		case inFrames(b):
			paths = append(paths, name+decompressed)
		case bytes.Contains(b, []byte(erasedNumber)):
			paths = append(paths, name)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return paths
}

// messages are delivery reports, every tenth of which is about the number.
type messages struct {
	t            *testing.T
	s            *Site
	about, other map[string]client.Event
	began        time.Time
	mayLack      bool // the history may have been removed to make room, if it says so
}

func newMessages(t *testing.T, s *Site) *messages {
	t.Helper()
	return &messages{t: t, s: s, began: time.Now(), about: map[string]client.Event{}, other: map[string]client.Event{}}
}

// post has n more accepted for an application, and returns the ids of those that are not about the number.
func (m *messages) post(c *client.Client, application string, n int) (others []string) {
	var es []client.Event
	for i := range n {
		id := fmt.Sprintf("%s-%d", application, len(m.about)+len(m.other))
		e := client.Event{EventID: id, Channel: "SMS", Event: "DELIVERY", ApplicationID: application}
		if i%10 == 0 {
			e.Payload = json.RawMessage(fmt.Sprintf([]string{`{"messageId":%q,"to":%s}`, `{"messageId":%q,"text":"Call +%s today"}`}[i/10%2], id, erasedNumber))
			m.about[id] = e
		} else {
			e.Payload = json.RawMessage(fmt.Sprintf(`{"messageId":%q,"to":"%s9%d"}`, id, otherNumbers, i))
			m.other[id], others = e, append(others, id)
		}
		es = append(es, e)
	}
	for some := range slices.Chunk(es, 100) {
		m.s.Wait("the events are accepted", func() bool { _, err := c.Publish(m.t.Context(), some...); return err == nil })
	}
	return others
}

// check looks up the events whose ids begin with a prefix: the others are whole, and those about the
// number are erased, or else whole too.
func (m *messages) check(c *client.Client, prefix string, erased bool) {
	m.t.Helper()
	all := maps.Clone(m.about)
	maps.Copy(all, m.other)
	for id, e := range all {
		if !strings.HasPrefix(id, prefix) {
			continue
		}
		r, err := c.Event(m.t.Context(), id)
		if m.mayLack && model.CodeOf(err) == model.CodeNotFound {
			m.wantGap(c, id)
			continue
		}
		_, about := m.about[id]
		if want := e.Payload.(json.RawMessage); err != nil || r.Erased != (about && erased) || !r.Erased && !bytes.Equal(r.Payload, want) {
			m.t.Fatalf("event %s: erased %t, payload %s, error %v", id, r.Erased, r.Payload, err)
		}
		if shown, _ := json.Marshal(r); erased && bytes.Contains(shown, []byte(erasedNumber)) {
			m.t.Fatalf("event %s shows the number: %s", id, shown)
		}
	}
}

// wantGap is for an event that is not found: a search for it must say that history is missing.
func (m *messages) wantGap(c *client.Client, id string) {
	m.t.Helper()
	l, err := c.SearchEvents(m.t.Context(), event.Filter{EventID: id, From: m.began}, client.Part{})
	if err != nil || !l.Incomplete {
		m.t.Fatalf("event %s is not found, and no gap is reported: %+v, %v", id, l, err)
	}
}

// erase starts the erasure of the number, and returns what tells its state.
func (m *messages) erase(c *client.Client) (state func() client.Erasure) {
	var job client.Erasure
	m.s.Wait("the erasure is accepted", func() bool {
		var err error
		if job, err = c.Erase(m.t.Context(), client.ErasureRequest{Search: "+385 91 123 4567"}); model.CodeOf(err) == model.CodeInvalid {
			m.t.Fatal(err)
		}
		return err == nil
	})
	return func() client.Erasure {
		now, _ := c.Erasure(m.t.Context(), job.ErasureID) // asked again
		return now
	}
}

// TestDrill_erasure: a phone number is erased while a node is away. It is in delivered, pending,
// dead and unmatched events, in two event groups, and in the answers of a receiver.
func TestDrill_erasure(t *testing.T) {
	t.Run("wal", func(t *testing.T) { erasure(t, "wal", "raft/events-0/wal/") })
	t.Run("bolt", func(t *testing.T) { erasure(t, "bolt", "raft/events-0/raft.db") })
}

func erasure(t *testing.T, kind, logPath string) {
	t.Helper()
	s := New(t)
	ns := s.Cluster(3, "--events-log", kind)
	away, c, m := ns[2], s.Client(ns[:2]...), newMessages(t, s)
	hook, down, dead := s.Webhook(), s.Webhook(), s.Webhook()
	hook.AnswerBy(func(a dispatchtest.Arrival) dispatchtest.Answer { return dispatchtest.Answer{Body: a.Body} })
	down.Answer(503)
	dead.Answer(410)
	for name, h := range map[string]*Webhook{"reports": hook, "delivered": hook, "pending": down, "dead": dead} {
		s.Subscribe(name, h.URL())
	}
	load := s.Load("reports", ns[:2]...)
	arrived(s, hook, m.post(c, "delivered", 100))
	waiting := m.post(c, "pending", 100)
	s.Wait("there are more event groups", func() bool { _, err := c.SetEventGroups(t.Context(), 4); return err == nil })
	s.Wait("they are in use", func() bool {
		all, err := c.EventGroups(t.Context())
		return err == nil && len(all.Added()) == 3 && !slices.ContainsFunc(all.Added(), func(g client.EventGroup) bool { return g.Changing })
	})
	waiting = append(waiting, m.post(c, "pending", 100)...)
	m.post(c, "dead", 50)
	m.post(c, "unmatched", 50)
	for _, n := range ns {
		s.Wait("the search finds the number in the outbox, log and history of "+n.Name, func() bool {
			found := strings.Join(holders(t, n), "\n")
			return strings.Contains(found, "outbox.db") && strings.Contains(found, logPath) && strings.Contains(found, decompressed)
		})
	}

	away.Kill()
	began, state := time.Now(), m.erase(c)
	s.Wait("the erasure waits for the node that is away, and for no other", func() bool {
		now := state()
		return slices.Equal(now.WaitingFor, []string{away.Name}) && slices.Equal(now.UnreachableNodes, now.WaitingFor)
	})
	t.Logf("two nodes have erased after %s; the third has it in %q", time.Since(began), holders(t, away))
	began = time.Now()
	away.Start()
	var job client.Erasure
	s.Wait("the erasure is done", func() bool { job = state(); return job.State == client.ErasureDone })
	t.Logf("done %s after the node has started", time.Since(began))
	nowhere := func() {
		t.Helper()
		for _, n := range ns {
			if found := holders(t, n); found != nil || strings.Contains(n.Log(), erasedNumber) {
				t.Fatalf("%s still has the number, in %q or its log", n.Name, found)
			}
		}
	}
	nowhere()
	if job.Events != len(m.about) {
		t.Errorf("it says %d events, want %d", job.Events, len(m.about))
	}
	m.check(s.Client(ns...), "", true)

	down.Answer(0)
	if _, err := c.RetryProfile(t.Context(), "pending"); err != nil {
		t.Error(err)
	}
	arrived(s, down, waiting)
	for id := range down.Taken() {
		if _, erased := m.about[id]; erased {
			t.Errorf("%s was delivered after its erasure", id)
		}
	}
	load.Settled(hook)
	s.Equal(ns...)
	nowhere()
	for id, e := range m.about {
		if rs, err := c.Publish(t.Context(), e); err != nil || rs[0].Status != "DUPLICATE" {
			t.Errorf("%s once more: %+v, %v", id, rs, err)
		}
	}
}
