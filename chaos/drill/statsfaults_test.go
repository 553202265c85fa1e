//go:build drill && linux

package drill

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
)

// TestDrill_statisticsLosePower: power fails while a single node syncs statistics of several pages.
// Whichever of them reach the disk, the file is not damaged and earlier figures stay complete.
func TestDrill_statisticsLosePower(t *testing.T) {
	const profiles, failures, page = 150, 8, 4096
	s := New(t)
	f := newFrail(t, s)
	c, hook := s.Client(f.Node), s.Webhook()
	f.Start()
	f.Ready()
	var events []client.Event
	for i := range profiles {
		name := fmt.Sprint("application-", i)
		s.Subscribe(name, hook.URL())
		events = append(events, client.Event{Channel: "SMS", Event: "DELIVERY", ApplicationID: name, Payload: json.RawMessage(`{"messageId":"m"}`)})
	}
	post := func() {
		s.Wait("the events are accepted", func() bool { _, err := c.Publish(t.Context(), events...); return err == nil })
	}
	size := func() int64 {
		info, err := os.Stat(filepath.Join(f.Dir, "stats.log"))
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	complete := func(attempts int64) func() bool {
		return func() bool {
			st, err := c.Stats(t.Context(), 24*time.Hour, client.StatsFilter{})
			return err == nil && st.IncompleteBefore.IsZero() && st.Total.Attempts >= attempts
		}
	}
	post()
	s.Wait("the first attempts are counted", complete(profiles))
	f.Stop()
	f.start()
	for range failures {
		s.Wait("the earlier figures are complete", complete(profiles))
		f.disk.SetFault(process.DiskFault{SyncTakes: 10 * slowSync})
		before := size()
		post()
		s.Wait("statistics are written", func() bool { return size() > before+page })
		f.losePower()
		f.start()
	}
	s.Wait("the earlier figures are complete", complete(profiles))
	if strings.Contains(f.Log(), "statistics could not be read") {
		t.Error("a power failure has damaged the statistics")
	}
}
