package expr

import (
	"encoding/json"
	"math"
	"regexp"
	"strings"
	"sync"
	"time"

	"cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"github.com/tidwall/gjson"
)

// Functions of cel-go's extensions, which export no names.
const (
	jsonEncode, jsonParse = "json.encode", "json.parse"
	mathLeast, mathMost   = "math.@min", "math.@max"
	mapInsert             = "cel.@mapInsert"
)

// forDoubles are the functions of math that cel-go has for doubles only.
var forDoubles = []string{"math.ceil", "math.floor", "math.round", "math.trunc", "math.isInf", "math.isNaN", "math.isFinite"}

// function is what a call runs. It may change v, and must not keep it.
type function func(in *Input, v []ref.Val) ref.Val

// library has the functions by name: those of cel-go, made to take the values of payloads.
var library = sync.OnceValue(func() map[string]function {
	all := map[string]function{}
	for name := range bindings() {
		all[name] = plainly(builtIn(name))
	}
	for _, name := range []string{overloads.TypeConvertDyn, "optional.of", "optional.ofNonZeroValue"} { // these only copy
		run := builtIn(name)
		all[name] = func(_ *Input, v []ref.Val) ref.Val { return run(v...) }
	}
	for _, name := range []string{operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals} {
		all[name] = plainly(operator(name))
	}
	for _, name := range []string{operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Modulo} {
		all[name] = plainly(arithmetic(name))
	}
	for _, name := range forDoubles {
		all[name] = plainly(ofDoubles(name))
	}
	all[operators.Equals] = func(_ *Input, v []ref.Val) ref.Val { return types.Bool(equal(v[0], v[1])) }
	all[operators.NotEquals] = func(_ *Input, v []ref.Val) ref.Val { return types.Bool(!equal(v[0], v[1])) }
	all[operators.In] = among(plainly(operator(operators.In)))
	all[overloads.TypeConvertString] = plainString(all[overloads.TypeConvertString])
	all[overloads.TypeConvertTimestamp] = plainly(timestamp(builtIn(overloads.TypeConvertTimestamp)))
	all["format"], all["join"] = plainFormat(ofItems(all["format"])), ofItems(all["join"])
	all[mathLeast], all[mathMost] = ofItems(plainly(extreme(mathLeast))), ofItems(plainly(extreme(mathMost)))
	all[jsonEncode], all[jsonParse], all[mapInsert] = encodeJSON, parseJSON, insert
	all[loop] = func(_ *Input, v []ref.Val) ref.Val { return present(v[0]) }
	return all
})

// bindings are cel-go's implementations, but for those that take errors as arguments.
var bindings = sync.OnceValue(func() map[string]*functions.Overload {
	all := map[string]*functions.Overload{}
	for name, declared := range language().Functions() {
		variants, err := declared.Bindings()
		if err != nil {
			panic("expr: " + err.Error())
		}
		for _, b := range variants {
			if b.Operator == name && !b.NonStrict {
				all[name] = b
			}
		}
	}
	return all
})

// builtIn is cel-go's implementation of a function, for arguments of any type.
func builtIn(name string) functions.FunctionOp {
	b := bindings()[name]
	return func(v ...ref.Val) ref.Val {
		switch {
		case b.OperandTrait != 0 && !v[0].Type().HasTrait(b.OperandTrait):
		case b.Unary != nil && len(v) == 1:
			return b.Unary(v[0])
		case b.Binary != nil && len(v) == 2:
			return b.Binary(v[0], v[1])
		case b.Function != nil:
			return b.Function(v...)
		}
		return types.NewErr("no such overload: %s", name)
	}
}

// operator is builtIn with an error that names the types, in place of "no such overload".
func operator(name string) functions.FunctionOp {
	run := builtIn(name)
	sign, _ := operators.FindReverse(name)
	return func(v ...ref.Val) ref.Val {
		out := run(v...)
		if err, failed := out.(*types.Err); failed && strings.HasPrefix(err.Error(), "no such overload") {
			return types.NewErr("cannot evaluate %s %s %s: check the types, or convert with double() or string()", v[0].Type().TypeName(), sign, v[1].Type().TypeName())
		}
		return out
	}
}

// plainly gives a function plain values. If it fails and one of them is null, that is why.
func plainly(run functions.FunctionOp) function {
	return func(_ *Input, v []ref.Val) ref.Val {
		var suspect ref.Val
		for i, arg := range v {
			v[i] = plain(arg)
			if suspect == nil && isNull(arg) {
				suspect = arg
			}
		}
		out := run(v...)
		if suspect != nil && types.IsError(out) {
			return blame(suspect)
		}
		return out
	}
}

// ofItems also blames a null among the items of a list.
func ofItems(run function) function {
	return func(in *Input, v []ref.Val) ref.Val {
		out := run(in, v)
		for _, arg := range v {
			if list, ok := arg.(traits.Lister); ok && types.IsError(out) {
				for item := range items(list) {
					if isNull(item) {
						return blame(item)
					}
				}
			}
		}
		return out
	}
}

// among is the operator in. Lists are searched with equal.
func among(others function) function {
	return func(in *Input, v []ref.Val) ref.Val {
		list, ok := v[1].(traits.Lister)
		if !ok {
			return others(in, v)
		}
		for item := range items(list) {
			if equal(v[0], item) {
				return types.True
			}
		}
		return types.False
	}
}

// timestamp also reads offsets without a colon, and seconds with a fraction.
func timestamp(run functions.FunctionOp) functions.FunctionOp {
	return func(v ...ref.Val) ref.Val {
		switch at := v[0].(type) {
		case types.String:
			return run(withColon(at))
		case types.Double:
			seconds := types.Double(math.Floor(float64(at)))
			out := run(seconds.ConvertToType(types.IntType))
			if t, ok := out.(types.Timestamp); ok { // a double has no room for the nanoseconds of today
				return types.Timestamp{Time: t.Time.Add(time.Duration(math.Round(float64(at-seconds)*1e6)) * time.Microsecond)}
			}
			return out
		}
		return run(v...)
	}
}

var bareOffset = regexp.MustCompile(`^[+-]\d{4}$`)

// withColon turns an offset as delivery reports have it, +0000, into that of RFC 3339.
func withColon(at types.String) types.String {
	if n := len(at); n > len("+0000") && bareOffset.MatchString(string(at[n-len("+0000"):])) {
		return at[:n-2] + ":" + at[n-2:]
	}
	return at
}

// encodeJSON writes what a transform would, where cel-go sorts members and quotes large numbers.
func encodeJSON(in *Input, v []ref.Val) ref.Val {
	b, err := in.encode(v[0])
	if err != nil {
		return types.WrapErr(err)
	}
	return types.String(b)
}

// parseJSON reads a text as payloads are read. There is no result if it is not JSON, or not of
// the type that is asked for.
func parseJSON(in *Input, v []ref.Val) ref.Val {
	source, ok := v[0].(types.String)
	switch {
	case isNull(v[0]):
		return blame(v[0])
	case !ok:
		return types.NewErr("json.parse needs a string, not %s", v[0].Type().TypeName())
	case !json.Valid([]byte(source)):
		return types.OptionalNone
	}
	out := in.decode(gjson.Parse(strings.TrimSpace(string(source))), "")
	if len(v) > 1 {
		wanted, _ := v[1].(ref.Type)
		if n, isNumber := double(out); isNumber && wanted == types.DoubleType {
			out = n
		}
		if wanted == nil || wanted.TypeName() != out.Type().TypeName() {
			return types.OptionalNone
		}
	}
	return types.OptionalOf(out)
}
