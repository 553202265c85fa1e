package events

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
)

// cursorLine finds where an export goes on, in the last line of a part in CSV.
var cursorLine = regexp.MustCompile(`the list goes on with cursor=([^;",]+)`)

// incompleteCell begins the last line of a part in CSV that lacks something.
const incompleteCell = `"# incomplete:`

// exportAll puts the parts together that an export comes in: of each, the last line
// may say that there are more, and of all but the first the headings are left out.
func exportAll(o *cmdutil.Options, to io.Writer, part func(cursor string, w io.Writer) error) error {
	cursor, lacking := "", ""
	defer o.Progress("")
	rows := 0
	for {
		w := &partWriter{to: to, headless: cursor != "", told: func(n int) { o.Progress("%d lines", rows+n) }}
		if err := part(cursor, w); err != nil {
			return err
		}
		next, missing, err := w.end()
		if err != nil {
			return err
		}
		rows += w.lines
		lacking = cmp.Or(missing, lacking)
		if next == "" || next == cursor {
			if lacking != "" || next != "" {
				return fmt.Errorf("the file is incomplete: %s", cmp.Or(lacking, "the export does not advance"))
			}
			return nil
		}
		cursor = next
	}
}

// partWriter passes whole lines on, and keeps the last one back.
type partWriter struct {
	to       io.Writer
	headless bool // the first line is a heading that is there already
	lines    int
	rest     []byte // the last line, and what came of the next one
	told     func(lines int)
}

func (w *partWriter) Write(b []byte) (int, error) {
	w.rest = append(w.rest, b...)
	// All but the last whole line.
	end := bytes.LastIndexByte(w.rest, '\n')
	if end < 0 {
		return len(b), nil
	}
	end = bytes.LastIndexByte(w.rest[:end], '\n') + 1
	if err := w.pass(w.rest[:end]); err != nil {
		return 0, err
	}
	w.rest = append(w.rest[:0], w.rest[end:]...)
	return len(b), nil
}

func (w *partWriter) pass(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	if w.headless && b[0] != '{' {
		b = b[bytes.IndexByte(b, '\n')+1:]
	}
	w.headless = false
	w.lines += bytes.Count(b, []byte("\n"))
	w.told(w.lines)
	_, err := w.to.Write(b)
	return err
}

// end reads the last line: next is where the export goes on, and missing what it lacks
// that the next part will not have.
func (w *partWriter) end() (next, missing string, _ error) {
	last := string(w.rest)
	if strings.HasPrefix(last, `{"incomplete":`) {
		var line struct {
			Incomplete struct {
				Reason      string   `json:"reason"`
				NextCursor  string   `json:"nextCursor"`
				Unreachable []string `json:"unreachableNodes"`
				event.Coverage
			} `json:"incomplete"`
		}
		if err := json.Unmarshal(w.rest, &line); err != nil {
			return "", "", errors.New("the export was cut off")
		}
		in := &line.Incomplete
		if in.NextCursor != "" {
			in.Reason = ""
		}
		return in.NextCursor, strings.TrimSpace(strings.Join(append([]string{in.Reason, in.Why()}, in.Unreachable...), " ")), nil
	}
	if strings.HasPrefix(last, incompleteCell) {
		missing = strings.TrimPrefix(strings.TrimRight(last, "\",\r\n"), incompleteCell)
		if at := cursorLine.FindStringSubmatch(missing); at != nil {
			next = at[1]
			_, missing, _ = strings.Cut(missing, at[0])
		}
		return next, strings.TrimLeft(missing, "; "), nil
	}
	return "", "", w.pass(w.rest)
}
