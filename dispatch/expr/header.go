package expr

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/traits"

	"example.com/belfry/fsm/model"
)

// Header is the expression of a computed header. It is safe for concurrent use.
type Header struct{ program program }

// NewHeader returns the expression with this source. It compiles nothing.
func NewHeader(source string) *Header {
	return &Header{program{source: source, maxCost: MaxFilterCost}}
}

const mustBeText = "must return a string, a number or a boolean"

// Check reports why the expression cannot be stored.
func (h *Header) Check() error {
	checked, err := h.program.check()
	if err != nil {
		return err
	}
	t := checked.OutputType()
	for t.TypeName() == types.OptionalType.TypeName() {
		t = t.Parameters()[0]
	}
	if slices.Contains([]types.Kind{types.ListKind, types.MapKind, types.NullTypeKind, types.TypeKind}, t.Kind()) {
		return fmt.Errorf("%s, not a value of type %s", mustBeText, t)
	}
	return nil
}

// value is the text of the header for an event, as JSON would have it without quotes or an exponent.
func (h *Header) value(in *Input) (string, error) {
	const hint = "to omit the header for such events, write payload.?name"
	out, err := h.program.eval(in)
	switch {
	case missing(err):
		return "", fmt.Errorf("%w: %s", err, hint)
	case err != nil:
		return "", err
	}
	result, optional := out.(*types.Optional)
	if optional && !result.HasValue() {
		return "", nil
	} else if optional {
		out = result.GetValue()
	}
	switch out := out.(type) {
	case *number:
		return out.withoutExponent(), nil
	case traits.Lister, traits.Mapper:
		return "", fmt.Errorf("it %s, not a list or a map", mustBeText)
	}
	b, err := in.encode(out)
	switch {
	case err != nil:
		return "", err
	case string(b) == "null" && !optional:
		return "", errors.New("its result is null: " + hint)
	}
	var text string
	if json.Unmarshal(b, &text) != nil {
		text = string(b) // a number or a boolean
	}
	return text, nil
}

// Headers are the computed headers of a profile, by name.
type Headers map[string]*Header

// NewHeaders returns the expressions with these sources, or nil if there are none.
func NewHeaders(sources map[string]string) Headers {
	if len(sources) == 0 {
		return nil
	}
	hs := make(Headers, len(sources))
	for name, source := range sources {
		hs[name] = NewHeader(source)
	}
	return hs
}

// Run returns the values for an event, without the headers whose result is empty or an optional
// without a value. An error names the header.
//
// INV expr-header-safe: a value can be sent in a header as it is, or there is an error.
func (hs Headers) Run(in *Input) (map[string]string, error) {
	if len(hs) == 0 {
		return nil, nil
	}
	values, before := make(map[string]string, len(hs)), in.cost
	for _, name := range slices.Sorted(maps.Keys(hs)) {
		value, err := hs[name].value(in)
		switch value = model.HeaderText(model.HeaderValue(value)); {
		case err != nil:
		case !model.ValidHeader(name, value):
			err = errors.New("its value has a line break or a control character")
		case len(value) > model.MaxHeaderValue:
			err = fmt.Errorf("its value is longer than %d characters", model.MaxHeaderValue)
		case in.cost-before > MaxEventCost:
			err = fmt.Errorf("the headers need more than %d steps in total for this event", MaxEventCost)
		case value != "":
			values[name] = value
		}
		if err != nil {
			return nil, fmt.Errorf("the computed header %s failed: %w", name, err)
		}
	}
	return values, nil
}
