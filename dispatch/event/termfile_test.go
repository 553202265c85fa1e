package event_test

import (
	"slices"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestReadErasureLines(t *testing.T) {
	t.Parallel()
	const two = "cus_Q81xT1|0911234567"
	wide := ""
	for _, c := range []byte("cus_Q81xT1\r\n0911234567\r\n") {
		wide += string([]byte{c, 0})
	}
	for file, want := range map[string]string{
		"cus_Q81xT1\n0911234567":                          two,
		"\ufeffcus_Q81xT1\r\n\r\n 0911234567\u00a0\r\n":   two,
		"cus_Q81xT1\r0911234567\r":                        two,
		"\xff\xfe" + wide:                                 two,
		";\"cus_Q81xT1\";;\n;;;\n\"\"\n'0911234567\t\n":   two,
		"'cus_Q81xT1'\n\"0911234567\"":                    two,
		`"a,b;""c"""`:                                     `a,b;"c"`,
		"order 4711\ncus_Q81xT1":                          "order 4711|cus_Q81xT1",
		"customer":                                        "customer",
		strings.Repeat("abcdef\n", model.MaxErasureTerms): strings.Repeat("|abcdef", model.MaxErasureTerms)[1:],
	} {
		if got, _, err := event.ReadErasureLines([]byte(file), event.CheckErasureValue); err != nil || strings.Join(got, "|") != want {
			t.Errorf("%.60q: %.60q, %v", file, got, err)
		}
	}
	for file, want := range map[string]string{
		" \n\n":                     "has no terms",
		wide:                        "is not a text file",
		"cus_Q81xT1\n\ncus_Q":       "line 3 must be between 6 and 255",
		"cus_Q81xT1\nj\xfcrgen":     "line 2 must be valid UTF-8",
		"cus_Q81xT1,Ann":            "line 1 has several columns",
		`"cus_Q81xT1";"Ann"`:        "line 1 has several columns",
		`"cus_Q81xT1`:               "open quote",
		"\nCustomer ID\ncus_Q81xT1": "line 2 looks like a heading",

		"# Exported 2026-01-02\nRows: 1\n\nsubscription\ncus_Q81xT1": "line 4 looks like a heading",

		"sep=;\ncus_Q81xT1":  "line 1 looks like a heading",
		"sep=,\njohnsmith":   "line 1 must be between 6 and 255",
		"cus_Q81xT1\r\n\x1a": "line 2 must be between 6 and 255",
		"cus_Q81xT1\x1a":     "line 1 must not contain control characters",
		`="0911234567"`:      "line 1 has a spreadsheet formula",
		`"=""0911234567"""`:  "line 1 has a spreadsheet formula",

		"3,85911E+11":    "reformatted",
		"385911234567.0": "reformatted",
		strings.Repeat("cus_Q81xT1\n", model.MaxErasureTerms+1): "more than 1000 terms",
	} {
		if _, _, err := event.ReadErasureLines([]byte(file), event.CheckErasureValue); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "cus_") {
			t.Errorf("%.60q: %v, want %q", file, err, want)
		}
	}
}

func TestReadErasureLines_headings(t *testing.T) {
	t.Parallel()
	for _, word := range []string{
		"subscription", "ACTIVE", "Phone number", "E-mail", "customer_id", "order_ref", "stripeAccount", "Kunden-Nr.", "N° client", "Tel. (mobile):",
		"Подписка", "電話番号", "ग्राहक", "nume\u0301ro", `"Invoice, paid"`, "'invoice';;", "to",
	} {
		for _, below := range []string{"sub_000000", "\n+385911234567", "ann@example.com", "sub_000000\njohnsmith\n48151623"} {
			for _, check := range []func(string) string{event.CheckErasureSearch, event.CheckErasureValue} {
				_, _, err := event.ReadErasureLines([]byte("\ufeff\r\n"+word+"\r\n"+below), check)
				if err == nil || !strings.Contains(err.Error(), "line 2 looks like a heading: remove it") {
					t.Errorf("%s above %q: %v", word, below, err)
				}
			}
		}
	}
	for list, refused := range map[string]bool{
		"subscription sub_abcdef":                    true,
		"sub_000000 subscription":                    false,
		"order_item order_123456":                    true,
		"johnsmith annjones":                         false,
		"john_smith ann_jones":                       false,
		"johnsmith bob1984 ann.jones":                false,
		"cus_Qabcde cus_Q81xT1":                      false,
		"xKqPzLmWvB 48151623":                        false,
		"ann@example.com 48151623 cus_Q81xT1 annie_": false,
	} {
		if _, _, err := event.ReadErasureLines([]byte(strings.ReplaceAll(list, " ", "\n")), event.CheckErasureValue); (err != nil) != refused {
			t.Errorf("%s: %v", list, err)
		}
	}
}

func TestReadErasureLines_numbers(t *testing.T) {
	t.Parallel()
	_, lines, err := event.ReadErasureLines([]byte("\r\ncus_Q81xT1\r\n;\r\n\r\ncus_Q81xT1"), event.CheckErasureValue)
	if err != nil || !slices.Equal(lines, []int{2, 5}) {
		t.Errorf("lines %v, %v", lines, err)
	}
}

// What is read from a file is a list that an erasure takes.
func FuzzReadErasureLines(f *testing.F) {
	f.Add([]byte("\"a,b\"\"c d\";\r\n'=\"1234567\"'"))
	f.Fuzz(func(t *testing.T, file []byte) {
		if values, _, err := event.ReadErasureLines(file, event.CheckErasureValue); err == nil {
			erasureOf(t, event.ErasureTerms{Values: values}.Search())
		}
	})
}
