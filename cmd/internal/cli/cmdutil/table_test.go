package cmdutil

import (
	"bytes"
	"strings"
	"testing"
)

// A table fits the terminal, keeps ids whole and aligns wide characters.
func TestTable(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		fit  int
		want string
	}{
		{0, "ID      NAME                 WHY\nlong-1  中文                 a very long reason\n2       \\u001b[31m\\u202ered  b\n"},
		{30, "ID      NAME        WHY\nlong-1  中文        a very lo…\n2       \\u001b[31…  b\n"},
		{10, "ID      NAME      WHY\nlong-1  中文      a very …\n2       \\u001b[…  b\n"},
	} {
		var out bytes.Buffer
		tab := NewTable(&out, c.fit, "ID", "NAME", "WHY")
		for _, row := range [][]string{{"long-1", "中文", "a very long reason"}, {"2", "\x1b[31m\u202ered", "b"}} {
			if err := tab.Row(row...); err != nil {
				t.Fatal(err)
			}
		}
		if err := tab.Flush(); err != nil {
			t.Fatal(err)
		}
		if out.String() != c.want {
			t.Errorf("%d columns:\n%s\nwant\n%s", c.fit, out.String(), c.want)
		}
	}
}

// A long table is printed while it comes.
func TestTable_long(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	tab := NewTable(&out, 0, "N")
	for range tableLook - 1 {
		if err := tab.Row("x"); err != nil {
			t.Fatal(err)
		}
	}
	if out.Len() > 0 {
		t.Error("printed before the columns were known")
	}
	if err := tab.Row("x"); err != nil {
		t.Fatal(err)
	}
	if err := tab.Row("much wider"); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(out.String(), "\n"); n != tableLook+2 {
		t.Errorf("%d lines were printed, want %d", n, tableLook+2)
	}
}

func TestHarmless(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"Grüße 👩‍🚀": "Grüße 👩‍🚀", "a\nb": `a\u000ab`, "\u009b31m": `\u009b31m`, "a\u2028b": `a\u2028b`, "\U000e0041x": `\udb40\udc41x`,
	} {
		if got := Escape(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestCut_middle(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"customer-orders-europe-0001": "custo…-0001", "urn:shop:europe order-0002": "urn:s…-0002", "订单订单订单订单订单一": "订单订…单一", "the receiver answered 503": "the receiv…",
	} {
		if got := cut(text, 11); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
