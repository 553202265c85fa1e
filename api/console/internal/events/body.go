package events

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"mime"
	"strings"

	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/event/xmlform"
)

// ShownBody is a request or response body formatted for a page.
type ShownBody struct {
	// Kind is JSON, XML or Text.
	Kind string
	// Text is the body, indented if it is valid JSON or XML and otherwise unchanged.
	Text string
}

// The values of ShownBody.Kind.
const (
	kindJSON = "JSON"
	kindXML  = "XML"
	kindText = "Text"
)

// showBody formats a body according to its Content-Type and its content. The Content-Type may be
// missing, because only short headers are stored for successful attempts.
func showBody(contentType, body string) ShownBody {
	media, _, _ := mime.ParseMediaType(contentType) // an invalid media type counts as none
	switch {
	case media == event.ContentTypeXML, media == "text/xml", strings.HasSuffix(media, "+xml"), media == "" && strings.HasPrefix(body, "<?xml"):
		return ShownBody{kindXML, prettyXML(body)}
	case json.Valid([]byte(body)):
		return ShownBody{kindJSON, web.PrettyJSON(body)}
	case media == event.ContentTypeJSON, strings.HasSuffix(media, "+json"): // truncated or invalid
		return ShownBody{kindJSON, body}
	}
	return ShownBody{kindText, body}
}

// mostXML is the size limit of a rebuilt XML body, in bytes. A node sends no larger body as XML.
const mostXML = 4 << 20

// asXML returns the body of an event for a destination that asks for XML. ok is false if the event is
// sent as JSON instead.
func asXML(e *event.Event) (body string, ok bool) {
	root, item, ok := e.XMLForm()
	if !ok {
		return "", false
	}
	b, err := xmlform.Document(xmlform.Form{Root: root, Item: item}, []json.RawMessage{e.Payload}, mostXML)
	return string(b), err == nil
}

// indentMost is the deepest level of indentation. It keeps a deeply nested body from growing into
// mostly whitespace.
const indentMost = 40

// prettyXML puts every element without adjacent text on its own line. It returns invalid or incomplete
// XML unchanged.
func prettyXML(s string) string {
	dec := xml.NewDecoder(strings.NewReader(s))
	var out bytes.Buffer
	depth, text := 0, false // text is set after character data, which a line break would change
	line := func() {
		if out.Len() > 0 && !text {
			out.WriteString("\n" + strings.Repeat("  ", min(depth, indentMost)))
		}
	}
	opened := false // set after a start tag
	for from := int64(0); ; {
		t, err := dec.RawToken()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return s
		}
		to := dec.InputOffset()
		raw := s[from:to]
		from = to
		switch t.(type) {
		case xml.CharData:
			if strings.TrimSpace(raw) == "" {
				continue
			}
			out.WriteString(raw)
			text, opened = true, false
			continue
		case xml.EndElement:
			if depth--; depth < 0 {
				return s
			}
			if raw != "" && !opened {
				line()
			}
			opened = false
		case xml.StartElement:
			line()
			depth++
			opened = true
		default:
			line()
			opened = false
		}
		out.WriteString(raw)
		text = false
	}
	if depth != 0 {
		return s
	}
	return out.String()
}

// BodyOfTest returns the body that the test of a profile sent. If the report has no body, it is rebuilt
// from the payload, as XML or JSON according to the recorded Content-Type.
func BodyOfTest(channel, name string, r event.TestReport) ShownBody {
	w := wireRequest{Body: string(r.Payload), contentType: headerOf(r.Attempt.RequestHeaders, "Content-Type")}
	if r.Body != "" {
		return ShownBody{showBody(w.contentType, r.Body).Kind, r.Body}
	}
	if strings.HasPrefix(w.contentType, event.ContentTypeXML) && !w.toXML(&event.Event{Channel: channel, Name: name, Payload: r.Payload}) {
		w.contentType = event.ContentTypeJSON
	}
	return showBody(w.contentType, w.Body)
}
