package expr

import (
	"errors"
	"fmt"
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
	t, err := f.program.check()
	if err == nil && t.Kind() != types.BoolKind && t.Kind() != types.DynKind {
		return fmt.Errorf(`must be true or false, not of type %s: write a condition such as payload.status.groupName == "REJECTED"`, t)
	}
	return err
}

// Passes reports whether the event is delivered. The error says why the filter could not
// decide that.
//
// INV expr-error-delivers: a member that is missing or null makes a filter false; any other
// error lets the event pass.
func (f *Filter) Passes(in *Input) (bool, error) {
	if f == nil {
		return true, nil
	}
	passes, err := f.decide(in)
	if err != nil && !missing(err) {
		return true, err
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

// Explain says why the event does not pass, with the values of the members that the filter
// names. It is empty if the event passes.
func (f *Filter) Explain(in *Input) string {
	if f == nil {
		return ""
	}
	passes, err := f.decide(in)
	if passes || err != nil && !missing(err) {
		return ""
	}
	why := "is false"
	if err != nil {
		why += " (" + err.Error() + ")"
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
