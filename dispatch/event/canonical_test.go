package event

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
)

// What is one value in other spellings is one text in the canonical one, and
// what is another value is another text.
func TestCanonical(t *testing.T) {
	t.Parallel()
	seen := map[string]string{}
	for _, same := range [][]string{
		{`{"a":1,"b":{"c":2,"d":[3]}}`, ` { "b" : {"d":[ 3 ],"c":2} , "a":1 } `, `{"\u0061":1.0,"b":{"c":2e0,"d":[30E-1]}}`},
		{`{"a":[1,2]}`},
		{`{"a":[2,1]}`},
		{`{"a":12}`},
		{`{"a":"12"}`},
		{`{"a":[]}`, `{"a":[ ]}`},
		{`{"a":{}}`},
		{`{}`},
		{`{"a":null}`},
		{`{"a":true}`},
		{`{"a":false}`},
		{`{"a":""}`},
		{`{"a":1,"a":2}`},
		{`{"a":2,"a":1}`},
		{`{"a":2}`},
		{`"é"`, `"\u00e9"`, `"\u00E9"`},
		{"\"e\u0301\"", `"e\u0301"`},
		{`"x/y"`, `"x\/y"`, `"x\u002fy"`},
		{`"<&>"`, `"\u003c\u0026\u003E"`},
		{`"a\nb\t\"\\"`, `"a\u000ab\u0009\u0022\u005c"`},
		{`"😀"`, `"\ud83d\ude00"`, `"\uD83D\uDE00"`},
		{`"\ud83d"`},
		{`"\ude00"`},
		{`"\ude00\ud83d"`},
		{`"\ufffd"`, "\"\ufffd\""},
		{`"\ud83dx"`},
		{`"\ud83d\n"`},
		{`"\ud83d\ud83d\ude00"`},
		{`"\u0000"`},
		{`"\u007f"`, "\"\x7f\""},
		{`"\\u00e9"`},
		{`0`, `-0`, `0.0`, `-0e9`, `0E+99999999999999999999`},
		{`100`, `1e2`, `1E+2`, `100.0`, `0.1e3`, `1000e-1`},
		{`-100`, `-1e2`},
		{`10`},
		{`1000`},
		{`0.5`, `5e-1`, `0.50`, `50e-2`},
		{`0.05`, `5e-2`},
		{`12.5`, `1.25e1`, `125e-1`},
		{`1.25`},
		{`9007199254740993`, `9007199254740993.0`, `9.007199254740993e15`},
		{`9007199254740992`},
		{`0.1`},
		{`0.1000000000000000055`},
		{`1e400`, `10e399`},
		{`1e401`},
		{`1e-400`, `0.1e-399`},
		{`1e99999999999999999999`, `1.0e+099999999999999999999`},
		{`1e-99999999999999999999`},
		{`2e99999999999999999999`},
		{`123456789012345678901234567890`, `123456789012345678901234567.890e3`},
		{`1` + strings.Repeat("0", 30), `1e30`},
		{`0.` + strings.Repeat("0", 30) + `1`, `1e-31`},
	} {
		want := string(canonical([]byte(same[0])))
		for _, s := range same {
			got := string(canonical([]byte(s)))
			if got != want {
				t.Errorf("%s becomes %s, and %s becomes %s", s, got, same[0], want)
			}
			if other := seen[got]; other != "" && other != same[0] {
				t.Errorf("%s and %s both become %s", s, other, got)
			}
			seen[got] = same[0]
		}
	}
	deep := strings.Repeat("[", MaxJSONDepth+2) + strings.Repeat("]", MaxJSONDepth+2)
	for _, s := range []string{`{"b":1,"a":1`, `{"b":1,"a":1} x`, ``, `other`, ` ` + deep} {
		if got := string(canonical([]byte(s))); got != s {
			t.Errorf("%q, which is no value to take, becomes %q", s, got)
		}
	}
	if s := " " + deep[1:len(deep)-1]; string(canonical([]byte(s))) != s[1:] {
		t.Error("a value of the greatest depth is left as it is")
	}
}

// respell writes a value with any choice that JSON leaves: it decodes to the same.
func respell(r *rand.Rand, v any) string {
	space := func() string { return []string{"", "", " ", "\n\t"}[r.IntN(4)] }
	switch v := v.(type) {
	case map[string]any:
		var out []string
		for name, x := range v { // in no order
			out = append(out, space()+respell(r, name)+space()+":"+respell(r, x))
		}
		return space() + "{" + strings.Join(out, ",") + space() + "}" + space()
	case []any:
		var out []string
		for _, x := range v {
			out = append(out, respell(r, x))
		}
		return space() + "[" + strings.Join(out, ",") + space() + "]"
	case string:
		out := `"`
		for _, c := range v {
			switch {
			case r.IntN(3) == 0 && c < 0x10000, c < 0x20, c == '"', c == '\\':
				out += fmt.Sprintf([]string{`\u%04x`, `\u%04X`}[r.IntN(2)], c)
			case c == '/' && r.IntN(2) == 0:
				out += `\/`
			default:
				out += string(c)
			}
		}
		return out + `"`
	case int:
		zeros := r.IntN(4)
		if v == 0 {
			zeros = 0 // 00 is no number
		}
		return []string{strconv.Itoa(v), strconv.Itoa(v) + ".0", fmt.Sprintf("%d%se-%d", v, strings.Repeat("0", zeros), zeros)}[r.IntN(3)]
	}
	return fmt.Sprint(v)
}

