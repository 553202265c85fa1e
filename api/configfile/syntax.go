package configfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/fsm/model"
)

// quoteRemedy is what mends most files that YAML reads in another way than they were meant.
const quoteRemedy = "put a value in quotes if it begins with one of ! & * @ % ` [ { or has \": \" in it"

// source is a file with its documents.
type source struct {
	name      string
	documents []*yaml.Node // those that are not empty
	lines     [][]rune     // of YAML; nil for JSON
	lenient   bool         // what check finds is no error
}

// lineBreak is what the YAML parser counts lines by.
var lineBreak = regexp.MustCompile("\r\n|[\r\n\u0085\u2028\u2029]")

// parse reads a file as JSON if it is JSON, which has escapes and characters that the YAML
// parser refuses, and as YAML otherwise.
//
// INV configfile-errors-no-values: an error names file, line and member, and repeats no value.
func parse(name string, b []byte) (*source, error) {
	s := &source{name: name}
	return s, s.parse(b)
}

func (s *source) parse(b []byte) error {
	b = model.PlainText(b)
	if !utf8.Valid(b) {
		line := 1
		for text := range bytes.Lines(b) {
			if !utf8.Valid(text) {
				break
			}
			line++
		}
		return fmt.Errorf("%s:%d: invalid UTF-8: save the file as UTF-8", s.name, line)
	}
	if json.Valid(b) {
		n, err := Node(b)
		s.add(n)
		return err
	}
	if rest, ok := bytes.CutPrefix(b, []byte("%YAML 1.2")); ok { // the parser reads that version, but refuses its number
		b = append([]byte("%YAML 1.1"), rest...)
	}
	for _, line := range lineBreak.Split(string(b), -1) {
		s.lines = append(s.lines, []rune(line))
	}
	for d := yaml.NewDecoder(bytes.NewReader(b)); ; {
		var doc yaml.Node
		switch err := d.Decode(&doc); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return s.syntaxError(b, err)
		}
		if err := s.check(doc.Content[0], nil); err != nil && !s.lenient {
			return err
		}
		s.add(doc.Content[0])
	}
}

func (s *source) add(n *yaml.Node) {
	if n != nil && !isNull(n) {
		s.documents = append(s.documents, n)
	}
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// at is an error at a place of the file.
func (s *source) at(n *yaml.Node, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", s.name, n.Line, fmt.Sprintf(format, args...))
}

var (
	unknownAlias = regexp.MustCompile(`^unknown anchor '(.*)' referenced$`)
	oddSpace     = regexp.MustCompile(`(?m)^ *[\t\x{a0}]|:\x{a0}`)
	// unprintable are the characters that YAML allows nowhere.
	unprintable = regexp.MustCompile(`[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x84\x86-\x9f\x{fffe}\x{ffff}]`)
)

// syntaxError gives an error of the parser its line and a remedy. The name of an alias is the
// only text of the file that the parser repeats, and may be a password that begins with *.
func (s *source) syntaxError(b []byte, err error) error {
	lineAt := func(offset int) int { return 1 + len(lineBreak.FindAllIndex(b[:max(offset, 0)], -1)) }
	problem := strings.TrimPrefix(err.Error(), "yaml: ")
	if e, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(b, new(any))); ok && strings.HasSuffix(strings.ToLower(s.name), ".json") {
		return fmt.Errorf("%s: line %d: invalid JSON: check the commas, quotes and brackets", s.name, lineAt(int(e.Offset)-1))
	}
	if m := unknownAlias.FindStringSubmatch(problem); m != nil {
		problem = fmt.Sprintf("line %d: * starts an alias, but no such anchor is defined", lineAt(bytes.Index(b, []byte("*"+m[1]))))
	}
	if at := oddSpace.FindIndex(b); at != nil {
		return fmt.Errorf("%s: %s; line %d has a tab or a no-break space where YAML needs ordinary spaces", s.name, problem, lineAt(at[0]))
	}
	if strings.HasPrefix(problem, "line ") {
		return fmt.Errorf("%s: %s; check the indentation, and %s", s.name, problem, quoteRemedy)
	}
	if at := unprintable.FindIndex(b); at != nil {
		return fmt.Errorf("%s: line %d: remove the control character", s.name, lineAt(at[0]))
	}
	return fmt.Errorf("%s: line 1: %s; %s", s.name, problem, quoteRemedy)
}

