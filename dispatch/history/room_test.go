package history

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
)

// fill records n events of 2 kB, from the one with number from.
func fill(t *testing.T, l *Log, from, n int) {
	t.Helper()
	for i := range n {
		e := sampleEvent(fmt.Sprint("e", from+i))
		e.Payload = noise(from+i, 2000)
		l.Record(e, sampleEntry(1))
	}
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
}

// TestLog_Limit: under a lower limit the oldest records go at once, at 0 nothing is
// kept, and when the limit is lifted all is as before.
func TestLog_Limit(t *testing.T) {
	t.Parallel()
	l := open(t, Options{MaxBytes: 4 << 20})
	fill(t, l, 0, 1000)
	before, err := l.Usage()
	if err != nil || before.Records < 2_000_000 || before.Allocated < before.Records/2 {
		t.Fatalf("1000 events take %+v, %v", before, err)
	}
	if err := l.Limit(1 << 20); err != nil {
		t.Fatal(err)
	}
	if u, err := l.Usage(); err != nil || u.Records > 1<<20 || u.Records < 1<<19 {
		t.Errorf("with a limit of 1 MiB there are %+v, %v", u, err)
	}
	if _, ok := lookup(t, l, "acme", "e0"); ok {
		t.Error("the oldest event is still there")
	}
	if _, ok := lookup(t, l, "acme", "e999"); !ok {
		t.Error("the youngest event is gone")
	}
	if size := folderBytes(t, l); size > 1<<20 {
		t.Errorf("the files take %d bytes", size)
	}
	wantGap(t, l, "acme", accepted, event.GapNoRoom)
	if err := l.Limit(0); err != nil {
		t.Fatal(err)
	}
	fill(t, l, 1000, 10)
	if u, err := l.Usage(); err != nil || u.Records != 0 || testutil.ToFloat64(l.buffer.dropped) != 10 {
		t.Errorf("without room there are %+v, %v, and %v records were dropped", u, err, testutil.ToFloat64(l.buffer.dropped))
	}
	wantGap(t, l, "acme", accepted, event.GapDropped)
	if err := l.Limit(1 << 40); err != nil {
		t.Fatal(err)
	}
	fill(t, l, 2000, 1000)
	if _, ok := lookup(t, l, "acme", "e2000"); !ok {
		t.Error("after the limit was lifted an event is missing")
	}
}

// What cannot be written waits, and is written when that works again.
func TestLog_failedWrite(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	folder := l.opts.Path + FolderSuffix
	if err := os.Rename(folder, folder+"-away"); err != nil {
		t.Fatal(err)
	}
	l.Record(sampleEvent("e1"), sampleEntry(1))
	if err := l.Flush(); err == nil {
		t.Error("it is written without a folder")
	}
	if err := os.Rename(folder+"-away", folder); err != nil {
		t.Fatal(err)
	}
	if _, ok := lookup(t, l, "acme", "e1"); !ok || len(l.Gaps("acme")) > 0 {
		t.Errorf("found %v, gaps %v", ok, l.Gaps("acme"))
	}
}

// INV history-gaps-told: also if the manifest cannot be saved, and the node is killed.
func TestLog_evict_fullDisk(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	fill(t, l, 0, 10)
	must(t, l.Sync())
	l.manifest.path = filepath.Join(filepath.Dir(l.manifest.path), strings.Repeat("x", 300)) // no file can have that name
	must(t, l.upkeep.evict(l.table.all()[0]))
	restarted := killed(t, l)
	l.manifest.close()
	wantGap(t, restarted, "acme", accepted, event.GapNoRoom)
	must(t, restarted.Sync())
	if files, err := os.ReadDir(restarted.opts.Path + FolderSuffix); err != nil || len(files) != 1 || inFiles(t, l, "acme") {
		t.Errorf("left: %v, %v", files, err)
	}
	wantGap(t, killed(t, restarted), "acme", accepted, event.GapNoRoom)
}
