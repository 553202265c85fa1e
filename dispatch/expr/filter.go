package expr

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"cel.dev/cel-go/common/types"
)

// What an explanation shows of the event.
const (
	maxShownMembers = 5
	maxShownValue   = 60 // bytes
)

var errEventCost = fmt.Errorf("the filters for this event need more than %d steps in total: simplify them, or narrow their subscriptions by events and criteria", MaxEventCost)

// Filter is the filter of a subscription. It is safe for concurrent use.
type Filter struct{ program program }

// NewFilter returns the filter with this source, or nil if it is empty. It compiles nothing.
func NewFilter(source string) *Filter {
	if source == "" {
		return nil
	}
	return &Filter{program{source: source, maxCost: MaxFilterCost, condition: true}}
}

// Source is the expression as it was written; empty for nil.
func (f *Filter) Source() string {
	if f == nil {
		return ""
	}
	return f.program.source
}

// Check reports why the filter cannot be stored.
func (f *Filter) Check() error {
	if f == nil {
		return nil
	}
	checked, err := f.program.check()
	if err != nil || mayBeBool(checked.NativeRep(), checked.NativeRep().Expr()) {
		return err
	}
	const remedy = `write a condition such as payload.status.groupName == "REJECTED"`
	if t := checked.OutputType(); t.Kind() != types.BoolKind && t.Kind() != types.DynKind {
		return fmt.Errorf("must be true or false, not of type %s: %s", t, remedy)
	}
	return errors.New("must be true or false, which it can never be: " + remedy)
}

// Passes reports whether the event is delivered. The error says why the filter could not
// decide that.
//
// INV expr-error-never-passes: a member that is missing or null makes a filter false; after any
// other error the event does not pass either.
func (f *Filter) Passes(in *Input) (bool, error) {
	if f == nil {
		return true, nil
	}
	passes, err := f.decide(in)
	if err != nil && !missing(err) {
		return false, err
	}
	return passes, nil
}

func (f *Filter) decide(in *Input) (bool, error) {
	if in.cost > MaxEventCost {
		return false, errEventCost
	}
	out, err := f.program.eval(in)
	if err != nil {
		return false, err
	}
	passes, ok := out.(types.Bool)
	if !ok {
		return false, errors.New("its result is of type " + out.Type().TypeName() + ", not true or false")
	}
	return bool(passes), nil
}

// quotesNothing matches the errors of filters, or their beginnings, that name only types, functions and limits.
var quotesNothing = regexp.MustCompile(`^(?:(?:no such overload|cannot evaluate|type conversion error|its result is of type|it needs more than|` +
	`the filters for this event|matches needs|json\.parse needs|is not valid CEL|integer overflow).*|(?:division|modulus) by zero|invalid RFC 3339 timestamp)`)

// Unquoted is the text of an error of Passes without any value of the event. It may be kept longer than the payload.
func Unquoted(err error) string {
	text := cmp.Or(quotesNothing.FindString(err.Error()), "a function cannot use a value of the event")
	if strings.HasPrefix(text, "no such overload") {
		text += " (a value has another type than expected: convert it, for example with string())"
	}
	return text
}

// Explain says why the event does not pass, with the values of the members that the filter
// names. It is empty if the event passes.
func (f *Filter) Explain(in *Input) string {
	if f == nil {
		return ""
	}
	passes, err := f.decide(in)
	why := "is false"
	switch {
	case passes:
		return ""
	case missing(err):
		why += " (" + err.Error() + ")"
	case err != nil:
		why = "fails (" + err.Error() + ")"
	}
	if !in.work.turn() {
		return why
	}
	parsed, _ := language().Parse(f.program.source) // it has run
	named, parts := paths(parsed.NativeRep()), []string{why}
	for _, path := range named[:min(len(named), maxShownMembers)] {
		parts = append(parts, strings.Join(path, ".")+" is "+in.show(path))
	}
	return strings.Join(parts, "; ")
}
