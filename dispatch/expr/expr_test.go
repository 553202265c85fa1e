package expr

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func report() *event.Event {
	return &event.Event{
		ID: "e1", Channel: "SMS", Name: "DELIVERY", Resource: "Shop", ReceivedAt: time.Date(2026, 3, 1, 15, 28, 0, 0, time.UTC),
		Payload: []byte(`{"to":"385911234567","id":9007199254740993,"count":2,"error":null,"tags":["a","b"],"text":"<Grüße> \ud83d\ude00",` +
			`"status":{"groupName":"REJECTED","id":6},"price":{"pricePerMessage":0.10,"currency":"EUR"},"x-y":1,"twice":1,"twice":2}`),
	}
}

func wantError(t *testing.T, source string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%.100s: error %v, want %q", source, err, want)
	}
}

var filters = []struct {
	source string
	passes bool
	err    string
}{
	{`payload.status.groupName == "REJECTED" && payload.price.pricePerMessage > 0.05`, true, ""},
	{`payload.price.pricePerMessage > 1`, false, ""},
	{`payload.count > 1.5 && payload.count == 2.0 && payload.count % 2 == 0 && payload.status.id in [5, 6]`, true, ""},
	{`payload.count * payload.price.pricePerMessage == 0.2`, true, ""},
	{`payload.id == 9007199254740993 && payload.id != 9007199254740992`, true, ""},
	{`payload["x-y"] == 1 && payload.twice == 2 && payload.error == null && "to" in payload`, true, ""},
	{`payload.to.matches("^385\\d+$") && payload.text.endsWith("😀") && payload.tags.exists(t, t == "b")`, true, ""},
	{`payload.status == {"id": 6, "groupName": "REJECTED"}`, true, ""},
	{`event.event == "DELIVERY" && event.resource.lowerAscii() == "shop" && event.user != "x"`, true, ""},
	{`event.receivedAt.getHours("Europe/Zagreb") == 16 && !has(event.occurredAt)`, true, ""},
	{`[payload.status].exists(event, event.id == 6)`, true, ""},

	{`payload.none == 1`, false, ""},
	{`payload.none != 1`, false, ""},
	{`!(payload.none.deeper > 1)`, false, ""},
	{`payload.error.name == "x"`, false, ""},
	{`payload.tags[2] == "c"`, false, ""},
	{`payload.none.exists(x, x == 1)`, false, ""},
	{`payload.none.startsWith("a")`, false, ""},
	{`payload.none.replace("a", "b").matches("b")`, false, ""},
	{`payload.none == 1 || payload.count == 2`, true, ""},
	{`!has(payload.none) && payload.?none.orValue(3) == 3`, true, ""},

	{`payload.to > 5`, false, "cannot evaluate string > int"},
	{`payload.count / 0 == 1`, false, "division by zero"},
	{`payload.count.matches("a")`, false, "needs a string"},
	{`payload.to`, false, "not true or false"},
}

// INV expr-error-never-passes.
func TestFilter(t *testing.T) {
	t.Parallel()
	for _, c := range filters {
		f := NewFilter(c.source)
		wantError(t, c.source, f.Check(), "")
		passes, err := f.Passes(inputOf(report()))
		wantError(t, c.source, err, c.err)
		if why := f.Explain(inputOf(report())); passes != c.passes || passes != (why == "") {
			t.Errorf("%s: passes %t, because it %q", c.source, passes, why)
		}
	}
}

func TestFilter_explain(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		`payload.status.groupName == "DELIVERED" && event.resource == "Shop"`: `is false; payload.status.groupName is "REJECTED"; event.resource is "Shop"`,
		`payload.cost.net > 1 || payload.cost.net < 0`:                        `is false (no such key: cost); payload.cost.net is missing`,
	} {
		if got := NewFilter(source).Explain(inputOf(report())); got != want {
			t.Errorf("%s: %s", source, got)
		}
	}
}

