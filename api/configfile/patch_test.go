package configfile

import (
	"encoding/json"
	"testing"
)

func TestMergePatch(t *testing.T) {
	t.Parallel()
	object := map[string]any{"a": 1.0, "b": map[string]any{"c": 1.0, "d": 2.0}, "e": "x"}
	got, err := json.Marshal(MergePatch(object, map[string]any{"a": nil, "b": map[string]any{"c": nil, "f": 3}, "g": []string{"h"}}))
	if want := `{"b":{"d":2,"f":3},"e":"x","g":["h"]}`; err != nil || string(got) != want {
		t.Errorf("%s, %v; want %s", got, err, want)
	}
}
