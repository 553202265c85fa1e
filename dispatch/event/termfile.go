package event

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"example.com/belfry/fsm/model"
)

// MaxTermFile is the size of a file of erasure terms, in bytes. The longest list fits.
const MaxTermFile = 2 << 20

var (
	lineEnd = regexp.MustCompile("\r\n|[\r\n\u0085\u2028]")
	// reformatted is a number that a spreadsheet has changed: 3.85911E+11 or 385911234567.0.
	reformatted = regexp.MustCompile(`^\d[.,]\d+[Ee]\+\d+$|^\d+[.,]00?$`)
	// heading is the usual name of a column of ids, which would pass for a value.
	heading = regexp.MustCompile(`(?i)^[a-z _.-]*(id|identifier|value|key|user|customer|number|reference|name)s?$`)
	// idMark matches the signs that a text is an id and not a word: a digit, an @, a URL's scheme, or the
	// many changes of case of a random id.
	idMark = regexp.MustCompile(`[\p{Nd}@]|://|(\p{Ll}\p{Lu}.*){3}`)
	// title is text that an export puts above the heading: "Exported on 2026-01-02".
	title = regexp.MustCompile(`\pL:? `)
)

// ReadErasureLines returns the terms of a text or a spreadsheet's column, one per line, and the number
// of each one's line. check is CheckErasureSearch or CheckErasureValue. An error names the line and
// does not repeat it.
func ReadErasureLines(file []byte, check func(string) string) (terms []string, numbers []int, _ error) {
	text := model.PlainText(file)
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, nil, errors.New("is not a text file: save it as CSV or text in UTF-8")
	}
	lines := lineEnd.Split(string(text), -1)
	titled := false // all terms so far may be titles
	for i, line := range lines {
		term, problem := onlyCell(trimPasted(line))
		switch {
		case problem != "":
		case term == "":
			continue
		case strings.HasPrefix(term, `="`):
			problem = "has a spreadsheet formula: format the column as text and export its values"
		case reformatted.MatchString(term):
			problem = "has a number that a spreadsheet has reformatted: format the column as text and export it again"
		case terms == nil && isHeading(term, lines[i+1:]), titled && !title.MatchString(term) && isHeading(term, lines[i+1:]):
			problem = "looks like a heading: remove it, or move it down if it is a term"
		case len(terms) == model.MaxErasureTerms:
			return nil, nil, fmt.Errorf("has more than %d terms: split it", model.MaxErasureTerms)
		default:
			problem = check(term)
		}
		if problem != "" {
			return nil, nil, fmt.Errorf("line %d %s", i+1, problem)
		}
		titled = (terms == nil || titled) && title.MatchString(term)
		terms, numbers = append(terms, term), append(numbers, i+1)
	}
	if terms == nil {
		return nil, nil, errors.New("has no terms: write one per line")
	}
	return terms, numbers, nil
}

// isHeading reports whether the first cell of a column is a heading: a usual column name, or any words
// above rows that are mostly ids, numbers or addresses. In a list of user names, the first name is
// therefore not taken for one.
func isHeading(first string, rows []string) bool {
	if heading.MatchString(first) {
		return trimPasted(strings.Join(rows, "")) != ""
	}
	if idMark.MatchString(first) {
		return false
	}
	prefix, _, prefixed := strings.Cut(first, "_")
	ids, words := 0, 0
	for _, row := range rows {
		switch cell, _ := onlyCell(trimPasted(row)); {
		case cell == "":
		case prefixed && len(cell) == len(first) && strings.HasPrefix(cell, prefix+"_"): // first is such an id, by chance without a digit
			return false
		case idMark.MatchString(cell), !prefixed && strings.Contains(cell, "_"):
			ids++
		default:
			words++
		}
		if ids+words > model.MaxErasureTerms { // the file is refused anyway
			break
		}
	}
	return ids > words
}

// onlyCell returns the one cell of a row that is not empty, or a problem.
func onlyCell(row string) (cell, problem string) {
	row = strings.Trim(row, ",;\t ")
	if strings.HasPrefix(row, `"`) {
		cells, err := csv.NewReader(strings.NewReader(row)).Read()
		if err != nil || len(cells) != 1 {
			return "", "has several columns or an open quote: keep only the column with the terms"
		}
		row = cells[0]
	} else if strings.ContainsAny(row, ",;\t") && !reformatted.MatchString(row) {
		return "", "has several columns: write one term per line, in double quotes if it has a comma or semicolon"
	}
	row = trimPasted(row)
	if rest, ok := strings.CutPrefix(row, "'"); ok { // marks a cell as text, also in belfry's own exports
		row = strings.TrimSuffix(rest, "'")
	}
	return row, ""
}
