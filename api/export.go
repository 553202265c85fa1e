package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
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

// exportForm is the form in which a list is asked for.
type exportForm string

const (
	formPage   exportForm = "" // a page, in JSON
	formCSV    exportForm = "text/csv"
	formNDJSON exportForm = "application/x-ndjson"
)

// exportRow is one row of a list: an object, or lines of cells.
type exportRow struct {
	json  any
	lines [][]string
}

// exportPart is what one look into the list gave.
type exportPart struct {
	rows []exportRow
	// cursor is where the list goes on, if it does: more.
	cursor      string
	more        bool
	unreachable []string // as far as they are needed
	gaps        []event.Gap
	lacks       string // what else the list is known to lack
}

// export is one list on its way out.
type export struct {
	form    exportForm
	name    string   // of the file, without its ending
	columns []string // of the lines
	whole   bool     // it has no cursor, and so no limit of rows
	// next gives the next rows, limit of them at most.
	next func(ctx context.Context, limit int) (exportPart, error)
}

// exporter sends lists as files, and shares the node among the accounts that do so.
type exporter struct {
	slots   *fairshare.Slots // running exports
	turns   *model.Turns     // their reads
	maxRows int
	now     func() time.Time
	log     hclog.Logger
}

// exportForm reads the Accept header: the form that it names with the highest
// weight. What names none of them gets a page.
func (r *request) exportForm() exportForm {
	best, weight := formPage, 0.0
	for t, q := range accepted(r.http.Header.Get("Accept")) {
		form := exportForm(t)
		if t == typeJSON {
			form = formPage
		} else if form != formCSV && form != formNDJSON {
			continue
		}
		if q > weight {
			best, weight = form, q
		}
	}
	return best
}

// limit is what stands in place of limit in an export, which has rows of
// its own number.
func (ex *exporter) limit(p *queryReader, form exportForm) int {
	if form == formPage {
		return p.limit()
	}
	if _, given := p.one("limit"); given {
		p.v.Add("limit", "cannot be used with an export, which returns up to %d rows", ex.maxRows)
	}
	return 0
}

// errNoTurn is the cause of the end of an export that waited for too long.
var errNoTurn = errors.New("the node is busy with other exports")

