package format

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// rendered returns the HTML of a description without what all have in common.
func rendered(under int, description string) string {
	return strings.NewReplacer(`<div class="markdown" dir="auto">`, "", "</div>", "", ` target="_blank" rel="noopener noreferrer nofollow"`, "", "\n", "").Replace(string(Markdown(under, description)))
}

var markdownCases = map[string]string{
	" \n":                                   "",
	"**Paid** in `cents`,\r\n~~not~~ *due*": "<p><strong>Paid</strong> in <code>cents</code>,<br><del>not</del> <em>due</em></p>",
	"invoice_id and line_item_id":           "<p>invoice_id and line_item_id</p>",
	"- a\n- b":                              "<ul><li>a</li><li>b</li></ul>",
	"```x&#32;banner\n<b>\n```":             "<pre><code>&lt;b&gt;</code></pre>",
	"a|b\n-:|-\n1|2":                        "<table><thead><tr><th>a</th><th>b</th></tr></thead><tbody><tr><td>1</td><td>2</td></tr></tbody></table>",

	"Of <customer id>":             "<p>Of &lt;customer id&gt;</p>",
	"<script>alert(1)</script>":    "<p>&lt;script&gt;alert(1)&lt;/script&gt;</p>",
	"<!-- a -->\n\n<div>**b**":     "<p>&lt;!-- a --&gt;</p><p>&lt;div&gt;<strong>b</strong></p>",
	`a href="/console/x"`:          "<p>a href=&quot;/console/x&quot;</p>",
	"### a\n##### b\n# c\n#\nd\n-": "<h2>a</h2><h3>b</h3><h2>c</h2><h3>d</h3>",

	"[a](HTTPS://x.example/?b=1&c=\"2)":                 `<p><a href="https://x.example/?b=1&amp;c=&#34;2">a</a></p>`,
	"See http://x.example/a.":                           `<p>See <a href="http://x.example/a">http://x.example/a</a>.</p>`,
	"<ops@x.example>":                                   `<p><a href="mailto:ops@x.example">ops@x.example</a></p>`,
	"[](https://x.example)":                             `<p><a href="https://x.example">https://x.example</a></p>`,
	"![chart](https://x.example/c.png)":                 `<p><a href="https://x.example/c.png">chart</a></p>`,
	"[![b](https://x.example/b.png)](http://y.example)": `<p><a href="http://y.example">b</a></p>`,

	"[a](javascript:alert(1))":                      "<p>a</p>",
	"[a](JaVaScRiPt:alert(1))":                      "<p>a</p>",
	"[a](&#106;avascript&colon;alert(1))":           "<p>a</p>",
	"[a](java&Tab;script:alert(1))":                 "<p>a</p>",
	"[a](< javascript:alert(1)>)":                   "<p>a</p>",
	"[a](javascript://x.example/%0Aalert(1))":       "<p>a</p>",
	"[a][r]\n\n[r]: vbscript:x":                     "<p>a</p>",
	"<javascript:alert(1)>":                         "<p>javascript:alert(1)</p>",
	"![a](data:image/png;base64,AAAA)":              "<p>a</p>",
	"ftp://x.example/a":                             "<p>ftp://x.example/a</p>",
	"[a](/console/keys) [b](//x.example) [c](#top)": "<p>a b c</p>",
	"[a](https:keys)":                               "<p>a</p>",
}

func TestMarkdown(t *testing.T) {
	t.Parallel()
	for in, want := range markdownCases {
		if got := rendered(1, in); got != want {
			t.Errorf("%q:\n got %s\nwant %s", in, got, want)
		}
	}
	if got, want := rendered(4, "# a\n## b\n### c"), "<h5>a</h5><h6>b</h6><h6>c</h6>"; got != want {
		t.Errorf("under an h4: %s, want %s", got, want)
	}
}

func TestMarkdown_limits(t *testing.T) {
	t.Parallel()
	const columns = 100
	table := strings.Repeat("a|", columns) + "\n" + strings.Repeat("-|", columns) + "\n" + strings.Repeat("b\n", maxCells/columns-2)
	if !strings.Contains(rendered(1, table), "<table>") || strings.Contains(rendered(1, table+"b\n"), "<table>") {
		t.Errorf("tables do not end at %d cells", maxCells)
	}
	longest := strings.Repeat("a", maxMarkup-len("<p><em></em></p>\n"))
	if !strings.Contains(rendered(1, "*"+longest+"*"), "<em>") || !strings.Contains(rendered(1, "*<"+longest+"*"), `<p class="source">*&lt;a`) {
		t.Errorf("markup does not end at %d bytes", maxMarkup)
	}
}

// INV console-markdown-inert: whatever the text, only plain elements and checked links come out.
func FuzzMarkdown(f *testing.F) {
	for in := range markdownCases {
		f.Add(in)
	}
	elements := strings.Fields("div p br hr em strong del code pre a ul ol li blockquote h2 h3 h4 h5 h6 table thead tbody tr th td")
	attribute := regexp.MustCompile(`^(href=(https?://|mailto:)|(class=(markdown|source)|dir=auto|target=_blank|start=\d+|rel=[a-z ]+)$)`)
	f.Fuzz(func(t *testing.T, in string) {
		for z := html.NewTokenizer(strings.NewReader(string(Markdown(1, in)))); z.Next() != html.ErrorToken; {
			token := z.Token()
			if token.Type != html.TextToken && !slices.Contains(elements, token.Data) ||
				slices.ContainsFunc(token.Attr, func(a html.Attribute) bool { return !attribute.MatchString(a.Key + "=" + a.Val) }) {
				t.Errorf("%q becomes %s", in, token)
			}
		}
	})
}

func TestSummary(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"":                                   "",
		"\n An invoice.\r\nMore.":            "An invoice.",
		"## Paid\nMore.":                     "Paid",
		"- a\n- b":                           "a",
		"**An\ninvoice**":                    "An",
		"[A](https://x.example) `b_c` &amp;": "A b_c &",
		"Of <customer id>":                   "Of <customer id>",
		"```\na\n```":                        "a",
		"*" + strings.Repeat("é", 20) + "*":  strings.Repeat("é", 20),
		"*" + strings.Repeat("é", 21) + "*":  strings.Repeat("é", 19) + "…",
	} {
		if got := Summary(in, 20); got != want {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
}
