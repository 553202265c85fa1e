package expr

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV expr-header-safe.
func TestHeaders_Run(t *testing.T) {
	t.Parallel()
	e := event.Event{EntityID: "north", Payload: fmt.Appendf(nil,
		`{"id":820982911946154508123,"price":0.10,"none":null,"city":" Köln ","evil":"a\r\nX: 1","nul":"a\u0000","list":[1],"long":%q}`, strings.Repeat("x", model.MaxHeaderValue))}
	const omitted = "(omitted)"
	for source, want := range map[string]string{
		`event.entityId + ".example"`: "north.example",
		`payload.id`:                  "820982911946154508123",
		`payload.price`:               "0.10",
		`payload.price > 0`:           "true",
		`payload.city`:                "K%C3%B6ln",
		`payload.?price`:              "0.10",
		`timestamp(0)`:                "1970-01-01T00:00:00Z",
		`payload.long`:                strings.Repeat("x", model.MaxHeaderValue),
		`payload.?missing`:            omitted,
		`payload.?none`:               omitted,
		`event.user`:                  omitted,
		`payload.missing`:             "error: write payload.?name",
		`payload.none`:                "error: write payload.?name",
		`payload.evil`:                "error: line break",
		`payload.nul`:                 "error: control character",
		`payload.list`:                "error: not a list",
		`payload.long + "x"`:          "error: longer than",
		`1 / (payload.list[0] - 1)`:   "error: division by zero",
	} {
		if err := NewHeader(source).Check(); err != nil {
			t.Errorf("%s: %v", source, err)
		}
		values, err := NewHeaders(map[string]string{"X-A": source}).Run(inputOf(&e))
		got, sent := values["X-A"]
		if why, fails := strings.CutPrefix(want, "error: "); fails {
			if err == nil || !strings.Contains(err.Error(), why) || !strings.Contains(err.Error(), "X-A") {
				t.Errorf("%s: got %q, %v, want %s", source, got, err, want)
			}
		} else if err != nil || sent != (want != omitted) || sent && got != want {
			t.Errorf("%s: got %q, %v, want %q", source, got, err, want)
		}
	}
}

func TestHeaders_cost(t *testing.T) {
	t.Parallel()
	e := event.Event{Payload: []byte(`{"l":[` + strings.Repeat("1,", 2000) + `1]}`)}
	const source = `payload.l.all(x, x == 1)`
	in := inputOf(&e)
	if _, err := NewHeaders(map[string]string{"A": source}).Run(in); err != nil {
		t.Fatal(err)
	}
	fit := int(MaxEventCost / in.Cost())
	for _, n := range []int{fit, fit + 1} {
		sources := map[string]string{}
		for i := range n {
			sources[fmt.Sprint("H", i)] = source
		}
		if _, err := NewHeaders(sources).Run(inputOf(&e)); (err != nil) != (n > fit) {
			t.Errorf("%d headers of %d steps: %v", n, in.Cost(), err)
		}
	}
	if _, err := NewHeaders(map[string]string{"A": `payload.l.all(x, payload.l.all(y, x == y))`}).Run(inputOf(&e)); err == nil {
		t.Error("one header may take more steps than a filter")
	}
}

func TestHeader_Check(t *testing.T) {
	t.Parallel()
	for _, source := range []string{`[1]`, `{"a": 1}`, `null`, `optional.of([1])`, `event.nothing`, `shop`, `1 +`} {
		if NewHeader(source).Check() == nil {
			t.Errorf("%s is accepted", source)
		}
	}
}
