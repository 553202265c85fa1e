package configfile

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestUnquote_forOtherLibraries(t *testing.T) {
	t.Parallel()
	want := map[string]string{`1e3`: `1.0e+3`, `-1.5E-7`: `-1.5e-7`, `50`: `50`, `true`: `true`, `"NONE"`: `NONE`, `"127.0.0.1"`: `127.0.0.1`, `"2fa"`: `2fa`}
	for text := range strings.SplitSeq("YES|no|On|off|y|N|=|<<|12:30|1:30.5|1,000|._|1e999|0xFFFFFFFFFFFFFFFFFF|+4477|2024-13-45|2024-06-20T10:00:00|2024-06-20 10:00:00 +1", "|") {
		want[strconv.Quote(text)] = strconv.Quote(text)
	}
	for in, out := range want {
		n, err := Node([]byte(in))
		if err != nil {
			t.Fatal(err)
		}
		Unquote(n)
		if got, err := yaml.Marshal(n); err != nil || string(got) != out+"\n" {
			t.Errorf("%s is written as %s, want %s: %v", in, got, out, err)
		}
	}
}

func TestSet_readsWhatWasPrinted(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"payload: [1.e-7, '1.e-7']":           `{"payload":[1e-7,"1.e-7"]}`,
		"%YAML 1.2\n---\nname: a":             `{"name":"a"}`,
		"computedHeaders: {env: payload.env}": `{"computedHeaders":{"env":"payload.env"}}`,
		"computedHeaders: {count: 1}":         `{"computedHeaders":{"count":"1"}}`,
	} {
		object, err := new(Set).Object("f.yaml", []byte(in))
		if got, _ := json.Marshal(object); err != nil || string(got) != want {
			t.Errorf("%s is read as %s: %v", in, got, err)
		}
	}
}
