// Package expr evaluates customers' CEL expressions: a subscription's [Filter], and a profile's
// [Transform] and computed [Headers]. All see the variables payload and event, have no side
// effects, and are bounded in cost. [Processors] shares the CPU among accounts. See DESIGN.md.
package expr

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	_ "time/tzdata" // the container image has no time zones

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/ext"
	"cel.dev/cel-go/interpreter"

	"example.com/belfry/fsm/model"
)

const (
	varPayload, varEvent = "payload", "event"
	// varInput is the Input, for calls. An expression cannot spell its name.
	varInput = "@input"
	// maxNesting is how deep an expression may be nested.
	maxNesting = 64
	// maxErrorLength is how much of an error is kept: it may quote the payload.
	maxErrorLength = 300
)

// errNoTurn ends what a Work evaluates once that is refused. Nobody sees it: Work.End says why.
var errNoTurn = errors.New("it was not evaluated")

// language is CEL with its string functions, optional members and extensions. The versions are pinned, so that a
// stored expression keeps its meaning.
var language = sync.OnceValue(func() *cel.Env {
	return newLanguage(ext.Math(ext.MathVersion(2)), ext.Encoders(ext.EncodersVersion(2)), ext.TwoVarComprehensions(ext.TwoVarComprehensionsVersion(0)))
})

func newLanguage(more ...cel.EnvOption) *cel.Env {
	env, err := cel.NewEnv(append(more,
		cel.Variable(varPayload, cel.DynType), cel.Variable(varEvent, cel.MapType(cel.StringType, cel.DynType)),
		cel.OptionalTypes(cel.OptionalTypesVersion(2)), ext.Strings(ext.StringsVersion(5)), cel.CrossTypeNumericComparisons(true),
		cel.ParserExpressionSizeLimit(model.MaxExpressionLength), cel.ParserRecursionLimit(maxNesting), cel.ExpressionNodeLimit(model.MaxExpressionLength),
		cel.ASTValidators(cel.ValidateDurationLiterals(), cel.ValidateTimestampLiterals(), cel.ValidateRegexLiterals()),
		loopFunction(),
	)...)
	if err != nil {
		panic("expr: " + err.Error())
	}
	// The first unknown name makes cel-go store its list of suggestions, which every check of a
	// loop reads without a lock (checker.Env.Catalog). So that happens before env is shared.
	_, _ = env.Compile("unknown")
	return env
}

// program is an expression that is compiled when it is first needed, so that neither a
// start nor a change of the config waits for it.
type program struct {
	source    string
	maxCost   uint64
	condition bool // its result must be true or false

	once     sync.Once
	compiled atomic.Bool
	plan     cel.Program
	asks     bool // it tests whether members are there
	err      error
}

func parse(env *cel.Env, source string) (*cel.Ast, error) {
	parsed, issues := env.Parse(source)
	if err := firstIssue(issues); err != nil {
		return nil, err
	}
	if len(ast.MatchDescendants(ast.NavigateAST(parsed.NativeRep()), ast.KindMatcher(ast.StructKind))) > 0 {
		return nil, errors.New(`cannot create protobuf messages: write a map, such as {"id": payload.messageId}`)
	}
	meterLoops(parsed.NativeRep())
	return parsed, nil
}

// compile plans the expression without its types: whether a number of the payload is
// whole or not is known only from the event.
func (p *program) compile() {
	defer p.compiled.Store(true)
	var parsed *cel.Ast
	if parsed, p.err = parse(language(), p.source); p.err != nil {
		return
	}
	p.asks = addHelpers(parsed.NativeRep(), p.condition)
	p.plan, p.err = language().Program(parsed, cel.CostTracking(prices{}), cel.CostLimit(p.maxCost),
		cel.CustomDecoratorV2(guardCalls), cel.CustomDecoratorV2(orderObjects))
}

// missingError is about a member or an item that the event lacks, or that is null.
type missingError struct{ error }

