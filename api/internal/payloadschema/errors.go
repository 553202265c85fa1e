package payloadschema

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"example.com/belfry/fsm/model"
)

// MaxErrorText limits the pointer and the reason of an Error, in bytes. Both may quote the input.
const MaxErrorText = 400

// Error says what is wrong with a schema or a payload, and where.
type Error struct {
	// Pointer is a JSON pointer such as "/lines/0/amount". It is empty for the whole.
	Pointer string
	Reason  string
}

// Error returns the pointer and the reason.
func (e *Error) Error() string {
	if e.Pointer == "" {
		return e.Reason
	}
	return e.Pointer + ": " + e.Reason
}

func at(path []string, reason string) *Error {
	var pointer strings.Builder
	for _, name := range path {
		pointer.WriteString("/" + escape(name))
	}
	return &Error{Pointer: model.Shorten(pointer.String(), MaxErrorText), Reason: model.Shorten(reason, MaxErrorText)}
}

func escape(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "~", "~0"), "/", "~1")
}

// before continues the pointer with rest.
func (e *Error) before(rest string) *Error {
	e.Pointer = model.Shorten(e.Pointer+rest, MaxErrorText)
	return e
}

// schemaError explains why a schema does not compile.
func schemaError(err error) *Error {
	if e, ok := errors.AsType[*jsonschema.LoadURLError](err); ok {
		return at(nil, fmt.Sprintf("refers to %q, but other documents are never loaded: include it under $defs", strings.TrimPrefix(e.URL, base)))
	}
	if e, ok := errors.AsType[*jsonschema.SchemaValidationError](err); ok {
		if failure, ok := errors.AsType[*jsonschema.ValidationError](e.Err); ok {
			return explain(failure)
		}
	}
	return at(nil, "must be a valid JSON Schema: "+strings.ReplaceAll(err.Error(), base, ""))
}

// explain picks one of the failures of a value, the same each time: the deepest, which of several
// alternatives is the one that came closest.
func explain(failure *jsonschema.ValidationError) *Error {
	path := failure.InstanceLocation
	below := func(name string) []string { return append(slices.Clone(path), name) }
	switch k := failure.ErrorKind.(type) {
	case *kind.Required:
		return at(below(k.Missing[0]), "is required")
	case *kind.AdditionalProperties:
		return at(below(slices.Min(k.Properties)), "is not allowed by the schema")
	case *kind.FalseSchema:
		return at(path, "is not allowed by the schema")
	case *kind.Type:
		return at(path, fmt.Sprintf("must be of type %s, not %s", strings.Join(k.Want, " or "), k.Got))
	case *kind.Minimum:
		return outOfBounds(path, "at least", k.Got, k.Want)
	case *kind.Maximum:
		return outOfBounds(path, "at most", k.Got, k.Want)
	case *kind.ExclusiveMinimum:
		return outOfBounds(path, "greater than", k.Got, k.Want)
	case *kind.ExclusiveMaximum:
		return outOfBounds(path, "less than", k.Got, k.Want)
	case *kind.MultipleOf:
		return outOfBounds(path, "a multiple of", k.Got, k.Want)
	case *kind.PropertyNames, *kind.Contains, *kind.MinContains: // their causes are not failures of the value
	default:
		var best *Error
		for _, cause := range failure.Causes {
			if e := explain(cause); best == nil || compare(e, best) < 0 {
				best = e
			}
		}
		if best != nil {
			return best
		}
	}
	return at(path, "does not match the schema: "+failure.ErrorKind.LocalizedString(message.NewPrinter(language.English)))
}

// outOfBounds writes both numbers in full. The library rounds them and gives large ones an exponent.
func outOfBounds(path []string, bound string, got, want *big.Rat) *Error {
	decimal := func(n *big.Rat) string {
		places, _ := n.FloatPrec()
		return n.FloatString(places)
	}
	return at(path, fmt.Sprintf("does not match the schema: must be %s %s, not %s", bound, decimal(want), decimal(got)))
}

func compare(a, b *Error) int {
	return cmp.Or(strings.Count(b.Pointer, "/")-strings.Count(a.Pointer, "/"), strings.Compare(a.Pointer, b.Pointer), strings.Compare(a.Reason, b.Reason))
}