func TestUnquoted(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		`payload.to > 5`:                                   "cannot evaluate string > int",
		`payload.id.startsWith("9")`:                       "no such overload (a value has another type",
		`payload.to`:                                       "its result is of type string",
		`payload.count / 0 == 1`:                           "division by zero",
		`int(payload.to + "x") == 1`:                       "type conversion error",
		`timestamp(payload.to + "x") > event.receivedAt`:   "invalid RFC 3339 timestamp",
		`event.receivedAt.getHours(payload.to + "x") == 1`: "a function cannot use a value",
		`payload.to.substring(int(payload.to)) == ""`:      "a function cannot use a value",
	} {
		_, err := NewFilter(source).Passes(inputOf(report()))
		if err == nil {
			t.Fatalf("%s does not fail", source)
		}
		if got := Unquoted(err); !strings.HasPrefix(got, want) || strings.Contains(got, "3859") {
			t.Errorf("%s: %q, of %q", source, got, err)
		}
	}
}

func TestCheck_neverTrueOrFalse(t *testing.T) {
	t.Parallel()
	for _, source := range []string{
		`payload`, `event`, `event.resource`, `event["user"]`, `event.receivedAt`, `event.?user.orValue("")`, `!event.user`, `event.user && event.resource`,
		`payload.a + payload.b`, `-payload.a`, `payload.a * payload.b`, `math.abs(payload.a)`, `math.greatest(payload.a, payload.b)`, `dyn("true")`, `payload.?a`,
		`payload.a ? event.user : payload`, `payload.a ? dyn(1) : dyn("x")`, `event.user ? true : false`, `[1, "a"][payload.i]`, `null`, `payload.l.map(x, x)`,
	} {
		wantError(t, source, NewFilter(source).Check(), "must be true or false")
	}
	for _, source := range []string{
		`true`, `payload.a`, `!payload.a`, `payload["a"][0]`, `payload.?a.orValue("")`, `event.?user.orValue(false)`, `has(event.user)`, `payload.a || event.user`,
		`payload.a ? payload.b : event.user`, `[1, true][payload.i]`, `json.parse(event.user).value()`, `math.isNaN(payload.a)`, `dyn(payload.a)`, `event.user in payload`,
		`{"a": true}[event.user]`, `payload.l.exists(x, x)`, `bool(event.user)`, `payload.?a.value()`,
	} {
		wantError(t, source, NewFilter(source).Check(), "")
	}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{`payload.a = 1`, "line 1, column 11"},
		{`status == "x"`, "fields begin with payload."},
		{`event.name == "x"`, "event has no field name: its fields are eventId, channel, event,"},
		{`1 + 1`, "must be true or false"},
		{`payload.a / 100.0 == "5"`, "no matching overload"},
		{`payload.a / 100.0 == 5 && size(payload.b) == "5"`, "no matching overload"},
		{`payload.a / 100.0 == [5]`, "no matching overload"},
		{`(1 ? 1 : 2.5) == 1`, "no matching overload"},
		{`timestamp("2026-05-02T10:00:00+000") < event.receivedAt`, "invalid timestamp argument"},
		{`1.0 == 1 && duration("1 day") > duration("1s")`, "invalid duration argument"},
		{`yaml.parse(payload.a).hasValue()`, "use json.encode and json.parse"},
		{`payload.l.exists(json, json.size() > 1)`, ""},
		{`payload.exists(k, event, event.id == 1)`, ""},
		{"[" + strings.Repeat("1==1.0,", 570) + "] == []", ""},
		{`[1]` + strings.Repeat(".transformMap(k, x, {x: x})", 50) + " == {}", ""},
		{`payload.a.matches("(")`, "invalid matches argument"},
		{`payload.a.matches(payload.b)`, "string literal"},
		{`payload.a.matches("a{1000}b{998}")`, ""},
		{`payload.a.matches("a{1000}b{999}")`, "2000 instructions"},
		{`[1]` + strings.Repeat(".map(x, {x: x})", 50) + " == []", ""},
		{`optional.of(1)` + strings.Repeat(".optMap(x, {x: x})", 6) + ".hasValue()", ""},
		{`google.protobuf.Struct{fields: {"a": 1}}.a == 1`, "messages"},
		{strings.Repeat("[", 20) + strings.Repeat("]", 20) + "==[]", ""},
		{strings.Repeat("[", maxNesting+1) + strings.Repeat("]", maxNesting+1) + "==[]", "recursion"},
		{"true" + strings.Repeat(" ", model.MaxExpressionLength-4), ""},
		{"true" + strings.Repeat(" ", model.MaxExpressionLength-3), "limit"},
	} {
		wantError(t, c[0], NewFilter(c[0]).Check(), c[1])
	}
	wantError(t, "a condition", NewTransform(`payload.a == 1`).Check(), "belongs in the filter")
}

