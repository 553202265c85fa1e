package expr

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"

	"example.com/belfry/fsm/model"
)

// check finds what is wrong with an expression whatever the event, and returns it with its types.
//
// INV expr-released-stays-valid: what release 0.2 accepted is accepted.
func (p *program) check() (*cel.Ast, error) {
	checked, err := checkReleased(p.source)
	if err != nil {
		if checked, err = checkExtended(p.source); err != nil {
			return nil, err
		}
	}
	for _, path := range paths(checked.NativeRep()) {
		if path[0] == varEvent && !slices.Contains(eventMembers, path[1]) {
			return nil, fmt.Errorf("event has no field %s: its fields are %s", model.Shorten(path[1], maxShownValue), strings.Join(eventMembers, ", "))
		}
	}
	p.once.Do(p.compile)
	return checked, p.err
}

// checkExtended knows the extensions, and what calls take beyond the declarations of cel-go.
// Those cannot say that numbers mix: so where the checker objects to nothing else, the types
// of the arguments are hidden from it and it is asked again.
func checkExtended(source string) (*cel.Ast, error) {
	parsed, err := parse(language(), source)
	if err != nil {
		return nil, err
	}
	w := newRewriter(parsed.NativeRep())
	w.calls(func(_ int64, c ast.CallExpr) {
		if c.FunctionName() == overloads.TypeConvertTimestamp && len(c.Args()) == 1 && c.Args()[0].Kind() == ast.LiteralKind {
			if at, ok := c.Args()[0].AsLiteral().(types.String); ok {
				c.Args()[0].SetKindCase(w.NewLiteral(0, withColon(at)))
			}
		}
	})
	for round := 0; ; round++ {
		checked, issues := language().Check(parsed)
		mixed := map[int64]bool{}
		for _, e := range issues.Errors() {
			if mixed[e.ExprID] = mixesNumbers(e.Message); !mixed[e.ExprID] || round == maxCheckRounds {
				return nil, issue(e)
			}
		}
		if len(mixed) == 0 {
			return checked, nil
		}
		w.calls(func(id int64, c ast.CallExpr) {
			if mixed[id] {
				w.wrap(overloads.TypeConvertDyn, c.Args()...)
			}
		})
	}
}

// maxCheckRounds is above what the longest expression needs: the checker reports 100 errors at once.
const maxCheckRounds = 16

var (
	noOverload = regexp.MustCompile(`^found no matching overload for '(.+)' applied to '(.+)'$`)
	numberType = regexp.MustCompile(`\b(int|uint|double)\b`)
	numbers    = regexp.MustCompile(`^\((n|dyn|!error!), (n|dyn|!error!)\)$`)
	byNumber   = regexp.MustCompile(`^\((list\(|map\(n, ).*, n\)$`)
)

// mixesNumbers reports whether an error of the checker would not be there with one kind of number.
func mixesNumbers(message string) bool {
	m := noOverload.FindStringSubmatch(message)
	if m == nil || !numberType.MatchString(m[2]) {
		return false
	}
	args := numberType.ReplaceAllString(m[2], "n")
	alike := func(pair string) bool { // "a, a)"
		one := pair[:max(0, len(pair)-len(", )"))/2]
		return pair == one+", "+one+")"
	}
	switch m[1] {
	case operators.Equals, operators.NotEquals, operators.Add:
		return alike(args[1:])
	case operators.Subtract, operators.Multiply, operators.Divide, operators.Modulo:
		return numbers.MatchString(args)
	case operators.Conditional:
		condition, branches, _ := strings.Cut(args, ", ")
		return (condition == "(bool" || condition == "(dyn") && alike(branches)
	case operators.In:
		return args == "(n, list(n))" || strings.HasPrefix(args, "(n, map(n, ")
	case operators.Index, operators.OptIndex:
		return byNumber.MatchString(args)
	case orValue:
		return args == "optional_type(n).(n)"
	}
	return args == "(n)" && (m[1] == overloads.TypeConvertTimestamp || slices.Contains(forDoubles, m[1]))
}

func firstIssue(issues *cel.Issues) error {
	if issues.Err() == nil {
		return nil
	}
	return issue(issues.Errors()[0])
}

func issue(first *cel.Error) error {
	text, _, _ := strings.Cut(first.Message, " expecting {") // all tokens of the grammar
	if strings.HasPrefix(text, "undeclared reference") {
		text += ": fields begin with payload. or event., and strings must be quoted"
	}
	if at := first.Location; at.Line() > 0 {
		text = fmt.Sprintf("line %d, column %d: %s", at.Line(), at.Column()+1, text)
	}
	return errors.New("is not valid CEL: " + model.Shorten(text, maxErrorLength))
}
