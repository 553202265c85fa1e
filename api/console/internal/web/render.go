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

// render renders a page into memory, so that an error does not leave half a page in the response.
func (p *Pages) render(file string, page *Page) ([]byte, error) {
	return p.part(file, "layout", page)
}

// part renders one named template, defined in file or in the shared parts.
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

// funcs returns the functions that the templates of every area can call.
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
		"markdown":    format.Markdown,
		"summary":     format.Summary,
		"fieldID":     fieldID,
	}
}

// audienceFuncs returns the functions whose results differ between the console and the portal.
func audienceFuncs(portal bool) template.FuncMap {
	return template.FuncMap{
		"inPortal":    func() bool { return portal },
		"profileWord": func() string { return profileWord(portal) },
		"profileHref": func(id string) string { return profileHref(portal, id) },
	}
}

// icon returns a symbol of the sprite. It is hidden from screen readers, so the text beside it must
// carry the meaning.
func (a *assets) icon(name string) (template.HTML, error) {
	url, err := a.url("img/icons.svg")
	if err != nil {
		return "", err
	}
	return template.HTML(`<svg class="icon" aria-hidden="true" focusable="false"><use href="` + url + `#` + template.HTMLEscapeString(name) + `"/></svg>`), nil //nolint:gosec // the address is our own, the name is escaped
}

const shownTime = "2006-01-02 15:04:05"

// when renders a time in UTC, which a script converts to the format chosen in the browser. It takes a
// time.Time, a pointer to one, or milliseconds since the Unix epoch. A zero or nil time is shown as a
// dash.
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

// copyButton returns a button that copies value. It does not appear without scripts.
func copyButton(value any, label string) template.HTML {
	return template.HTML(`<blf-copy value="` + template.HTMLEscapeString(format.Text(value)) + `" label="` + template.HTMLEscapeString(label) + `"></blf-copy>`) //nolint:gosec // both are escaped
}

// PrettyJSON returns v as indented JSON. A string or byte slice is taken as JSON text, and returned
// unchanged if it is not valid.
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
