package format

import (
	"errors"
	"html"
	"html/template"
	"io"
	"net/url"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer"
	markup "github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/util"
)

// A short text can stand for a huge page: a table's rows are filled up with cells, and every use of a
// link reference repeats its address.
const (
	// maxCells is the size of the largest table. In a text that could have a larger one, tables stay text.
	maxCells = 10_000
	// maxMarkup is the most HTML that one description becomes, in bytes. Beyond it, its source is shown.
	maxMarkup = 256 << 10
	// maxSummarized is how many bytes of a description are read for its first line.
	maxSummarized = 2000
)

// The parsers and the renderer are safe for concurrent use.
var (
	withTables    = newParser(extension.NewTableParser())
	withoutTables = newParser()

	toHTML = markup.New(
		markup.WithHardWraps(),
		markup.WithExtensions(extension.NewStrikethroughHTMLRenderer(), extension.NewTableHTMLRenderer(extension.WithTableCellAlignMethod(extension.TableCellAlignNone))),
		markup.WithNodeRenderers(map[ast.NodeKind]markup.NodeRenderer{
			ast.KindLink: markup.NodeRendererFunc(writeLink), ast.KindAutoLink: markup.NodeRendererFunc(writeLink), ast.KindImage: markup.NodeRendererFunc(writeLink),
			ast.KindCodeBlock: markup.NodeRendererFunc(writeCode),
		}))
)

// newParser returns a parser of CommonMark that does not know HTML, so that <customer id> stays text.
func newParser(more ...parser.Extension) parser.Parser {
	return parser.New(parser.WithDefaultParsers(false),
		parser.WithBlockParsers(
			util.Prioritized(parser.NewSetextHeadingParser(), 100), util.Prioritized(parser.NewThematicBreakParser(), 200),
			util.Prioritized(parser.NewListParser(), 300), util.Prioritized(parser.NewListItemParser(), 400),
			util.Prioritized(parser.NewCodeBlockParser(), 500), util.Prioritized(parser.NewATXHeadingParser(), 600),
			util.Prioritized(parser.NewFencedCodeBlockParser(), 700), util.Prioritized(parser.NewBlockquoteParser(), 800),
			util.Prioritized(parser.NewParagraphParser(), 1000)),
		parser.WithInlineParsers(
			util.Prioritized(parser.NewCodeSpanParser(), 100), util.Prioritized(parser.NewLinkParser(), 200),
			util.Prioritized(parser.NewAutoLinkParser(), 300), util.Prioritized(parser.NewEmphasisParser(), 500)),
		parser.WithParagraphTransformers(util.Prioritized(parser.LinkReferenceParagraphTransformer, 100)),
		parser.WithExtensions(append(more, extension.NewStrikethroughParser(), extension.NewLinkifyParser())...))
}

// Markdown returns a description as a block of HTML, or "" for a blank one. under is the level of the
// heading that it stands under, which its own headings continue.
//
// INV console-markdown-inert: a description runs nothing, loads nothing, and links only to absolute
// http, https and mailto addresses.
func Markdown(under int, description string) template.HTML {
	if strings.TrimSpace(description) == "" {
		return ""
	}
	source, p := []byte(description), withTables
	if mostCells(description) > maxCells {
		p = withoutTables
	}
	doc := p.Parse(source)
	outline(doc, source, under)
	var out boundedText
	err := toHTML.Render(&out, source, doc)
	body := out.text.String()
	if err != nil {
		body = `<p class="source">` + html.EscapeString(description) + `</p>`
	}
	return template.HTML(`<div class="markdown" dir="auto">` + body + `</div>`) //nolint:gosec // the parser knows no HTML, and writeLink checks every address
}

// Summary returns the first line of a description as plain text, of at most the given number of
// characters.
func Summary(description string, most int) string {
	description = strings.TrimSpace(description)
	line, _, _ := strings.Cut(description, "\n")
	if strings.ContainsAny(line, "\\`*_~[<&") || strings.IndexAny(line, "#>-+0123456789") == 0 { // a list may have thousands of plain ones
		source := []byte(strings.ToValidUTF8(description[:min(len(description), maxSummarized)], ""))
		line, _, _ = strings.Cut(plain(withoutTables.Parse(source), source), "\n")
	}
	return Clip(strings.TrimSpace(line), most)
}

