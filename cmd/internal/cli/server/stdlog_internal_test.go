package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log" //nolint:depguard // what is taken over
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Nothing that a receiver sent is in the log, whatever the library quotes, every
// line is JSON, and a message that comes again and again is counted.
func TestTakeStandardLog(t *testing.T) { //nolint:paralleltest // the log of the standard library is one for the process
	var out bytes.Buffer
	before := log.Writer()
	synctest.Test(t, func(*testing.T) {
		restore := takeStandardLog(hclog.New(&hclog.LoggerOptions{Output: &out, JSONFormat: true}))
		for range 100 {
			log.Printf("Unsolicited response received on idle HTTP channel starting with %q; err=%v", "CANARY", "CANARY")
		}
		time.Sleep(standardLogPause)
		log.Printf("Unsolicited response received on idle HTTP channel starting with %q; err=%v", "CANARY", nil)
		log.Printf("http2: invalid header: %v", "CANARY")
		log.Printf("http2: says `CANARY`")
		log.Print("first\nCANARY")
		for i := range 100 {
			log.Printf("a text of its own %d", i)
		}
		restore()
	})
	if log.Writer() != before {
		t.Error("the log of the standard library was not given back")
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	for i, line := range lines {
		var m map[string]any
		if err := json.Unmarshal([]byte(line), &m); err != nil || strings.Contains(line, "CANARY") {
			t.Errorf("line %d: %s (%v)", i, line, err)
		}
		if want := []string{"0", "99"}; i < 2 && fmt.Sprint(m["left_out_before"]) != want[i] {
			t.Errorf("line %d left out %v, want %s", i, m["left_out"], want[i])
		}
	}
	if n := len(lines); n != 2+3+100 {
		t.Errorf("%d lines", n)
	}
}