// look gives the next rows when it is the account's turn: a reader that is slow
// holds up nobody.
func (ex *exporter) look(ctx context.Context, r *request, x export, limit int) (exportPart, error) {
	turn, cancel := context.WithTimeoutCause(ctx, exportTurn, errNoTurn)
	defer cancel()
	if ex.turns.Take(turn, r.caller.account) != nil {
		return exportPart{}, context.Cause(turn)
	}
	defer ex.turns.Give()
	part, err := x.next(ctx, limit)
	if err == nil && errors.Is(context.Cause(ctx), fairshare.ErrPreempted) {
		err = fairshare.ErrPreempted
	}
	return part, cmp.Or(err, r.recheck())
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

// send sends a list as a file, part by part, so that no more than a part is
// in memory. What is not in it is said in its last line.
//
// INV api-export-complete: a file that lacks rows says so, and of an export that cannot
// begin there is an error and no file.
func (ex *exporter) send(r *request, x export) error {
	ctx, leave, err := ex.slots.Acquire(r.ctx(), r.caller.account)
	if err != nil {
		return exportLater(err)
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, exportTime)
	defer cancel()
	left := ex.maxRows
	if x.whole {
		left = math.MaxInt
	}
	part, err := ex.look(ctx, r, x, min(left, MaxSearch))
	if err != nil {
		return exportLater(err)
	}
	ending := ".csv"
	if x.form == formNDJSON {
		ending = ".ndjson"
	}
	h := r.header()
	h.Set("Content-Type", string(x.form)+"; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="belfry-`+x.name+"-"+ex.now().UTC().Format("20060102T150405Z")+ending+`"`)
	r.w.WriteHeader(http.StatusOK)
	if r.http.Method == http.MethodHead {
		return nil
	}
	out := exportWriter{stream: newStream(r), export: x, away: map[string]bool{}}
	defer out.end()
	out.head()
	for {
		if err := out.part(part); err != nil {
			return nil // the client is gone: there is nobody to tell
		}
		left -= len(part.rows)
		switch {
		case !part.more:
			return out.finish("", "")
		case left <= 0:
			return out.finish(fmt.Sprintf("an export has up to %d rows", ex.maxRows), part.cursor)
		}
		at := part.cursor
		if part, err = ex.look(ctx, r, x, min(left, MaxSearch)); err == nil {
			continue
		}
		if r.ctx().Err() != nil {
			return nil // as above
		}
		return out.finish(ex.brokeOff(ctx, r, err), at)
	}
}

// brokeOff says why an export with this context did not go on after err.
func (ex *exporter) brokeOff(ctx context.Context, r *request, err error) string {
	switch {
	case errors.Is(context.Cause(ctx), fairshare.ErrPreempted):
		return "the account had more than its share of exports on this server"
	case errors.Is(err, errNoTurn):
		return errNoTurn.Error()
	case ctx.Err() != nil:
		return "an export is limited to " + exportTime.String()
	case r.recheck() != nil:
		return "the credentials no longer permit this export"
	case model.CodeOf(err) != model.CodeUnavailable:
		ex.log.Error("an export was aborted", "requestId", r.id, "error", err)
	}
	return "the server could not continue"
}

// exportWriter writes the rows of an export.
type exportWriter struct {
	stream
	export
	away map[string]bool // nodes that did not answer
	list []string        // the same, in the order in which it was seen
	lack event.Coverage
	also string // see exportPart.lacks
}

func (w *exportWriter) head() {
	if w.form == formCSV {
		w.line(w.columns)
	}
}

func (w *exportWriter) part(p exportPart) error {
	w.lack.Add(p.gaps...)
	w.also = cmp.Or(w.also, p.lacks)
	for _, node := range p.unreachable {
		if !w.away[node] {
			w.away[node] = true
			w.list = append(w.list, node)
		}
	}
	for _, row := range p.rows {
		if w.form == formNDJSON {
			w.object(row.json)
			continue
		}
		for _, cells := range row.lines {
			w.line(cells)
		}
	}
	return w.flush()
}

// finish says what is missing, if something is: reason is why rows are, and
// cursor where they begin.
func (w *exportWriter) finish(reason, cursor string) error {
	if reason = cmp.Or(reason, w.also); reason == "" && len(w.list) == 0 && !w.lack.Incomplete {
		return nil
	}
	if w.form == formNDJSON {
		w.object(map[string]incomplete{"incomplete": {reason, cursor, w.list, w.lack.Gaps}})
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
		if len(w.list) > 0 {
			text += " no answer from " + strings.Join(w.list, ", ")
		}
		cells := make([]string, len(w.columns))
		cells[0] = strings.TrimSuffix(text, ";")
		w.line(cells)
	}
	_ = w.flush() // nobody is left to tell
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
		w.log.Error("cannot encode a row of an export", "requestId", w.r.id, "error", err)
		return
	}
	w.buf.Write(b)
	w.buf.WriteByte('\n')
}

// line writes cells as RFC 4180 has them, all in quotes: a program that takes
// another separator than the comma must not find one in them.
func (w *exportWriter) line(cells []string) {
	for i, c := range cells {
		if i > 0 {
			w.buf.WriteByte(',')
		}
		if c != "" {
			w.buf.WriteByte('"')
			w.buf.WriteString(strings.ReplaceAll(unarmed(c), `"`, `""`))
			w.buf.WriteByte('"')
		}
	}
	w.buf.WriteString("\r\n")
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

// cellOf is a time in a cell; the zero time is an empty one.
func cellOf(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// number is a number in a cell; 0, which stands for none, is an empty one.
func number(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}
