package rest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Limits of an export.
const (
	// exportAccounts is how many accounts can each run their most exports at once: each export has a part
	// of its list in memory.
	exportAccounts = 16
	// exportTurn is how long an export waits for its turn to look.
	exportTurn = 30 * time.Second
	// exportRetry is the Retry-After of one too many, in seconds.
	exportRetry = 10
	// exportTime is how long an export looks for them.
	exportTime = 2 * time.Minute
	// exportRemedy is what to do when there is no place.
	exportRemedy = "try again later, or read the list page by page"
)

// ExportForm is the form in which a list is asked for.
type ExportForm string

// The forms of a list.
const (
	FormPage   ExportForm = "" // a page, in JSON
	FormCSV    ExportForm = "text/csv"
	FormNDJSON ExportForm = "application/x-ndjson"
)

// ExportRow is one row of a list: an object, or lines of cells.
type ExportRow struct {
	JSON  any
	Lines [][]string
}

// ExportPart is the result of one read of the list.
type ExportPart struct {
	Rows []ExportRow
	// Cursor is where the list goes on, if More is set.
	Cursor      string
	More        bool
	Unreachable []string // as far as they are needed
	Gaps        []event.Gap
	Lacks       string // what else the list is known to lack
}

// Export is one list that is being sent as a file.
type Export struct {
	Form    ExportForm
	Name    string   // of the file, without its ending
	Columns []string // of the lines
	Whole   bool     // it has no cursor, and so no limit of rows
	// Next gives the next rows, limit of them at most.
	Next func(ctx context.Context, limit int) (ExportPart, error)
}

// Exporter sends lists as files, and shares the node among the accounts that do so.
type Exporter struct {
	slots   *fairshare.Slots // running exports
	turns   *model.Turns     // their reads
	MaxRows int
	now     func() time.Time
	log     hclog.Logger
}

// ExportForm reads the Accept header: the form that it names with the highest
// weight. What names none of them gets a page.
func (r *Request) ExportForm() ExportForm {
	best, weight := FormPage, 0.0
	for t, q := range accepted(r.HTTP.Header.Get("Accept")) {
		form := ExportForm(t)
		if t == TypeJSON {
			form = FormPage
		} else if form != FormCSV && form != FormNDJSON {
			continue
		}
		if q > weight {
			best, weight = form, q
		}
	}
	return best
}

// Limit is what stands in place of limit in an export, which has rows of
// its own number.
func (ex *Exporter) Limit(p *QueryReader, form ExportForm) int {
	if form == FormPage {
		return p.Limit()
	}
	if _, given := p.One("limit"); given {
		p.Violations.Add("limit", "cannot be used with an export, which returns up to %d rows", ex.MaxRows)
	}
	return 0
}

// errNoTurn is the cause of the end of an export that waited for too long.
var errNoTurn = errors.New("the node is busy with other exports")

// look gives the next rows when it is the account's turn: a reader that is slow
// holds up nobody.
func (ex *Exporter) look(ctx context.Context, r *Request, x Export, limit int) (ExportPart, error) {
	turn, cancel := context.WithTimeoutCause(ctx, exportTurn, errNoTurn)
	defer cancel()
	if ex.turns.Take(turn, r.Caller.Account) != nil {
		return ExportPart{}, context.Cause(turn)
	}
	defer ex.turns.Give()
	part, err := x.Next(ctx, limit)
	if err == nil && errors.Is(context.Cause(ctx), fairshare.ErrPreempted) {
		err = fairshare.ErrPreempted
	}
	return part, cmp.Or(err, r.Recheck())
}

// exportLater is what an export is told that cannot begin now.
func exportLater(err error) error {
	if errors.Is(err, errNoTurn) || errors.Is(err, fairshare.ErrPreempted) {
		err = model.Errorf(model.CodeLimit, "the export could not start: %s", exportRemedy)
	}
	if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeLimit {
		e.RetryAfter = exportRetry
	}
	return err
}

