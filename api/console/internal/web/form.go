package web

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/fsm/model"
)

// Form holds a form's input and its errors. Fields are named like the API's members
// (webhook.notifyUrl), so that each error of the API can be shown at its field.
type Form struct {
	Fields url.Values
	errors map[string][]string
	// Problem is an error of the form as a whole.
	Problem string
	// Others are errors about members that have no field in the form.
	Others []model.FieldError
	// Stored has the stored values that differ from the input, after someone else changed the object.
	Stored []StoredValue
	// order lists the fields with errors, for the summary.
	order []string
	// shown are the names and labels of the fields that the page has rendered.
	shown []Option
	// proposed are the fields that were left empty and got a value from the console.
	proposed []string
	// Opened is the form as filled from the stored object that is being edited. It is nil if the form
	// creates an object.
	Opened *Form
	// stored has the entries behind the lines of each multi-line field.
	stored map[string][]Entry
	// Unchanged reports whether saving the form would change nothing. [Edited] sets it.
	Unchanged bool
}

// Option is a choice of a select or of a group of checkboxes.
type Option struct{ Value, Label string }

// HasOption reports whether one of the options has the given value.
func HasOption(os []Option, value string) bool {
	return slices.ContainsFunc(os, func(o Option) bool { return o.Value == value })
}

// OptionsOf returns options that are labelled with their values.
func OptionsOf(values ...string) []Option {
	out := make([]Option, len(values))
	for i, s := range values {
		out[i] = Option{s, s}
	}
	return out
}

// Form returns the posted form, without its token.
func (v *Visit) Form() *Form {
	f := NewForm()
	for name, values := range v.Request.PostForm { //nolint:forbidigo // the submitted values
		if name != csrfField {
			f.Fields[name] = slices.Clone(values)
		}
	}
	return f
}

// Set replaces the values of a field.
func (f *Form) Set(name string, values ...string) { f.Fields[name] = values }

// Forget removes the named fields. Use it for secrets, which are never sent back to a browser.
func (f *Form) Forget(names ...string) {
	for _, n := range names {
		delete(f.Fields, n)
	}
}

// Value returns the first value of a field, or "" if it has none.
func (f *Form) Value(name string) string { return f.Fields.Get(name) }

// Text returns a field's value without surrounding white space. For an untouched field it returns the
// stored value exactly.
func (f *Form) Text(name string) string {
	if f.Untouched(name) {
		return f.Opened.Value(name)
	}
	return strings.TrimSpace(f.Value(name))
}

// Values returns the non-empty values of a multi-valued field. Those that the form was opened with
// come first, in their stored order, which a browser does not preserve.
func (f *Form) Values(name string) (out []string) {
	var opened []string
	if f.Opened != nil {
		opened = f.Opened.Fields[name]
	}
	had, has := SetOf(opened), SetOf(f.Fields[name])
	for i, s := range slices.Concat(opened, f.Fields[name]) {
		if s != "" && has[s] && (i < len(opened) || !had[s]) {
			out = append(out, s)
		}
	}
	return out
}

// SetOf returns values as a set.
func SetOf(values []string) map[string]bool {
	set := make(map[string]bool, len(values))
	for _, s := range values {
		set[s] = true
	}
	return set
}

// Has reports whether a field has the given value, for example whether a checkbox is checked.
func (f *Form) Has(name, value string) bool { return slices.Contains(f.Fields[name], value) }

// Errors returns the error messages of a field.
func (f *Form) Errors(name string) []string { return f.errors[name] }

// Failed reports whether the form has any error.
func (f *Form) Failed() bool { return f.Problem != "" || len(f.order) > 0 || len(f.Others) > 0 }

// FieldsInError returns the names of the fields with errors, in the order of the page.
func (f *Form) FieldsInError() []string {
	return slices.SortedStableFunc(slices.Values(f.order), func(a, b string) int { return f.place(a) - f.place(b) })
}

