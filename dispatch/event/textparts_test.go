package event

import "testing"

func TestEvent_Text_parts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ payload, want string }{
		{`{"content":[{"type":"TEXT","text":"STOP now","cleanText":"now"},{"type":"TEXT","text":"b"}]}`, "STOP now"},
		{` { "a" : "]" , "content" : [ 1 , { } , { "t\u0065xt" : "\u0421\"}," } ] } `, `С"},`},
		{`{"content":[{"text":"a","type":"SUBJECT"},{"text":"b","type":"TEXT"}]}`, "b"},
		{`{"content":[{"type":"TEXT","text":""},{"type":"IMAGE","text":"a"},{"type":"IMAGE","text":"b"}]}`, "a"},
		{`{"content":[{"type":"TEXT","text":"a"}],"text":"b"}`, "b"},
		{`{"content":[{"type":"TEXT","text":"a"}],"message":{"text":"b"}}`, "b"},
		{`{"message":[{"contentType":"application/smil","value":"<smil/>"},{"value":"b","contentType":"text\/plain; charset=utf-8"}]}`, "b"},
		{`{"message":[{"contentType":"application/smil","value":"<smil/>"}]}`, ""},
		{`{"content":[{"selections":[{"text":"a"}]},{"text":1},{"text":null},["text"],"text"]}`, ""},
		{`{"context":{"content":[{"text":"a"}]},"content":{"x":{"text":"b"}}}`, ""},
		{`{"content":[]}`, ""},
	} {
		if got := (&Event{Payload: []byte(c.payload)}).Text(); string(got) != c.want {
			t.Errorf("%s: got %q, want %q", c.payload, got, c.want)
		}
	}
}