// plain returns the text of a node without its markup.
func plain(root ast.Node, source []byte) string {
	var b strings.Builder
	_ = ast.Walk(root, func(node ast.Node, entering bool) (ast.WalkStatus, error) { // it returns only this function's errors
		if !entering {
			if node.Kind() == ast.KindParagraph || node.Kind() == ast.KindHeading {
				b.WriteByte('\n')
			}
			return ast.WalkContinue, nil
		}
		switch n := node.(type) {
		case *ast.Text:
			b.WriteString(n.Value.Value(source))
			if n.SoftLineBreak() || n.HardLineBreak() {
				b.WriteByte('\n')
			}
		case *ast.CodeSpan:
			b.WriteString(n.Value.Value(source))
		case *ast.AutoLink:
			b.WriteString(n.Label.Value(source))
		case *ast.CodeBlock:
			b.WriteString(n.Value.Str(source))
		}
		return ast.WalkContinue, nil
	})
	return strings.TrimSpace(b.String())
}

// mostCells returns an upper bound of the cells in the tables of s.
func mostCells(s string) (cells int) {
	columns := 0
	for line := range strings.Lines(s) {
		if strings.TrimSpace(line) == "" { // it ends a table
			columns = 0
		}
		columns = max(columns, strings.Count(line, "|"))
		cells += columns
	}
	return cells
}

// outline renumbers the headings so that they begin below the level under and skip none. It drops
// empty ones.
func outline(doc ast.Node, source []byte, under int) {
	const deepest = 6
	var open []int // the levels, as written, of the headings that the next one may be below
	var empty []ast.Node
	_ = ast.Walk(doc, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // it returns only this function's errors
		h, ok := n.(*ast.Heading)
		switch {
		case !ok || !entering:
		case plain(h, source) == "":
			empty = append(empty, h)
		default:
			for len(open) > 0 && open[len(open)-1] >= h.Level {
				open = open[:len(open)-1]
			}
			open = append(open, h.Level)
			h.Level = min(under+len(open), deepest)
		}
		return ast.WalkContinue, nil
	})
	for _, h := range empty {
		h.Parent().RemoveChild(h)
	}
}

// target returns the address of a link or an image, or "" if it may not be followed.
func target(node ast.Node, source []byte) string {
	var raw string
	switch n := node.(type) {
	case *ast.Link:
		raw = n.Destination.Value(source)
	case *ast.AutoLink:
		raw = n.Destination.Value(source)
	case *ast.Image:
		raw = n.Destination.Value(source)
	}
	u, err := url.Parse(raw)
	if err != nil || u.Scheme != "mailto" && (u.Scheme != "http" && u.Scheme != "https" || u.Host == "") {
		return ""
	}
	return u.String()
}

// writeLink writes a link that opens a new tab, because most sites refuse to be shown in the portal's
// frame. An image becomes a link too. Of one that may not be followed, only the text is written.
func writeLink(w io.Writer, source []byte, n ast.Node, entering bool, _ renderer.Context) (ast.WalkStatus, error) {
	to := target(n, source)
	for p := n.Parent(); p != nil && to != ""; p = p.Parent() {
		if target(p, source) != "" { // links do not nest
			to = ""
		}
	}
	var out string
	switch {
	case to == "":
	case !entering:
		out = "</a>"
	default:
		out = `<a href="` + html.EscapeString(to) + `" target="_blank" rel="noopener noreferrer nofollow">`
	}
	if label := plain(n, source); entering && label == "" {
		out += html.EscapeString(to)
	} else if entering && n.Kind() == ast.KindAutoLink {
		out += html.EscapeString(label)
	}
	_, err := io.WriteString(w, out)
	return ast.WalkContinue, err
}

// writeCode writes a code block without the class that its author could choose.
func writeCode(w io.Writer, source []byte, n ast.Node, entering bool, _ renderer.Context) (_ ast.WalkStatus, err error) {
	if code, ok := n.(*ast.CodeBlock); ok && entering {
		_, err = io.WriteString(w, "<pre><code>"+html.EscapeString(code.Value.Str(source))+"</code></pre>\n")
	}
	return ast.WalkContinue, err
}

// boundedText collects up to maxMarkup bytes.
type boundedText struct{ text strings.Builder }

func (b *boundedText) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxMarkup {
		return 0, errors.New("the description is too large as HTML")
	}
	return b.text.Write(p)
}
