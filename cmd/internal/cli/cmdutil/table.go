package cmdutil

import (
	"bufio"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

const (
	// tableLook is how many rows decide how wide the columns are. The others are
	// printed as they come.
	tableLook = 1000
	// minColumn is how narrow a column may become to fit a terminal.
	minColumn = 8
	columnGap = 2
	// longID is the length in bytes from which an id is shortened in its middle.
	longID = 20
)

// Table prints rows of text in columns.
type Table struct {
	out    *bufio.Writer
	fit    int // columns of the terminal; 0: as wide as needed
	rows   [][]string
	widths []int // once they are known
}

// NewTable returns a table that fits a terminal of fit columns. With 0 it is as wide as needed.
func NewTable(out io.Writer, fit int, headings ...string) *Table {
	return &Table{out: bufio.NewWriter(out), fit: fit, rows: [][]string{headings}}
}

// Row adds a row and escapes its cells.
func (t *Table) Row(cells ...string) error {
	for i, c := range cells {
		cells[i] = Escape(c)
	}
	t.rows = append(t.rows, cells)
	if t.widths != nil || len(t.rows) > tableLook {
		return t.Flush()
	}
	return nil
}

// Flush prints the rows so far.
func (t *Table) Flush() error {
	if t.widths == nil {
		t.measure()
	}
	for _, cells := range t.rows {
		for i, c := range cells {
			last := i == len(cells)-1
			if t.fit > 0 {
				c = cut(c, t.widths[i])
			}
			_, _ = t.out.WriteString(c) // Flush has the error
			if !last {
				_, _ = t.out.WriteString(strings.Repeat(" ", max(0, t.widths[i]-columns(c))+columnGap))
			}
		}
		_ = t.out.WriteByte('\n')
	}
	t.rows = t.rows[:0]
	return t.out.Flush()
}

// measure makes the columns as wide as their widest cell. For a terminal the widest
// give way; the first one has the id, which is of no use without its end.
func (t *Table) measure() {
	t.widths = make([]int, len(t.rows[0]))
	for _, cells := range t.rows {
		for i, c := range cells {
			t.widths[i] = max(t.widths[i], columns(c))
		}
	}
	if t.fit == 0 {
		return
	}
	total := columnGap * (len(t.widths) - 1)
	for _, w := range t.widths {
		total += w
	}
	for ; total > t.fit; total-- {
		widest := 0
		for i := 1; i < len(t.widths); i++ {
			if widest == 0 || t.widths[i] > t.widths[widest] {
				widest = i
			}
		}
		if widest == 0 || t.widths[widest] <= minColumn {
			return
		}
		t.widths[widest]--
	}
}

// columns is how much room a text takes on a terminal.
func columns(s string) (n int) {
	for _, r := range s {
		n += columnsOf(r)
	}
	return n
}

func columnsOf(r rune) int {
	if r < unicode.MaxLatin1 {
		return 1
	}
	if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) {
		return 0
	}
	if k := width.LookupRune(r).Kind(); k == width.EastAsianWide || k == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

// cut shortens a text that is wider than room with three dots: prose at its end, and
// ids and URLs, which often begin alike, in the middle. That of a CloudEvent has one space.
func cut(s string, room int) string {
	if columns(s) <= room {
		return s
	}
	end := len(s)
	if len(s) >= longID && strings.Count(s, " ") <= 1 {
		for left := (room - 1) / 2; end > 0; {
			r, size := utf8.DecodeLastRuneInString(s[:end])
			if left -= columnsOf(r); left < 0 {
				break
			}
			end -= size
		}
	}
	n := columns(s[end:])
	for i, r := range s {
		if n += columnsOf(r); n >= room {
			return s[:i] + "…" + s[end:]
		}
	}
	return s
}
