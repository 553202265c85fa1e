package catalogue

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/fsm/model"
)

const (
	// maxDocument bounds an uploaded OpenAPI document, and the packed event types of its preview. GitHub's has 13 MB.
	maxDocument   = 32 << 20
	maxImportForm = maxDocument + web.MaxForm
	// warningsMost is how many of a document's warnings or errors a preview lists.
	warningsMost = 20
	// fieldPacked carries the event types from the preview to the import, as the console keeps no state.
	fieldPacked = "types"
)

// importView is the form for an OpenAPI document, or the preview of what it changes.
type importView struct {
	Form *web.Form
	Plan *importPlan
}

// importPlan is what an import changes in a channel.
type importPlan struct {
	Channel string
	Creates bool
	Added   []string
	// Changed lists the types that change. Each label names the parts that differ.
	Changed []web.Option
	// Same counts the unchanged types, and Kept the stored types that the document lacks.
	Same, Kept int
	Warnings   []string
	Packed     string
}

// Namings returns the choices for where the names of event types come from.
func (importView) Namings() []web.Option {
	labels := map[string]string{"key": "Webhook key", "operationId": "operationId", "github": "GitHub's event and action, such as issues.opened"}
	var out []web.Option
	for _, name := range configfile.OpenAPINames() {
		out = append(out, web.Option{Value: name, Label: labels[name]})
	}
	return append(out, web.Option{Value: "field", Label: "A field of the payload"})
}

func (i importView) answer(v *web.Visit, err error) (*web.Answer, error) {
	a := v.Show(i)
	if err != nil {
		a, err = v.Invalid(i, i.Form, err, "channel", "file", "names", "field")
	}
	return a.Under("Channels", web.At("/channels")), err
}

func askImport(v *web.Visit) (*web.Answer, error) {
	return importView{Form: v.Filters("channel")}.answer(v, nil)
}

func importTypes(v *web.Visit) (*web.Answer, error) {
	view := importView{Form: v.Form()}
	channel, packed := view.Form.Text("channel"), view.Form.Value(fieldPacked)
	if problem := model.CheckChannelName(channel); problem != "" {
		return view.answer(v, model.Invalid("channel", "%s", problem))
	}
	if packed == "" {
		var err error
		view.Plan, err = previewImport(v, view.Form, channel)
		return view.answer(v, err)
	}
	types, err := unpackTypes(packed)
	if err != nil {
		return view.answer(v, model.Invalid("file", "the preview could not be read: choose the file again"))
	}
	if err := v.API.Catalogue().ImportEvents(v.Ctx(), channel, types); err != nil {
		if errors.Unwrap(err) != nil {
			view.Form.Problem = "Some event types may have been saved. Import the file again to save the rest."
		}
		return view.answer(v, web.MoveErrors(err, "name", "channel", "events", "file"))
	}
	return v.Done(web.At("/channels/{}", channel), "%s imported.", format.Plural(len(types), "event type was", "event types were")), nil
}

// uploadedTypes reads the event types of the form's document.
func uploadedTypes(r *http.Request, f *web.Form) (types []client.EventType, warnings []string, err error) {
	names := f.Text("names")
	if names == "field" {
		names += ":" + f.Text("field")
		if f.Text("field") == "" {
			return nil, nil, model.Invalid("field", "enter the field that has the name, such as type")
		}
	}
	file, header, err := r.FormFile("file")
	if err != nil {
		return nil, nil, model.Invalid("file", "choose an OpenAPI document")
	}
	defer func() { _ = file.Close() }() // it was only read
	if header.Size > maxDocument {
		return nil, nil, model.Invalid("file", "must be at most %d MiB: import larger documents with the command line", maxDocument>>20)
	}
	b, err := io.ReadAll(file)
	if err != nil {
		return nil, nil, fmt.Errorf("read an uploaded document: %w", err)
	}
	if types, warnings, err = configfile.OpenAPIEvents(header.Filename, b, names); err != nil {
		return nil, nil, model.Invalid("file", "cannot import %s", err)
	}
	return types, warnings, nil
}