// Label returns a field's label, or its capitalised name if the page has not rendered it.
func (f *Form) Label(name string) string {
	if i := f.place(name); i >= 0 {
		return f.shown[i].Label
	}
	return format.Sentence(name)
}

func (f *Form) place(name string) int {
	return slices.IndexFunc(f.shown, func(o Option) bool { return o.Value == name })
}

// AddError records an error for a field, or for the whole form if name is "".
func (f *Form) AddError(name, message string) {
	if name == "" {
		f.Problem = message
		return
	}
	if len(f.errors[name]) == 0 {
		f.order = append(f.order, name)
	}
	f.errors[name] = append(f.errors[name], message)
}

// ClearErrors removes the errors of all fields.
func (f *Form) ClearErrors() { f.errors, f.order = map[string][]string{}, nil }

// Invalid shows the screen's page again after the API has rejected a form, with the input kept and
// each error at its field. fields are the names of the form's fields. An error that a form cannot
// show, such as an internal one, is returned unchanged. The page is never nil, so that callers can add
// its title and breadcrumbs without looking at the error.
func (v *Visit) Invalid(view any, f *Form, err error, fields ...string) (*Answer, error) {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return v.Show(view), err
	}
	switch e.Code { //nolint:exhaustive // the others are not about the form
	case model.CodeInvalid, model.CodeExists, model.CodeInUse, model.CodeQuota, model.CodeConflict, model.CodeTooLarge, model.CodeLimit, model.CodeNotFound, model.CodeForbidden:
	case model.CodeChanged:
		f.Problem = e.Message
	case model.CodeUnavailable:
		f.Problem = "Nothing was changed: " + e.Message
	case model.CodeUnknownOutcome:
		f.proposed = nil // with the same ids a second try cannot create a second object
		f.Problem = "The change may or may not have been saved: " + e.Message + ". Check before you submit it again."
	default:
		return v.Show(view), err
	}
	vs := e.Violations()
	for _, x := range vs {
		path := MemberPath(x.Field)
		if name := fieldOf(path, fields); name != "" {
			if header, ok := strings.CutPrefix(path, name+"."); ok && strings.HasSuffix(name, FieldComputed) {
				x.Message = "header " + header + ": " + x.Message
			}
			f.AddError(name, format.Sentence(x.Message))
		} else {
			f.Others = append(f.Others, model.FieldError{Field: path, Message: format.Sentence(x.Message)})
		}
	}
	if len(vs) == 0 && f.Problem == "" {
		f.Problem = format.Sentence(e.Message)
	}
	status := http.StatusUnprocessableEntity
	if p := problems[e.Code]; p.status != 0 {
		status = p.status
	}
	return v.Show(view).With(status), nil
}

var pointerIndex = regexp.MustCompile(`\.(\d+)(\.|$)`)

// MemberPath converts a JSON pointer (/scopes/0) to the config API's notation (scopes[0]). Any other
// path is returned unchanged.
func MemberPath(field string) string {
	rest, ok := strings.CutPrefix(field, "/")
	if !ok {
		return field
	}
	s := strings.NewReplacer("/", ".", "~1", "/", "~0", "~").Replace(rest)
	for pointerIndex.MatchString(s) {
		s = pointerIndex.ReplaceAllString(s, "[$1]$2")
	}
	return s
}

// fieldOf returns the field for a member's path: the field of the same name, or else that of the
// nearest enclosing member. It returns "" if there is none.
func fieldOf(path string, fields []string) string {
	for {
		if slices.Contains(fields, path) {
			return path
		}
		i := strings.LastIndexAny(path, ".[")
		if i < 0 {
			return ""
		}
		path = path[:i]
	}
}

// field is the data of the templates that render form fields.
type field struct {
	Form                     *Form
	Name, Label, Hint, Type  string
	Placeholder, ID          string
	Required, Mono, Disabled bool
	AutoComplete             string
	List                     string // id of a datalist
	Pick                     string // address of the picker that suggests values
	Rows                     string
	Options                  []Option
}

