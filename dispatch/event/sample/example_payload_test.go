package sample

import (
	"bytes"
	"encoding/json"
	"testing"

	"example.com/belfry/fsm/model"
)

// The portal shows examples as they are. Test events keep the values that were released.
func TestExample_unbranded(t *testing.T) {
	t.Parallel()
	for _, c := range model.Channels() {
		for _, name := range c.Events {
			got := bytes.ToLower(Example(c.Name, name))
			if !json.Valid(got) || bytes.Contains(got, []byte("belfry")) || bytes.Contains(got, []byte("infobip")) || bytes.Contains(got, []byte("{test")) {
				t.Errorf("%s %s: %s", c.Name, name, got)
			}
		}
	}
	sent := Payload("RCS", "SUGGESTION")
	for _, want := range []string{`"to":"Belfry"`, `"text":"A test of belfry"`, `"postbackData":"belfry-test"`, `"messageId":"` + IDPrefix + "rcs-"} {
		if !bytes.Contains(sent, []byte(want)) {
			t.Errorf("the test event lacks %s: %s", want, sent)
		}
	}
}