var transforms = []struct{ source, want, err string }{
	{`payload`, string(report().Payload), ""},
	{`{"z": payload.id, "a": payload.price, "m": payload.text}`, `{"z":9007199254740993,"a":{"pricePerMessage":0.10,"currency":"EUR"},"m":"<Grüße> 😀"}`, ""},
	{`{"text": "%s: %s".format([payload.to, payload.tags.join("+")]), "at": event.receivedAt}`, `{"text":"385911234567: a+b","at":"2026-03-01T15:28:00Z"}`, ""},
	{`{"cents": string(payload.price.pricePerMessage * 100), ?"a": payload.?none, "b": payload.?none}`, `{"cents":"10","b":null}`, ""},
	{`{payload.tags[1]: 1, payload.tags[0]: [], "z": {}}`, `{"z":{},"a":[],"b":1}`, ""},
	{`payload.price.map(k, k) + {3: 0, 1: 0, 2: 0}.map(k, k)`, `["pricePerMessage","currency",1,2,3]`, ""},
	{`[b"a", duration("90s"), {6: "six"}[payload.status.id], "a,b".split(",")]`, `["YQ==","90s","six",["a","b"]]`, ""},
	{`{"a": payload.none}`, "", "no such key: none: for a field that only some events have"},
	{`{"a": 1.0 / 0.0}`, "", "JSON cannot represent the value +Inf"},
	{`{"a": int}`, "", "JSON cannot represent"},
	{`{1: 2}`, "", "not a string"},
}

// INV expr-transform-deterministic.
func TestTransform(t *testing.T) {
	t.Parallel()
	ids := map[string]bool{NewTransform("").WebhookID("d1"): true}
	for _, c := range transforms {
		wantError(t, c.source, NewTransform(c.source).Check(), "")
		for i := 0; i < 20 && (i == 0 || !t.Failed()); i++ {
			x := NewTransform(c.source)
			ids[x.WebhookID("d1")] = true
			got, err := x.Run(inputOf(report()))
			wantError(t, c.source, err, c.err)
			if string(got) != c.want {
				t.Errorf("%s: %s", c.source, got)
			}
		}
	}
	if !ids["d1"] || len(ids) != len(transforms)+1 {
		t.Errorf("webhook-ids: %v", ids)
	}
}

func TestTransform_resultSize(t *testing.T) {
	t.Parallel()
	for over, want := range []string{"", "larger than"} {
		_, err := NewTransform(`[payload.s]`).Run(inputOf(&event.Event{Payload: fmt.Appendf(nil, `{"s":%q}`, strings.Repeat("a", MaxResultBytes-4+over))}))
		wantError(t, "[payload.s]", err, want)
	}
	_, err := NewTransform(`[1]` + strings.Repeat(".map(x, [x, x])", 40)).Run(inputOf(report()))
	wantError(t, "shared items", err, "larger than")
}

func large() *event.Event {
	return &event.Event{Payload: fmt.Appendf(nil, `{"s":%q,"l":[%s1],"blank":{%s},"long":%s,"deep":%q}`, strings.Repeat("a", 200_000), strings.Repeat("0,", 2000),
		strings.Repeat(" ", 10_000), strings.Repeat("1", 10_000), strings.Repeat("[", 5000)+strings.Repeat("]", 5000))}
}

