package events

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// The parts of an export become one file, however they are cut into writes.
func TestExportAll(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		parts     []string
		want, err string
	}{
		"csv": {[]string{
			"\"id\",\"x\"\r\n\"1\",\r\n\"# incomplete: an export has up to 1 rows; the list goes on with cursor=c1\",\r\n",
			"\"id\",\"x\"\r\n\"2\",\"a\nb\"\r\n",
		}, "\"id\",\"x\"\r\n\"1\",\r\n\"2\",\"a\nb\"\r\n", ""},
		"ndjson": {[]string{
			"{\"id\":1}\n{\"incomplete\":{\"reason\":\"r\",\"nextCursor\":\"c1\"}}\n", "{\"id\":2}\n",
		}, "{\"id\":1}\n{\"id\":2}\n", ""},
		"nodes are missing": {[]string{"\"id\"\r\n\"1\"\r\n\"# incomplete: no response from n2\"\r\n"}, "\"id\"\r\n\"1\"\r\n", "the file is incomplete: no response from n2"},
		"the first part of a csv has a gap": {[]string{
			"\"id\"\r\n\"# incomplete: an export has up to 1 rows; the list goes on with cursor=c1; some were lost\"\r\n", "\"id\"\r\n\"2\"\r\n",
		}, "\"id\"\r\n\"2\"\r\n", "the file is incomplete: some were lost"},
		"the first part of an ndjson has a gap": {[]string{
			`{"incomplete":{"reason":"r","nextCursor":"c1","gaps":[{"reason":"EXPIRED","to":"2026-11-01T00:00:00Z"}]}}` + "\n", "{\"id\":2}\n",
		}, "{\"id\":2}\n", "the file is incomplete: history before 2026-11-01T00:00:00Z has expired"},
		"empty":         {[]string{""}, "", ""},
		"only headings": {[]string{"\"id\"\r\n"}, "\"id\"\r\n", ""},
	} {
		for _, size := range []int{1, 7, 1000} {
			var out strings.Builder
			o := cmdutil.Options{}
			o.SetDefaults()
			n := 0
			err := exportAll(&o, &out, func(cursor string, w io.Writer) error {
				if want := map[int]string{0: "", 1: "c1"}[n]; cursor != want {
					return fmt.Errorf("part %d was asked with cursor %q", n, cursor)
				}
				text := c.parts[n]
				n++
				for len(text) > 0 {
					k := min(size, len(text))
					if _, err := io.WriteString(w, text[:k]); err != nil {
						return err
					}
					text = text[k:]
				}
				return nil
			})
			if fmt.Sprint(err) != fmt.Sprint(map[bool]any{true: nil, false: c.err}[c.err == ""]) || out.String() != c.want {
				t.Errorf("%s by %d: %q, %v", name, size, out.String(), err)
			}
		}
	}
}
