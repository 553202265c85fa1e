package expr

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	"cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"
)

// maxPatternSize limits the instructions of a regular expression.
const maxPatternSize = 2000

// call takes the place of cel-go's. That charges a call after it was made, which is too late for
// those that can take far more than the size of their arguments, and cannot wait for a turn.
type call struct {
	id   int64
	name string
	args []interpreter.InterpretableV2
	run  function
	free bool // a helper, which is not in the source
}

// guardCalls replaces the calls of an expression.
func guardCalls(step interpreter.InterpretableV2) (interpreter.InterpretableV2, error) {
	made, ok := step.(interpreter.InterpretableCall)
	if !ok {
		return step, nil
	}
	c := &call{id: made.ID(), name: made.Function(), args: made.Args()}
	switch c.run, c.free = helpers[c.name]; {
	case c.name == asKey:
		if member, ok := c.args[0].(interpreter.InterpretableAttribute); ok {
			c.args = []interpreter.InterpretableV2{uncounted{member}}
		}
	case c.free:
	case c.name == overloads.Matches:
		run, size, err := matcher(c.args[len(c.args)-1])
		if err != nil {
			return nil, err
		}
		// The price needs the size of the pattern, and nothing needs its text any more.
		c.run, c.args = plainly(run), []interpreter.InterpretableV2{c.args[0], interpreter.NewConstValue(c.id, types.Int(size))}
	case strings.HasPrefix(c.name, "yaml."):
		return nil, errors.New(c.name + " is not available, because its cost is unbounded: use json.encode and json.parse")
	default:
		if c.run = library()[c.name]; c.run == nil {
			return step, nil
		}
	}
	return c, nil
}

func (c *call) ID() int64        { return c.id }
func (c *call) Function() string { return c.name }
func (*call) OverloadID() string { return "" }

func (c *call) Eval(vars interpreter.Activation) ref.Val {
	return interpreter.EvalActivation(vars, c.Exec)
}

func (c *call) Exec(frame *interpreter.ExecutionFrame) ref.Val {
	found, _ := frame.ResolveName(varInput)
	in, _ := found.(*Input)
	below := len(in.stack)
	defer func() { in.stack = in.stack[:below] }()
	for _, arg := range c.args {
		v := arg.Exec(frame)
		if types.IsError(v) {
			return v
		}
		in.stack = append(in.stack, v)
	}
	values, costs := in.stack[below:], frame.CostTracker()
	if !c.free {
		costs.EvalVarArgs(frame, c.id, c, values, nil) // ends the evaluation at its limit
	}
	if !in.reach(costs.ActualCost()) {
		panic(interpreter.EvalCancelledError{Cause: interpreter.ContextCancelled}) // as cel-go ends one
	}
	out := c.run(in, values)
	if c.name == jsonEncode { // objects of the payload keep their bytes, which nothing has counted
		costs.EvalUnary(frame, c.id, c, out, nil)
	}
	return out
}

// uncounted reads a member as cel-go reads an index: without a step for the variable.
type uncounted struct {
	interpreter.InterpretableAttribute
}

func (u uncounted) Exec(frame *interpreter.ExecutionFrame) ref.Val {
	v, err := u.Resolve(frame)
	if err != nil {
		return types.WrapErr(err)
	}
	return u.Adapter().NativeToValue(v)
}

// matcher compiles the pattern of a call of matches, and returns its size.
func matcher(pattern interpreter.InterpretableV2) (run functions.FunctionOp, size int, err error) {
	written, ok := pattern.(interpreter.InterpretableConst)
	if !ok {
		return nil, 0, errors.New("the pattern of matches must be a string literal")
	}
	tree, err := syntax.Parse(text(written.Value()), syntax.Perl)
	if err != nil {
		return nil, 0, fmt.Errorf("the pattern of matches: %w", err)
	}
	compiled, err := syntax.Compile(tree.Simplify())
	if err != nil || len(compiled.Inst) > maxPatternSize {
		return nil, 0, fmt.Errorf("the pattern of matches takes more than %d instructions: use smaller repeat counts", maxPatternSize)
	}
	re := regexp.MustCompile(text(written.Value()))
	return func(v ...ref.Val) ref.Val {
		if v[0].Type() != types.StringType {
			return types.NewErr("matches needs a string, not %s", v[0].Type().TypeName())
		}
		return types.Bool(re.MatchString(text(v[0])))
	}, len(compiled.Inst), nil
}