func previewImport(v *web.Visit, f *web.Form, channel string) (*importPlan, error) {
	types, warnings, err := uploadedTypes(v.Request, f)
	if err != nil {
		return nil, err
	}
	plan := &importPlan{Channel: channel, Warnings: firstOf(warnings)}
	stored, err := v.API.Catalogue().Channel(v.Ctx(), channel, client.Read{})
	if plan.Creates = model.CodeOf(err) == model.CodeNotFound; err != nil && !plan.Creates {
		return nil, err
	}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	if text := advice.Takeover(web.ChannelOf(cat, channel), client.Channel{Events: types}.Spec().Change()); text != "" {
		plan.Warnings = append(plan.Warnings, text)
	}
	types = plan.compare(stored.Spec().Events, types)
	checkImport(cat, f, plan, types)
	if f.Failed() {
		return nil, web.ErrNotSent
	}
	if plan.Packed, err = packTypes(types); err == nil && len(plan.Packed) > maxDocument {
		return nil, model.Invalid("file", "its event types are too large for the console: import them with the command line")
	}
	return plan, err
}

// firstOf returns the first warningsMost lines, plus a line that counts the rest.
func firstOf(lines []string) []string {
	if more := len(lines) - warningsMost; more > 0 {
		return append(lines[:warningsMost:warningsMost], "And "+format.Number(more)+" more.")
	}
	return lines
}

// compare records in p how the document's types differ from the stored ones, and returns the added
// and changed types.
func (p *importPlan) compare(stored []model.EventType, types []client.EventType) []client.EventType {
	byName := map[string]model.EventType{}
	for _, t := range stored {
		byName[t.Name] = t
	}
	types = slices.DeleteFunc(types, func(t client.EventType) bool {
		old, exists := byName[t.Name]
		parts := differingParts(old, t.EventType)
		switch {
		case !exists:
			p.Added = append(p.Added, t.Name)
		case parts != "":
			p.Changed = append(p.Changed, web.Option{Value: t.Name, Label: parts})
		default:
			p.Same++
		}
		return exists && parts == ""
	})
	slices.Sort(p.Added)
	p.Kept = len(stored) - p.Same - len(p.Changed)
	return types
}

// differingParts lists the parts of a type that an import changes, separated by commas.
func differingParts(old, t model.EventType) string {
	var parts []string
	if old.Description != t.Description {
		parts = append(parts, "description")
	}
	if !equalJSON(old.Example, t.Example) {
		parts = append(parts, "example")
	}
	if !equalJSON(old.Schema, t.Schema) {
		parts = append(parts, "schema")
	}
	if t.Archived && !old.Archived {
		parts = append(parts, "archived")
	}
	return strings.Join(parts, ", ")
}

func equalJSON(a, b json.RawMessage) bool {
	read := func(raw json.RawMessage) (value any) {
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		_ = d.Decode(&value) // an empty value leaves nil
		return value
	}
	return bytes.Equal(a, b) || reflect.DeepEqual(read(a), read(b))
}

// checkImport adds form errors for everything that the API would refuse. The API itself might
// refuse only after it has stored a part of the import.
func checkImport(cat *model.Catalogue, f *web.Form, plan *importPlan, types []client.EventType) {
	var found model.Violations
	cat.CheckChange(model.ChannelChange{Name: plan.Channel, Events: client.Channel{Events: types}.Spec().Events}, &found)
	var lines []string
	if e, ok := errors.AsType[*model.Error](found.Err()); ok {
		for _, x := range e.Violations() {
			var i int
			if _, err := fmt.Sscanf(x.Field, "events[%d]", &i); err != nil {
				f.AddError("channel", format.Sentence(x.Message))
				continue
			}
			_, member, _ := strings.Cut(x.Field, ".")
			lines = append(lines, "Event type "+model.Shorten(types[i].Name, format.MaxQuoted)+": "+strings.TrimSpace(member+" "+x.Message))
		}
	}
	if n := len(plan.Added) + len(plan.Changed) + plan.Same + plan.Kept; n > model.MaxChannelEvents {
		lines = append(lines, "The channel would have "+format.Number(n)+" event types. The limit is "+format.Number(model.MaxChannelEvents)+".")
	}
	for _, line := range firstOf(lines) {
		f.AddError("file", line)
	}
}

func packTypes(types []client.EventType) (string, error) {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if err := errors.Join(json.NewEncoder(z).Encode(types), z.Close()); err != nil {
		return "", fmt.Errorf("pack event types: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(b.Bytes()), nil
}

// unpackTypes reverses packTypes. It decompresses at most model.MaxCatalogueSize bytes.
func unpackTypes(packed string) (types []client.EventType, err error) {
	z, err := gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(packed)))
	if err != nil {
		return nil, err
	}
	err = json.NewDecoder(io.LimitReader(z, model.MaxCatalogueSize)).Decode(&types)
	return types, err
}
