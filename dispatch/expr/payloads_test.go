package expr

import (
	"os"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
)

// inputOf prepares e for expressions that take no turns.
func inputOf(e *event.Event) *Input { return (*Work)(nil).Input(e) }

func posted(payload string) *Input { return inputOf(&event.Event{Payload: []byte(payload)}) }

func wantVerdict(t *testing.T, source, payload string, want bool) {
	t.Helper()
	f := NewFilter(source)
	wantError(t, source, f.Check(), "")
	if passes, err := f.Passes(posted(payload)); passes != want || err != nil {
		t.Errorf("%s for %s: passes %t, %v", source, payload, passes, err)
	}
}

// INV expr-null-is-missing.
func TestNull_isMissing(t *testing.T) {
	t.Parallel()
	for want, sources := range map[bool][]string{
		false: {
			`payload.x`, `!payload.x`, `payload.x && true`, `payload.x || false`, `payload.x ? true : true`, `payload.n == 1 ? payload.x : true`,
			`payload.x > 5`, `5 >= payload.x`, `payload.x + 1 != 0`, `-payload.x < 0`, `payload.x % 2 == 0`, `payload.x.y != 1`, `payload.x[0] != 1`,
			`payload.x.startsWith("a")`, `!"a".endsWith(payload.x)`, `payload.x.contains("a")`, `payload.x.matches("a")`, `size(payload.x) >= 0`,
			`payload.x.lowerAscii() != ""`, `payload.x.split(",") != []`, `payload.s.replace("a", payload.x) != ""`, `payload.s.substring(payload.x) != "x"`,
			`int(payload.x) != 1`, `double(payload.x) != 1`, `string(payload.x) != ""`, `timestamp(payload.x) < timestamp(0)`, `payload.x.getHours() > 0`,
			`!("a" in payload.x)`, `payload.x.all(i, false)`, `payload.x.exists(k, v, true)`, `payload.x.map(i, i) != [1]`, `payload[payload.x] != 1`, `{payload.x: 1} != {}`,
			`[payload.s, payload.x].join() != ""`, `"%d".format([payload.x]) != ""`, `math.round(payload.x) != 1`, `math.greatest(1, 2, payload.x) > 0`,
			`json.parse(payload.x).hasValue()`, `base64.decode(payload.x) != b""`, `[1].all(i, payload.x)`, `[1].filter(i, payload.x) == []`,
			`payload.?x.orValue("") != ""`, `payload.?x.orValue(false)`, `has(payload.x) && payload.x > 1`, `has(payload.x.y)`, `!has(payload.s) || payload.x > 1`,
		},
		true: {
			`payload.x > 1 || payload.n == 1`, `payload.?x.orValue("a").startsWith("a")`, `payload[?"x"].orValue(1) == 1`, `payload.?x.y.orValue(1) == 1`,
			`payload.?x.or(payload.?n).orValue(0) == 1`, `payload.?x.optMap(v, size(v)).orValue(0) == 0`, `payload.?x.orValue(null) == null`,
			`!has(payload.x) || payload.x.startsWith("a")`, `has(payload.x) ? payload.x.y == 1 : true`, `!("x" in payload) || payload.x`,
			`payload.none > 1 || !has(payload.x) || payload.x > 1`, `payload.other == null && (!has(payload.x) || payload.x > 1)`,
			`(payload.other > 1 || payload.other == null) && (!has(payload.x) || payload.x > 1)`,
		},
	} {
		for _, source := range sources {
			wantVerdict(t, source, `{"n":1,"s":"a","other":null,"x":null}`, want)
			wantVerdict(t, source, `{"n":1,"s":"a","other":null}`, want)
		}
	}
}

func TestNull_isAValueWhereNothingFails(t *testing.T) {
	t.Parallel()
	const payload = `{"x":null,"y":null,"l":[null,"b"],"o":{"x":null}}`
	for _, source := range []string{
		`payload.x == null`, `null == payload.x`, `payload.x == payload.y`, `payload.x != "a"`, `has(payload.x)`, `"x" in payload`, `payload.?x.hasValue()`,
		`payload.x in [null]`, `null in payload.l`, `payload.l == [null, "b"]`, `{"x": null} == payload.o`, `type(payload.x) == null_type`, `payload.?x.orValue(0) == null`,
		`payload.x == null || payload.x > 1`, `payload.l.exists(i, i.startsWith("b"))`, `payload.?x == optional.of(null)`, `!optional.ofNonZeroValue(payload.x).hasValue()`,
	} {
		wantVerdict(t, source, payload, true)
	}
	wantVerdict(t, `payload.l.exists(i, i.startsWith("a"))`, payload, false)
	wantVerdict(t, `payload.size() > 0`, `null`, false)

	in := posted(payload)
	if why := NewFilter(`has(payload.x) && payload.y > 1`).Explain(in); why != "is false (y is null); payload.x is null; payload.y is null" {
		t.Errorf("it %s", why)
	}
	if passes, err := NewFilter(`payload.y == null`).Passes(in); !passes || err != nil {
		t.Errorf("the next filter of the event: %t, %v", passes, err)
	}
	_, err := NewFilter(`payload.l > 1`).Passes(in)
	wantError(t, "another failure", err, "cannot evaluate list > int")
}

