package dispatch

import (
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"example.com/belfry/fsm/model/scheme"
)

func TestEncodeForm(t *testing.T) {
	t.Parallel()
	brackets := strings.NewReplacer("[", "%5B", "]", "%5D")
	for payload, want := range map[string]string{
		`{}`: ``,
		` {"To": "+44 1", "Body": "Grüße & 100 % = a\n", "a&b": ""}`:       `To=%2B44+1&Body=Gr%C3%BC%C3%9Fe+%26+100+%25+%3D+a%0A&a%26b=`,
		`{"n":820982911946154508123,"p":0.10,"e":1E3,"ok":false,"x":null}`: `n=820982911946154508123&p=0.10&e=1E3&ok=false&x=`,
		`{"a":{"b":{"c":1,"d":2},"e f":3},"g":4}`:                          `a[b][c]=1&a[b][d]=2&a[e+f]=3&g=4`,
		`{"a":["x",2,null],"b":[{"c":1},"y",[3]]}`:                         `a[]=x&a[]=2&a[]=&b[0][c]=1&b[1]=y&b[2][]=3`,
		`{"a":{},"b":[],"c":1}`:                                            `c=1`,
	} {
		if got, err := encodeForm([]byte(payload), ""); err != nil || got == nil || string(got) != brackets.Replace(want) {
			t.Errorf("%s: got %s, %v, want %s", payload, got, err, want)
		}
	}
}

func TestEncodeForm_styles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ style, payload, want string }{
		{scheme.FormRepeated, `{}`, ``},
		{scheme.FormRepeated, `{"A.b":["+2","+1","+2"],"one":["x"],"none":[]}`, `A.b=%2B2&A.b=%2B1&A.b=%2B2&one=x`},
		{scheme.FormRepeated, `{"p":0.10,"ok":true,"x":null,"l":[1,null,false]}`, `p=0.10&ok=true&x=&l=1&l=&l=false`},
		{scheme.FormRepeated, `{"Attributes":{},"o":{"a":["&"]}}`, `Attributes=%7B%7D&o=` + url.QueryEscape(`{"a":["&"]}`)},
		{scheme.FormRepeated, `{"Media":[{"Sid":"ME1"}],"m":[1,[2]]}`, `Media=` + url.QueryEscape(`[{"Sid":"ME1"}]`) + `&m=` + url.QueryEscape(`[1,[2]]`)},
		{scheme.FormJSON, `{"n":820982911946154508123,"t":"a+b & ü"}`, `payload=%7B%22n%22%3A820982911946154508123%2C%22t%22%3A%22a%2Bb+%26+%C3%BC%22%7D`},
		{scheme.FormJSON, `"a"`, `payload=%22a%22`},
		{scheme.FormJSON, `null`, `payload=null`},
	} {
		if got, err := encodeForm([]byte(c.payload), c.style); err != nil || got == nil || string(got) != c.want {
			t.Errorf("%s as %s: got %s, %v, want %s", c.payload, c.style, got, err, c.want)
		}
	}
}

func TestEncodeForm_limitsOfStyles(t *testing.T) {
	t.Parallel()
	text := func(n int) string { return `"` + strings.Repeat("x", n) + `"` }
	for i, c := range []struct {
		style, payload string
		want           error
	}{
		{scheme.FormRepeated, `{"a":[1,` + text(maxFormBytes-len("a=1&a=")) + `]}`, nil},
		{scheme.FormRepeated, `{"a":[1,` + text(maxFormBytes-len("a=1&a=")+1) + `]}`, errFormTooLarge},
		{scheme.FormRepeated, `[1]`, errNoObject},
		{scheme.FormJSON, text(maxFormBytes - len("payload=%22%22")), nil},
		{scheme.FormJSON, text(maxFormBytes - len("payload=%22%22") + 1), errFormTooLarge},
	} {
		if _, err := encodeForm([]byte(c.payload), c.style); !errors.Is(err, c.want) {
			t.Errorf("%d: got %v, want %v", i, err, c.want)
		}
	}
}

func TestEncodeForm_limits(t *testing.T) {
	t.Parallel()
	deep := func(n int) string { return strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) }
	long := func(n int) string { return `{"a":"` + strings.Repeat("x", n-len("a=")) + `"}` }
	for i, c := range []struct {
		payload string
		want    error
	}{
		{deep(maxFormDepth), nil},
		{deep(maxFormDepth + 1), errFormTooDeep},
		{long(maxFormBytes), nil},
		{long(maxFormBytes + 1), errFormTooLarge},
		{`{"` + strings.Repeat("k", 100_000) + `":[` + strings.Repeat("1,", 50_000) + `1]}`, errFormTooLarge},
		{`[{"a":1}]`, errNoObject},
		{`"a=1"`, errNoObject},
		{`null`, errNoObject},
	} {
		if _, err := encodeForm([]byte(c.payload), scheme.FormBrackets); !errors.Is(err, c.want) {
			t.Errorf("%d: got %v, want %v", i, err, c.want)
		}
	}
}

// No name or value adds a field, or is read back as another.
func FuzzEncodeForm(f *testing.F) {
	f.Add("a&b=c", "1;2=%zz\r\n+")
	f.Fuzz(func(t *testing.T, name, value string) {
		if !utf8.ValidString(name) || !utf8.ValidString(value) {
			return
		}
		payload, _ := json.Marshal(map[string]map[string]string{name: {name: value}})
		body, err := encodeForm(payload, scheme.FormBrackets)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := url.ParseQuery(string(body)); err != nil || len(got) != 1 || got.Get(name+"["+name+"]") != value {
			t.Errorf("%s is read as %v, %v", body, got, err)
		}
	})
}
