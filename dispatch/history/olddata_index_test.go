package history

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
)

// Release 0.3 indexed each value as it was posted.
func TestLog_Find_unfoldedIndex(t *testing.T) {
	t.Parallel()
	l := open(t, Options{Path: filepath.Join(t.TempDir(), "a.db")})
	for i, text := range []string{"STOP ", "STOP\n", " Start", "\tHELP\t", "a  b", "οδος"} {
		w, err := l.dir.Create(l.origin())
		must(t, err)
		s := stored{made: time.Now().UnixNano(), event: *sampleEvent(fmt.Sprint("e", i)), entry: sampleEntry(1)}
		s.entry.AcceptedAt = epoch.Add(time.Duration(i) * time.Second)
		s.event.Payload, err = json.Marshal(map[string]string{"text": text})
		r := segment.Record{Made: s.made, Head: s.appendHead(nil), Body: s.event.Payload}
		s.index(&r, &l.opts)
		r.Values = []uint32{event.ValueHash([]byte(text))}
		must(t, err, w.Add(&r), w.Seal(nil), l.adopt(w.Segment))
	}
	wantFound(t, l, "acme", "stop", "e1", "e0")
	wantFound(t, l, "acme", "START", "e2")
	wantFound(t, l, "acme", "\tHELP\t", "e3")
	wantFound(t, l, "acme", "a  b", "e4")
	wantFound(t, l, "acme", "οδος", "e5")
}