// newField returns a field. Each attribute is a flag (required, mono, disabled), a name=value pair
// (hint, type, placeholder, autocomplete, list, pick, rows) or a []Option.
func newField(f *Form, name, label string, attrs ...any) field {
	x := field{Form: f, Name: name, Label: label, Type: "text", ID: fieldID(name), AutoComplete: "off", Rows: "3"}
	f.shown = append(f.shown, Option{name, label})
	for _, a := range attrs {
		if os, ok := a.([]Option); ok {
			x.Options = os
			continue
		}
		key, value, _ := strings.Cut(format.Text(a), "=")
		switch key {
		case "required":
			x.Required = true
		case "mono":
			x.Mono = true
		case "disabled":
			x.Disabled = true
		case "hint":
			x.Hint = value
		case "type":
			x.Type = value
		case "placeholder":
			x.Placeholder = value
		case "autocomplete":
			x.AutoComplete = value
		case "list":
			x.List = value
		case "pick":
			x.Pick = At("/pick/{}", value)
		case "rows":
			x.Rows = value
		}
	}
	return x
}

var notID = regexp.MustCompile(`[^A-Za-z0-9]+`)

// fieldID returns the ID of a field's HTML element.
func fieldID(name string) string { return "f-" + notID.ReplaceAllString(name, "-") }

// Value returns the value to show. A proposed ID is left out, so that the next proposal follows the
// corrected input.
func (x field) Value() string {
	if slices.Contains(x.Form.proposed, x.Name) {
		return ""
	}
	return x.Form.Value(x.Name)
}

// HasLines reports whether the value has line ends, which an input would drop.
func (x field) HasLines() bool { return strings.ContainsAny(x.Value(), "\r\n") }

// Choices returns the options of a select. It adds the current value if that is not among them,
// because a browser would otherwise send the first option in its place.
func (x field) Choices() []Option {
	if value := x.Value(); value != "" && !HasOption(x.Options, value) {
		return append(slices.Clip(x.Options), Option{value, value})
	}
	return x.Options
}

// Errors returns the field's error messages.
func (x field) Errors() []string { return x.Form.Errors(x.Name) }

// DescribedBy returns the element IDs of the hint and the errors, for aria-describedby.
func (x field) DescribedBy() string {
	var ids []string
	if x.Hint != "" {
		ids = append(ids, x.ID+"-hint")
	}
	if len(x.Errors()) > 0 {
		ids = append(ids, x.ID+"-error")
	}
	return strings.Join(ids, " ")
}

// FieldComputed is the name of the field for headers that are computed from the event.
const FieldComputed = "computedHeaders"

// MoveErrors returns err with its violations moved to other fields. pairs alternates between a
// member's path and the field to move it to. Violations match in either notation (see [MemberPath]).
func MoveErrors(err error, pairs ...string) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	moved := *e
	moved.Fields = slices.Clone(e.Fields)
	for i := 0; i+1 < len(pairs); i += 2 {
		if MemberPath(moved.Field) == pairs[i] {
			moved.Field = pairs[i+1]
		}
		for k := range moved.Fields {
			if MemberPath(moved.Fields[k].Field) == pairs[i] {
				moved.Fields[k].Field = pairs[i+1]
			}
		}
	}
	return &moved
}

// Upload returns the content of a file that was sent with the form, or nil if there is none.
func (v *Visit) Upload(name string) ([]byte, error) {
	file, _, err := v.Request.FormFile(name)
	if errors.Is(err, http.ErrMissingFile) || errors.Is(err, http.ErrNotMultipart) {
		return nil, nil
	}
	if err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the file could not be read")
	}
	defer func() { _ = file.Close() }()
	b, err := io.ReadAll(file)
	if err != nil {
		return nil, fmt.Errorf("read the uploaded file: %w", err)
	}
	return b, nil
}
