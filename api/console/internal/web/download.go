package web

import (
	"io"
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// streamPatience is how long a browser may take to receive a part of a stream.
const streamPatience = 10 * time.Second

// exportKinds are the file formats in which a list can be exported. Form is the value of the query
// parameter "form" that selects each.
var exportKinds = []struct {
	Form, Label, ending string
	media               client.ExportForm
}{
	{"csv", "CSV", ".csv", client.CSV},
	{"ndjson", "NDJSON", ".ndjson", client.NDJSON},
}

// ExportLink is a button that downloads a list as a file.
type ExportLink struct{ Label, Href string }

// ExportLinks returns a link for each export format of a list. The links carry the filters of f that
// are listed in names.
func ExportLinks(list string, f *Form, names []string) []ExportLink {
	var out []ExportLink
	for _, k := range exportKinds {
		q := f.Query(names...)
		q.Set("form", k.Form)
		out = append(out, ExportLink{k.Label, Address(At("/export/{}", list), q)})
	}
	return out
}

// Export sends a list as a download, in the format that the parameter "form" names.
func (v *Visit) Export(name string, write func(client.ExportForm, io.Writer) error) (*Answer, error) {
	kind := exportKinds[0]
	for _, k := range exportKinds {
		if k.Form == v.Query("form") {
			kind = k
		}
	}
	if !v.InPortal() {
		name = "belfry-" + name
	}
	return v.Download(name, kind.ending, string(kind.media), func(w io.Writer) error { return write(kind.media, w) })
}

// Download streams a file to the browser. Its name is name, the current time and the extension.
// An error before the first byte becomes a page. A later one aborts the connection, so that the
// browser reports the file as incomplete.
func (v *Visit) Download(name, extension, media string, write func(io.Writer) error) (*Answer, error) {
	w := &fileWriter{v: v, media: media, name: name + "-" + v.Now().UTC().Format("20060102T150405Z") + extension}
	switch err := write(w); {
	case err == nil:
		w.begin() // an empty list has written nothing yet
	case !w.begun:
		return nil, err
	default:
		panic(http.ErrAbortHandler)
	}
	return &Answer{written: true}, nil
}

// fileWriter writes a file to the browser.
type fileWriter struct {
	v           *Visit
	media, name string
	begun       bool
}

func (w *fileWriter) begin() {
	if w.begun {
		return
	}
	w.begun = true
	h := w.v.w.Header()
	h.Set("Content-Type", w.media+"; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="`+w.name+`"`)
	w.v.w.WriteHeader(http.StatusOK)
	if w.media == string(client.CSV) {
		// Without a byte order mark, spreadsheets read a CSV file in the code page
		// of the machine. An error comes back at the next write.
		_, _ = io.WriteString(w.v.w, "\ufeff")
	}
}

// Write gives the browser streamPatience for every part.
func (w *fileWriter) Write(b []byte) (int, error) {
	w.begin()
	rc := http.NewResponseController(w.v.w)
	// A writer without a connection has no deadlines and needs none.
	_ = rc.SetWriteDeadline(time.Now().Add(streamPatience))
	n, err := w.v.w.Write(b)
	if err == nil {
		err = rc.Flush()
	}
	_ = rc.SetWriteDeadline(time.Now().Add(exportPause))
	return n, err
}

// exportPause is the longest pause between two parts of an export. The API's own limit is shorter.
const exportPause = 3 * time.Minute

// Relay passes a stream of server-sent events from the API to the browser, with the request's
// query and the caller's token. It ends when either side closes. An error response of the API
// is passed on too, for the script to show.
func (v *Visit) Relay(path string) (*Answer, error) {
	q := v.Request.URL.Query()
	q.Del(AccountParam) // it travels as a header
	target := nodeURL + Address(path, q)
	req, err := http.NewRequestWithContext(v.Ctx(), http.MethodGet, target, http.NoBody)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", v.session.scheme+" "+v.session.token.Reveal())
	req.Header.Set("Accept", "text/event-stream")
	resp, err := v.direct.RoundTrip(req)
	if err != nil {
		return nil, model.Errorf(model.CodeUnavailable, "could not start the stream").WithCause(err)
	}
	defer func() { _ = resp.Body.Close() }()
	h := v.w.Header()
	h.Set("Content-Type", resp.Header.Get("Content-Type"))
	h.Set("X-Accel-Buffering", "no")
	v.w.WriteHeader(resp.StatusCode)
	pass(v.w, resp.Body)
	return &Answer{written: true}, nil
}

// pass copies a stream, flushing each part, until either side closes.
func pass(w http.ResponseWriter, from io.Reader) {
	rc := http.NewResponseController(w)
	buf := make([]byte, 32<<10)
	for {
		n, err := from.Read(buf)
		if n > 0 {
			// A writer without a connection has no deadlines and needs none.
			_ = rc.SetWriteDeadline(time.Now().Add(streamPatience))
			if _, werr := w.Write(buf[:n]); werr != nil || rc.Flush() != nil {
				return
			}
			_ = rc.SetWriteDeadline(time.Time{})
		}
		if err != nil {
			return
		}
	}
}