// Send sends a list as a file, part by part, so that no more than a part is
// in memory. What is not in it is said in its last line.
//
// INV api-export-complete: a file that lacks rows says so, and of an export that cannot
// begin there is an error and no file.
func (ex *Exporter) Send(r *Request, x Export) error {
	ctx, leave, err := ex.slots.Acquire(r.Context(), r.Caller.Account)
	if err != nil {
		return exportLater(err)
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, exportTime)
	defer cancel()
	left := ex.MaxRows
	if x.Whole {
		left = math.MaxInt
	}
	part, err := ex.look(ctx, r, x, min(left, MaxSearch))
	if err != nil {
		return exportLater(err)
	}
	ending := ".csv"
	if x.Form == FormNDJSON {
		ending = ".ndjson"
	}
	h := r.Header()
	h.Set("Content-Type", string(x.Form)+"; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="belfry-`+x.Name+"-"+ex.now().UTC().Format("20060102T150405Z")+ending+`"`)
	r.Response.WriteHeader(http.StatusOK)
	if r.HTTP.Method == http.MethodHead {
		return nil
	}
	out := exportWriter{Stream: NewStream(r), Export: x}
	defer out.End()
	out.head()
	for {
		if err := out.part(part); err != nil {
			return nil // the client is gone: there is nobody to tell
		}
		left -= len(part.Rows)
		switch {
		case !part.More:
			return out.finish("", "")
		case left <= 0:
			return out.finish(fmt.Sprintf("an export has up to %d rows", ex.MaxRows), part.Cursor)
		}
		at := part.Cursor
		if part, err = ex.look(ctx, r, x, min(left, MaxSearch)); err == nil {
			continue
		}
		if r.Context().Err() != nil {
			return nil // as above
		}
		return out.finish(ex.brokeOff(ctx, r, err), at)
	}
}

// brokeOff says why an export with this context did not go on after err.
func (ex *Exporter) brokeOff(ctx context.Context, r *Request, err error) string {
	switch {
	case errors.Is(context.Cause(ctx), fairshare.ErrPreempted):
		return "the account had more than its share of exports on this server"
	case errors.Is(err, errNoTurn):
		return errNoTurn.Error()
	case ctx.Err() != nil:
		return "an export is limited to " + exportTime.String()
	case errors.Is(err, errLeaderless):
		return "the server has lost contact with its cluster"
	case r.Recheck() != nil:
		return "the credentials no longer permit this export"
	case model.CodeOf(err) != model.CodeUnavailable:
		ex.log.Error("an export was aborted", "requestId", r.ID, "error", err)
	}
	return "the server could not continue"
}

// exportWriter writes the rows of an export.
type exportWriter struct {
	Stream
	Export
	away []string // nodes that did not answer, in the order in which it was seen
	lack event.Coverage
	also string // see ExportPart.Lacks
}

func (w *exportWriter) head() {
	if w.Form == FormCSV {
		w.line(w.Columns)
	}
}

func (w *exportWriter) part(p ExportPart) error {
	w.lack.Add(p.Gaps...)
	w.also = cmp.Or(w.also, p.Lacks)
	for _, node := range p.Unreachable {
		if !slices.Contains(w.away, node) {
			w.away = append(w.away, node)
		}
	}
	for _, row := range p.Rows {
		if w.Form == FormNDJSON {
			w.object(row.JSON)
			continue
		}
		for _, cells := range row.Lines {
			w.line(cells)
		}
	}
	return w.Flush()
}

// finish says what is missing, if something is: reason is why rows are, and
// cursor where they begin.
func (w *exportWriter) finish(reason, cursor string) error {
	if reason = cmp.Or(reason, w.also); reason == "" && len(w.away) == 0 && !w.lack.Incomplete {
		return nil
	}
	if w.Form == FormNDJSON {
		w.object(map[string]incomplete{"incomplete": {reason, cursor, w.away, w.lack.Gaps}})
	} else {
		text := "# incomplete:"
		if reason != "" {
			text += " " + reason + ";"
		}
		if cursor != "" {
			text += " the list goes on with cursor=" + cursor + ";"
		}
		if w.lack.Incomplete {
			text += " " + w.lack.Why() + ";"
		}
		if len(w.away) > 0 {
			text += " no answer from " + strings.Join(w.away, ", ")
		}
		cells := make([]string, len(w.Columns))
		cells[0] = strings.TrimSuffix(text, ";")
		w.line(cells)
	}
	_ = w.Flush() // nobody is left to tell
	return nil
}

// incomplete is the last line of a file that lacks something.
type incomplete struct {
	Reason      string      `json:"reason,omitempty"`
	NextCursor  string      `json:"nextCursor,omitempty"`
	Unreachable []string    `json:"unreachableNodes,omitempty"`
	Gaps        []event.Gap `json:"gaps,omitempty"`
}

func (w *exportWriter) object(v any) {
	b, err := event.Marshal(v)
	if err != nil {
		w.Log.Error("cannot encode a row of an export", "requestId", w.Request.ID, "error", err)
		return
	}
	w.Buf.Write(b)
	w.Buf.WriteByte('\n')
}

// line writes cells as RFC 4180 has them, all in quotes: a program that takes
// another separator than the comma must not find one in them.
func (w *exportWriter) line(cells []string) {
	for i, c := range cells {
		if i > 0 {
			w.Buf.WriteByte(',')
		}
		if c != "" {
			w.Buf.WriteByte('"')
			w.Buf.WriteString(strings.ReplaceAll(unarmed(c), `"`, `""`))
			w.Buf.WriteByte('"')
		}
	}
	w.Buf.WriteString("\r\n")
}

// formulaStart are the beginnings of a cell that a spreadsheet may take for a
// formula, in their wide forms too.
const formulaStart = "=+-@\t\r\n＝＋－＠"

// unarmed puts an apostrophe before a cell that a spreadsheet might calculate.
func unarmed(cell string) string {
	if s := strings.TrimLeft(cell, " "); s != "" && strings.ContainsRune(formulaStart, []rune(s[:min(len(s), 4)])[0]) {
		return "'" + cell
	}
	return cell
}

// TimeCell is a time in a cell; the zero time is an empty one.
func TimeCell(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// NumberCell is a number in a cell; 0, which stands for none, is an empty one.
func NumberCell(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}