// expensive would each take seconds to years, or all memory.
var expensive = []string{
	`payload.l.all(a, payload.l.all(b, payload.l.all(c, true)))`,
	`payload.l.all(a, payload.l.filter(b, false) == [])`,
	`payload.l.all(a, payload == payload)`,
	`payload.l.all(a, payload.s.size() > 0)`,
	`payload.l.all(a, timestamp(0).getHours("Asia/Tokyo") > 0)`,
	`payload.s.replace("a", payload.s) == "" || true`,
	`payload.l.map(x, "").join(payload.s) == ""`,
	`"%s".format([payload.l.map(x, payload.s)]) == ""`,
	`payload.s.indexOf(payload.s.substring(150000) + "b") > 0`,
	`payload.s.matches("(a?){300}b")`,
	`[payload.s]` + strings.Repeat(".map(x, x + x)", 40) + ` == []`,
	`[payload.l]` + strings.Repeat(".map(x, x + x)", 40) + ` == []`,
	`[dyn(1)]` + strings.Repeat(".map(x, dyn([x, x]))", 40) + `.all(x, x == x)`,
	`payload.l.all(i, a, payload.l.transformList(j, b, false, b) == [])`,
	`payload.l.all(a, payload.l.transformMap(i, b, b).size() > 0)`,
	`[payload.l.transformMap(i, b, b)].all(m, payload.l.transformMapEntry(i, b, m).size() > 0)`,
	`payload.l.all(a, math.greatest(payload.l) > 0)`,
	`payload.l.all(a, 1e308 % 1e-300 >= 0)`,
	`[payload.s]` + strings.Repeat(".map(x, base64.encode(bytes(x)))", 40) + ` == []`,
	`['"']` + strings.Repeat(".map(x, json.encode(x))", 40) + ` == []`,
	`json.encode([dyn(1)]` + strings.Repeat(".map(x, dyn([x, x]))", 40) + `) == ""`,
	`payload.l.map(a, json.encode(payload.blank)) == []`,
	`payload.l.map(a, string(payload.long)) == []`,
	`json.parse(payload.deep).hasValue()`,
}

// INV expr-cost-bounded.
func TestCost(t *testing.T) {
	t.Parallel()
	for _, source := range expensive {
		_, err := NewFilter(source).Passes(inputOf(large()))
		wantError(t, source, err, "more than 50000 steps")
	}
	in, f := inputOf(large()), NewFilter(`payload.s.contains("b") || payload.l.exists(x, x == 2)`)
	for in.Cost() <= MaxEventCost {
		if passes, err := f.Passes(in); passes || in.Cost() == 0 {
			t.Fatalf("passes at a cost of %d: %v", in.Cost(), err)
		}
	}
	_, err := f.Passes(in)
	wantError(t, "one filter more", err, "steps in total")
}

func BenchmarkExpensive(b *testing.B) {
	for i, source := range expensive {
		f, e := NewFilter(source), large()
		b.Run(fmt.Sprint(i), func(b *testing.B) {
			for b.Loop() {
				f.Passes(inputOf(e))
			}
		})
	}
}

func FuzzExpression(f *testing.F) {
	for _, c := range filters {
		f.Add("["+c.source+"]", []byte(report().Payload))
	}
	for _, c := range transforms {
		f.Add(c.source, []byte(report().Payload))
	}
	f.Fuzz(func(t *testing.T, source string, payload []byte) {
		x, e := NewTransform(source), &event.Event{Payload: payload}
		if !json.Valid(payload) || x.Check() != nil {
			return
		}
		NewFilter(source).Explain(inputOf(e))
		first, err := x.Run(inputOf(e))
		if again, _ := x.Run(inputOf(e)); err == nil && !json.Valid(first) || string(first) != string(again) {
			t.Errorf("%s, then %s", first, again)
		}
	})
}
