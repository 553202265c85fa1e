package rest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Why events are refused is told once a minute for each reason, however many are.
func TestRefusals(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	h, plane := apitest.EventsHarness(t, func(o *api.Options) { o.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, JSONFormat: true}) })
	post := func(n int, code model.Code, text string) {
		for i := range n {
			plane.Fail = model.Errorf(code, text, i)
			h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, rest.Meanings[code].Own)
		}
	}
	post(20, model.CodeLimit, "%d deliveries wait")
	post(20, model.CodeUnavailable, "no leader for %d s")
	h.Now.Add(int64(rest.RefusalPause))
	post(1, model.CodeLimit, "%d deliveries wait")
	post(1, model.CodeUnknownOutcome, "not known: %d")
	post(1, model.CodeConflict, "the client's own fault %d")
	var got []string
	for line := range strings.Lines(log.String()) {
		var m map[string]any
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if m["@level"] == "warn" {
			got = append(got, fmt.Sprint(m["status"], " ", m["code"], " ", m["reason"], " ", m["left_out_before"]))
		}
	}
	want := []string{"429 limit 0 deliveries wait 0", "503 unavailable no leader for 0 s 0", "429 limit 0 deliveries wait 19", "503 unknown_outcome not known: 0 0"}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("warnings:\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