// knownTags are those of YAML that have a meaning in JSON.
var knownTags = map[string]bool{
	"!!str": true, "!!int": true, "!!float": true, "!!bool": true, "!!null": true, "!!timestamp": true, "!!binary": true, "!!map": true, "!!seq": true, "!!merge": true,
}

// check refuses what is valid YAML, and loses a part of what somebody has written.
func (s *source) check(n *yaml.Node, path []string) error {
	member := "the value"
	if len(path) > 0 {
		member = strings.Join(path, ".")
	}
	blank := isNull(n) && n.Value == "" && n.Style == 0
	// The parser drops a ! that stands alone, so that only the text shows it.
	begins := s.from(n, 0)
	if n.Anchor != "" {
		begins = s.from(n, 1+len(n.Anchor))
	}
	switch tagged := n.Style&yaml.TaggedStyle != 0; {
	case tagged && !knownTags[n.Tag], !tagged && n.Kind == yaml.ScalarNode && strings.HasPrefix(begins, "!"):
		return s.at(n, "%s begins with !, which YAML reads as a tag: put the value in quotes, or write {env: NAME} or {file: path} to read it from a variable or file", member)
	case blank && n.Anchor != "":
		return s.at(n, "%s begins with &, which YAML reads as an anchor: put the value in quotes", member)
	case blank && secret(path) && len(begins) > 1 && begins[0] == '#' && begins[1] != ' ':
		return s.at(n, "%s begins with #, which YAML reads as a comment: put the value in quotes", member)
	}
	for i, c := range n.Content {
		inner := path
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			name := n.Content[i-1]
			if n.Style&yaml.FlowStyle != 0 && name.Kind == yaml.ScalarNode && name.Style == 0 && isNull(c) && c.Value == "" &&
				!strings.HasPrefix(s.from(name, utf8.RuneCountInString(name.Value)), ":") {
				return s.at(name, "%s has text that is neither a key nor a value: put a space after each colon, and quotes around a value with a comma or braces", member)
			}
			inner = append(slices.Clip(path), name.Value)
		}
		if err := s.check(c, inner); err != nil {
			return err
		}
	}
	return nil
}

// from gives the first two characters of a node's line that follow its beginning, skip more
// characters, and spaces.
func (s *source) from(n *yaml.Node, skip int) string {
	if n.Line > len(s.lines) {
		return ""
	}
	line := s.lines[n.Line-1]
	line = line[min(n.Column-1+skip, len(line)):]
	for len(line) > 0 && (line[0] == ' ' || line[0] == '\t') {
		line = line[1:]
	}
	return string(line[:min(len(line), 2)])
}

// Node reads a JSON value as a node of YAML, with its lines, its order and its digits.
func Node(b []byte) (*yaml.Node, error) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	top := &yaml.Node{}
	line, counted := 1, int64(0)
	for open := []*yaml.Node{top}; len(open) > 1 || len(top.Content) == 0; {
		token, err := d.Token()
		if err != nil {
			return nil, err
		}
		line, counted = line+bytes.Count(b[counted:d.InputOffset()], []byte{'\n'}), d.InputOffset()
		n, parent := &yaml.Node{Kind: yaml.ScalarNode, Line: line}, open[len(open)-1]
		switch v := token.(type) {
		case json.Delim:
			switch v {
			case '{':
				n.Kind, n.Tag = yaml.MappingNode, "!!map"
			case '[':
				n.Kind, n.Tag = yaml.SequenceNode, "!!seq"
			default:
				open = open[:len(open)-1]
				continue
			}
			open = append(open, n)
		case string:
			n.Tag, n.Value, n.Style = "!!str", v, yaml.DoubleQuotedStyle
		case json.Number:
			n.Value = string(v)
			n.Tag = n.ShortTag()
		case bool:
			n.Tag, n.Value = "!!bool", strconv.FormatBool(v)
		default:
			n.Tag, n.Value = "!!null", "null"
		}
		parent.Content = append(parent.Content, n)
	}
	return top.Content[0], nil
}