func TestNumbers_mix(t *testing.T) {
	t.Parallel()
	const payload = `{"cents":500,"p":2.50,"two":2.0,"big":18446744073709551615,"l":[1.0,2.5,3],"o":{"a":1.0},"zero":-0}`
	for _, source := range []string{
		`payload.cents / 100.0 == 5`, `5 == payload.cents / 100.0`, `payload.cents / 1000.0 != 0`, `payload.cents / 1000 == 0.0`, `payload.cents / 100.0 in [4, 5]`,
		`payload.cents * 2 * 0.5 == 500`, `1 + 0.5 == 1.5`, `size(payload.l) * 1.5 > 4`, `double(payload.cents) / 1000 == 0.5`, `1u + 1 == 2.0`,
		`(payload.p > 2 ? 1 : 0.5) == 1`, `(true ? {"a": 1} : {"a": 0.5}) == payload.o`, `[payload.p * 2] == [5.0]`, `[1] + [2.5] == [1, 2.5]`, `optional.of(1).orValue(0.5) == 1`,
		`payload.two % 2 == 0`, `payload.p % 1 == 0.5`, `payload.cents % 0.75 == 0.5`, `-payload.p == -2.5`, `payload.zero % 2 == 0`,
		`payload.big - 1 == 18446744073709551614u`, `payload.big % 10 == 5`, `payload.big / -5 == -3689348814741910323`, `payload.big * 0.5 > 1`, `payload.big - payload.big - 1 == -1`,
		`payload.l == [1, 2.5, 3.0]`, `[1, 2.5, 3.0] == payload.l`, `2.5 in payload.l && 1 in payload.l && payload.p in payload.l && payload.two in [2]`,
		`payload.l[payload.two] == 3`, `[1, 2, 3][4 / 2.0] == 3`, `{2: "b"}[payload.two] == "b"`, `payload.two in {2: 0}`, `type(payload.p) == double`,
		`math.round(payload.p) == 3 && math.floor(payload.cents) == 500 && math.ceil(7 / 2) == 3 && math.round(payload.p * 100) / 100 == 2.5`,
		`math.round(payload.cents) / 1000 == 0.5`, `math.trunc(payload.big) % 10 == 5`, `math.isFinite(payload.cents) && math.abs(-payload.p) == 2.5 && math.sqrt(payload.two * 2) == 2`,
		`math.greatest(payload.l) == 3 && math.least(payload.l) == 1 && math.least(payload.p, 3) == 2.5 && math.greatest(1, payload.p, payload.two) == 2.5`,
	} {
		wantVerdict(t, source, payload, true)
		wantVerdict(t, "!("+source+")", payload, false)
	}
	for source, want := range map[string]string{
		`payload.big + 1 > 0`: "overflow", `payload.big / 0 > 0`: "division by zero", `payload.p % 0 > 0`: "modulus by zero", `math.least(payload.l + ["a"]) > 0`: "no such overload",
	} {
		_, err := NewFilter(source).Passes(posted(payload))
		wantError(t, source, err, want)
	}
}

func TestTimestamp(t *testing.T) {
	t.Parallel()
	for _, at := range []string{`"2026-05-02T10:00:00.250+0000"`, `"2026-05-02T04:30:00.25-0530"`, `"2026-05-02T12:00:00.25+02:00"`, `"2026-05-02T10:00:00.25Z"`, `1777716000.25`} {
		wantVerdict(t, `timestamp(payload.at) - timestamp("2026-05-02T11:00:00+0100") == duration("250ms")`, `{"at":`+at+`}`, true)
	}
	for _, at := range []string{`"2026-05-02T10:00:00"`, `"2026-05-02T10:00:00+2500"`, `"+0000"`, `1e300`} {
		if _, err := NewFilter(`timestamp(payload.at) > timestamp(0)`).Passes(posted(`{"at":` + at + `}`)); err == nil {
			t.Errorf("%s is a time", at)
		}
	}
}