func missing(err error) bool {
	_, is := errors.AsType[missingError](err)
	return is
}

// eval runs the expression and adds its cost to in.
//
// INV expr-null-is-missing: a null for which an expression fails counts as a missing member. So
// one that asks whether members are there runs again without it, while it has steps left.
func (p *program) eval(in *Input) (ref.Val, error) {
	if !p.compiled.Load() && !in.work.turn() {
		return nil, errNoTurn
	}
	p.once.Do(p.compile)
	if p.err != nil {
		return nil, p.err
	}
	before := in.cost
	out, err := p.run(in)
	for err != nil && p.asks && in.cost-before <= p.maxCost && in.hide(err) {
		out, err = p.run(in)
	}
	if err != nil {
		err = readable(err, in.hidden)
	}
	in.blamed, in.hidden = nil, nil
	return out, err
}

// hide lets one more null count as missing, if that can help with err: the one that it is about,
// or one whose error it has displaced.
func (in *Input) hide(err error) bool {
	candidates := in.blamed
	if n, ok := errors.AsType[nullError](err); ok && slices.Contains(in.blamed, n.name) {
		candidates = append([]string{n.name}, candidates...)
	}
	i := slices.IndexFunc(candidates, func(name string) bool { return !slices.Contains(in.hidden, name) })
	if i < 0 || !missing(readable(err, nil)) {
		return false
	}
	in.hidden = append(in.hidden, candidates[i])
	return true
}

func (p *program) run(in *Input) (ref.Val, error) {
	in.reached = 0
	out, details, err := p.plan.Eval((*variables)(in))
	cost := in.reached
	if actual := details.ActualCost(); actual != nil {
		cost = *actual
	}
	if cancelled, ok := errors.AsType[interpreter.EvalCancelledError](err); ok && cancelled.Cause == interpreter.CostLimitExceeded {
		in.cost += p.maxCost
		err = fmt.Errorf("it needs more than %d steps for this event: use fewer loops, or shorter lists and strings", p.maxCost)
	} else {
		in.cost += cost
	}
	if !in.work.spend(min(cost, p.maxCost) - in.reached + startCost) {
		return nil, errNoTurn
	}
	return out, err
}

// readable cuts an error of cel-go, and tells those about missing members, for which it exports no type.
func readable(err error, hidden []string) error {
	name, noKey := strings.CutPrefix(err.Error(), "no such key: ")
	if noKey && slices.Contains(hidden, name) {
		err = nullError{name}
	}
	short := errors.New(model.Shorten(err.Error(), maxErrorLength))
	if _, null := errors.AsType[nullError](err); null || noKey || strings.HasPrefix(err.Error(), "index out of bounds: ") {
		return missingError{short}
	}
	return short
}

// paths lists the members of the variables that an expression names, such as
// payload.status.name, each once.
func paths(tree *ast.AST) (all [][]string) {
	shadowed := map[string]bool{}
	ast.PreOrderVisit(tree.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() == ast.ComprehensionKind {
			shadowed[e.AsComprehension().IterVar()], shadowed[e.AsComprehension().IterVar2()] = true, true
		}
		path := pathOf(e)
		if len(path) < 2 || path[0] != varPayload && path[0] != varEvent || shadowed[path[0]] {
			return
		}
		if !slices.ContainsFunc(all, func(p []string) bool { return len(p) >= len(path) && slices.Equal(p[:len(path)], path) }) {
			all = append(all, path)
		}
	}))
	return all
}

func pathOf(e ast.Expr) []string {
	if e.Kind() == ast.IdentKind {
		return []string{e.AsIdent()}
	}
	if e.Kind() == ast.SelectKind {
		if of := pathOf(e.AsSelect().Operand()); of != nil {
			return append(of, e.AsSelect().FieldName())
		}
	}
	return nil
}

// text is the string of a value, or empty.
func text(v ref.Val) string {
	if s, ok := v.(types.String); ok {
		return string(s)
	}
	return ""
}