func anyValue(r *rand.Rand, depth int) any {
	text := func() string {
		var b strings.Builder
		for range r.IntN(4) {
			b.WriteRune([]rune("ab/é\"\\\n<😀\u0301")[r.IntN(10)])
		}
		return b.String()
	}
	switch n := r.IntN(8); {
	case n < 3 && depth > 0:
		m := map[string]any{}
		for range r.IntN(5) {
			m[text()] = anyValue(r, depth-1)
		}
		return m
	case n == 3 && depth > 0:
		l := []any{}
		for range r.IntN(4) {
			l = append(l, anyValue(r, depth-1))
		}
		return l
	case n < 6:
		return text()
	case n == 6:
		return r.IntN(2001) - 1000
	}
	return r.IntN(2) == 0
}

// Whatever the spelling, an event is the same, and with another value it is not.
func TestIdentity_anySpelling(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(9, 16))
	values := map[[32]byte]string{}
	for range 3000 {
		v := map[string]any{"v": anyValue(r, 4)}
		plain, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		id := Identity(&Event{ID: "e", Payload: plain})
		if before, known := values[id]; known && before != string(plain) {
			t.Fatalf("%s and %s are the same event", before, plain)
		}
		values[id] = string(plain)
		for range 3 {
			if s := respell(r, v); Identity(&Event{ID: "e", Payload: []byte(s)}) != id {
				t.Fatalf("%s and %s are two events", plain, s)
			}
		}
	}
}

// The canonical form is valid JSON for the same value, and its own canonical
// form.
func FuzzCanonical(f *testing.F) {
	for _, s := range []string{`{"b":[1.50,-0,1e30],"a":"\u00e9\/"}`, `{"a":1,"a":2}`, `"\ud83d\ude00"`, `1e99999999999999999999`, `{"a":{"":[]}}`, `[`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		got := canonical(b)
		if again := canonical(got); string(again) != string(got) {
			t.Fatalf("%q becomes %q and then %q", b, got, again)
		}
		if json.Valid(b) != json.Valid(got) {
			t.Fatalf("%q becomes %q: only one is valid JSON", b, got)
		}
		var was, is any
		if json.Unmarshal(b, &was) == nil && json.Unmarshal(got, &is) == nil && !reflect.DeepEqual(was, is) {
			t.Fatalf("%q becomes %q, another value", b, got)
		}
	})
}

func canonical(raw []byte) []byte { return new(rewriter).canonical(raw) }

// Identities are stored, so none may ever change. The sum is that of release 0.2.
func TestIdentity_asReleased(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(of ...string) string { return of[r.IntN(len(of))] }
	text := func() string {
		var b strings.Builder
		for range r.IntN(12) {
			b.WriteString(pick("a", "plain text", "é", "\x7f", `\"`, `\\`, `\/`, `\n`, `\u0001`, `\u0041`, `\ud83d`, `\ude00`))
		}
		return `"` + b.String() + `"`
	}
	var value func(depth int) string
	value = func(depth int) string {
		kind := r.IntN(2 + min(depth, 3))
		if kind < 2 {
			return pick(text(), "null", pick("", "-")+pick("0", "7", "10", "1203", "1"+strings.Repeat("0", 25))+pick("", "", ".0", ".25")+pick("", "", "e1", "E-31"))
		}
		items := make([]string, r.IntN(5))
		for i := range items {
			items[i] = value(depth - 1)
			if kind > 2 {
				items[i] = text() + ": " + items[i]
			}
		}
		if kind > 2 {
			return "{" + strings.Join(items, ", ") + "}"
		}
		return "[" + strings.Join(items, ",") + "]"
	}
	all := sha256.New()
	for range 5000 {
		e := &Event{Account: "acme", ID: text(), Channel: "SMS", Name: "CLICK", User: text(), Payload: []byte(value(3))}
		if r.IntN(4) == 0 {
			e.Webhook, e.OccurredAt = &Webhook{URL: text(), Notify: new(r.IntN(2) == 0)}, time.Unix(r.Int64N(1<<31), 5)
		}
		identity, digest := Identity(e), Digest(e)
		all.Write(append(identity[:], digest[:]...))
	}
	if got, want := hex.EncodeToString(all.Sum(nil)[:16]), "ab1cfe86c3017f08928f0d6d550dc4e2"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