// Results that release 0.2 had too are the same bytes unless they are revised.
func TestTransform_results(t *testing.T) {
	t.Parallel()
	const payload = `{"sim":89490200001234567891,"sum":1.000000000000000123,"p":0.10,"half":0.5,"e":1E400,"z":-0,"x":null,"data":" {\"b\":0.10,\"a\":null}","o":{"z":1,"a":2.0}}`
	for _, c := range []struct {
		source, want string
		revised      bool
	}{
		{`{"a": payload.sim, "b": [payload.sum, payload.p, payload.e, payload.z]}`, `{"a":89490200001234567891,"b":[1.000000000000000123,0.10,1E400,-0]}`, true},
		{`[payload.?p.orValue(0), true ? payload.p : 0, dyn(payload.p), optional.of(payload.p).value()] + [payload.p].filter(n, n > 0)`, `[0.10,0.10,0.10,0.10,0.10]`, true},
		{`[string(payload.sim), string(payload.sum)]`, `["89490200001234567891","1.000000000000000123"]`, true},
		{`"%.1f%% %s %d".format([payload.p, payload.sum, payload.sim])`, `"0.1% 1.000000000000000123 89490200001234567891"`, true},
		{`payload.?x.orValue("none")`, `"none"`, true},
		{`[payload.half, payload.o, payload.p * 1, string(payload.p), "%s".format([payload.p])]`, `[0.5,{"z":1,"a":2.0},0.1,"0.1","0.1"]`, false},
		{`{"a": payload.x, ?"b": payload.?x, "c": payload.?none.orValue(1)}`, `{"a":null,"b":null,"c":1}`, false},
		{`has(payload.x) ? payload.x.trim() : "none"`, `"none"`, false},
		{`payload.o.transformMap(k, v, v)`, `{"z":1,"a":2.0}`, true},
		{`payload.o.transformMapEntry(k, v, {k + "2": v * 2, k: 0})`, `{"z":0,"z2":2,"a":0,"a2":4}`, false},
		{`[payload.o.transformList(k, v, k), [].transformMap(i, v, v), payload.o.exists(k, v, v == 2)]`, `[["z","a"],{},true]`, false},
		{`[base64.encode(b"a?"), string(base64.decode("YQ")), base64.encodeUrl(b"???")]`, `["YT8=","a","Pz8_"]`, false},
		{`json.encode({"z": payload.sim, "a": "<"})`, `"{\"z\":89490200001234567891,\"a\":\"<\"}"`, true},
		{`[json.parse(payload.data), json.parse(payload.data).b, json.parse("{"), json.parse("1", string), json.parse("1", double)]`, `[{"b":0.10,"a":null},0.10,null,null,1]`, true},
	} {
		x := NewTransform(c.source)
		wantError(t, c.source, x.Check(), "")
		for range 10 {
			in := posted(payload)
			if got, err := x.Run(in); string(got) != c.want || (in.Revision() > 0) != c.revised {
				t.Errorf("%s: %s, %v; revised %t", c.source, got, err, in.Revision() > 0)
				break
			}
		}
	}
	_, err := NewTransform(`[payload.x.trim()]`).Run(posted(payload))
	wantError(t, "null", err, "x is null: for a field that only some events have")
}

// INV expr-released-stays-valid.
func TestCheckReleased(t *testing.T) {
	t.Parallel()
	for _, c := range filters {
		if _, err := checkReleased(c.source); err != nil {
			t.Errorf("%s: %v", c.source, err)
		}
	}
}

// The recipes of the manual are a payload in a block and a table of transforms with their results.
func TestManual(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/guides/filters.md")
	if err != nil {
		t.Fatal(err)
	}
	_, recipes, _ := strings.Cut(string(page), "### Recipes")
	recipes, _, _ = strings.Cut(recipes, "\n## ")
	_, payload, _ := strings.Cut(recipes, "```json\n")
	payload, table, _ := strings.Cut(payload, "\n```")
	tried := 0
	for row := range strings.Lines(table) {
		if cells := strings.Split(row, "`"); len(cells) == 5 {
			x := NewTransform(cells[1])
			wantError(t, cells[1], x.Check(), "")
			if got, err := x.Run(posted(payload)); string(got) != cells[3] {
				t.Errorf("%s: %s, %v", cells[1], got, err)
			}
			tried++
		}
	}
	if tried < 3 {
		t.Errorf("found %d recipes", tried)
	}
}
