package event

import (
	"encoding/json"
	"testing"
	"unicode/utf8"
)

func TestEvent_Text(t *testing.T) {
	t.Parallel()
	for payload, want := range map[string]string{
		`{"from":"1","text":"HELP me"}`:                    "HELP me",
		` { "message" : { "type":"TEXT", "text" : "b" } }`: "b",
		`{"message":{"text":"b"},"text":"a"}`:              "a",
		`{"text":"","message":{"text":"b"}}`:               "b",
		`{"text":null,"message":{"text":"b"}}`:             "b",
		`{"t\u0065xt":"\u0421\n"}`:                         "С\n",
		`{"context":{"text":"a"},"Text":"b","x":"text"}`:   "",
		`{"message":{"message":{"text":"a"}}}`:             "",
		`{"message":[{"text":"a"}],"text":1234}`:           "",
		`["text"]`:                                         "",
		`{}`:                                               "",
		``:                                                 "",
	} {
		if got := (&Event{Payload: []byte(payload)}).Text(); string(got) != want {
			t.Errorf("%s: got %q, want %q", payload, got, want)
		}
	}
}

func FuzzEvent_Text(f *testing.F) {
	f.Add(`{"text":"a`)
	f.Add(`{"message":{"text":"<b>"},}`)
	f.Add(`{"content":[{"text":"\n"x,:}]}}`)
	f.Fuzz(func(t *testing.T, text string) {
		(&Event{Payload: []byte(text)}).Text() // must not panic
		payload, _ := json.Marshal(map[string]any{"a": text, "message": map[string]string{"text": text}})
		if got := (&Event{Payload: payload}).Text(); utf8.ValidString(text) && string(got) != text {
			t.Errorf("%s: got %q", payload, got)
		}
	})
}
