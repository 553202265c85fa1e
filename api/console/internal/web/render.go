package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html/template"
	"strings"
	"time"

	"example.com/belfry/api/console/internal/format"
)

// render makes a page in memory, so that an error does not leave half of one.
func (p *Pages) render(file string, page *Page) ([]byte, error) {
	return p.part(file, "layout", page)
}

// part is render for one of the templates that a file and the shared ones
// define.
func (p *Pages) part(file, name string, page *Page) ([]byte, error) {
	load := p.byFile[file]
	if page.Portal != nil {
		load = p.ofPortal[file]
	}
	if load == nil {
		return nil, fmt.Errorf("there is no template %q", file)
	}
	set, err := load()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := set.ExecuteTemplate(&b, name, page); err != nil {
		return nil, err
	}
	return page.v.stayAll(b.Bytes()), nil
}

// funcs are what templates may call.
func funcs(a *assets) template.FuncMap {
	return template.FuncMap{
		"asset":   a.url,
		"styles":  a.styles,
		"at":      func(pattern string, values ...any) string { return At(pattern, format.Texts(values)...) },
		"in":      InAccount,
		"field":   newField,
		"icon":    a.icon,
		"when":    when,
		"iso":     func(t time.Time) string { return t.UTC().Format(time.RFC3339) },
		"num":     format.Number,
		"pct":     format.Percent,
		"ms":      format.Milliseconds,
		"dur":     format.Duration,
		"plural":  format.Plural,
		"copy":    copyButton,
		"middle":  middle,
		"json":    PrettyJSON,
		"args":    func(values ...any) []any { return values },
		"join":    strings.Join,
		"lower":   strings.ToLower,
		"human":   format.Human,
		"channel": ChannelTitle,

		"sentence":    format.Sentence,
		"channelName": ChannelName,
		"event":       EventTitle,

		"fieldID": func(name string) string {
			return fieldID(name)
		},
		"inPortal": func() bool { return false },
	}
}

// icon shows a symbol of the sprite; it says nothing to a screen reader, so
// that the text beside it must.
func (a *assets) icon(name string) (template.HTML, error) {
	url, err := a.url("img/icons.svg")
	if err != nil {
		return "", err
	}
	return template.HTML(`<svg class="icon" aria-hidden="true" focusable="false"><use href="` + url + `#` + template.HTMLEscapeString(name) + `"/></svg>`), nil //nolint:gosec // the address is our own, the name is escaped
}

const shownTime = "2006-01-02 15:04:05"

// when shows an instant in UTC; a script shows it as the browser chose. It
// takes a time.Time, a pointer to one, or milliseconds since the Unix epoch.
// Nothing is shown as a dash.
func when(v any) (template.HTML, error) {
	var t time.Time
	switch x := v.(type) {
	case time.Time:
		t = x
	case *time.Time:
		if x != nil {
			t = *x
		}
	case int64:
		if x != 0 {
			t = time.UnixMilli(x)
		}
	default:
		return "", fmt.Errorf("when: %T is no time", v)
	}
	if t.IsZero() {
		return `<span class="none">–</span>`, nil
	}
	t = t.UTC()
	return template.HTML(`<blf-time><time datetime="` + t.Format("2006-01-02T15:04:05.000Z") + `">` + t.Format(shownTime) + ` UTC</time></blf-time>`), nil //nolint:gosec // digits and punctuation of ours
}

// copyButton copies a text; without scripts it is not there.
func copyButton(value any, label string) template.HTML {
	return template.HTML(`<blf-copy value="` + template.HTMLEscapeString(format.Text(value)) + `" label="` + template.HTMLEscapeString(label) + `"></blf-copy>`) //nolint:gosec // both are escaped
}

// PrettyJSON indents JSON, and gives anything else back as it is.
func PrettyJSON(v any) string {
	var b []byte
	switch x := v.(type) {
	case json.RawMessage:
		b = x
	case []byte:
		b = x
	case string:
		b = []byte(x)
	default:
		var err error
		if b, err = json.Marshal(v); err != nil {
			return err.Error()
		}
	}
	var out bytes.Buffer
	if json.Indent(&out, b, "", "  ") != nil {
		return string(b)
	}
	return out.String()
}
