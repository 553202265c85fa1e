package expr

import (
	"cmp"
	"fmt"
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
)

// object is a map whose members have an order. Those of cel-go iterate at random, which
// would give one webhook-id different bodies.
type object struct {
	traits.Mapper
	names []ref.Val
	raw   string // its JSON, if it is a part of the payload
}

func (o *object) Iterator() traits.Iterator {
	return types.NewRefValList(types.DefaultTypeAdapter, o.names).Iterator()
}

// Find does not find a null that counts as missing.
func (o *object) Find(name ref.Val) (ref.Val, bool) {
	v, found := o.Mapper.Find(name)
	if found && hidden(v) {
		return nil, false
	}
	return v, found
}

// Contains agrees with Find.
func (o *object) Contains(name ref.Val) ref.Val {
	_, found := o.Find(name)
	return types.Bool(found)
}

// IsZeroValue implements traits.Zeroer.
func (o *object) IsZeroValue() bool { return len(o.names) == 0 }

// String is what errors show.
func (o *object) String() string { return "{…}" }

type objectBuilder struct {
	members map[ref.Val]ref.Val
	names   []ref.Val
}

// set adds a member. Of two with one name the last counts, as in most parsers.
func (b *objectBuilder) set(name, v ref.Val) {
	if b.members == nil {
		b.members = map[ref.Val]ref.Val{}
	}
	b.members[name] = v
	if len(b.members) > len(b.names) {
		b.names = append(b.names, name)
	}
}

func (b *objectBuilder) object(raw string) *object {
	return &object{types.NewRefValMap(types.DefaultTypeAdapter, b.members), b.names, raw}
}

// growing is the result of transformMap or transformMapEntry while it is being made.
type growing struct {
	ref.Val // the empty map that it began as
	objectBuilder
}

// insert adds a member to v[0], or those of a map, in their order.
func insert(_ *Input, v []ref.Val) ref.Val {
	g, ok := v[0].(*growing)
	if !ok {
		g = &growing{Val: v[0]}
	}
	if len(v) > 2 {
		g.set(v[1], v[2])
		return g
	}
	more, ok := v[1].(*object)
	switch {
	case isNull(v[1]):
		return blame(v[1])
	case !ok:
		return types.NewErr("transformMapEntry needs a map for each item, not %s", v[1].Type().TypeName())
	}
	for _, name := range more.names {
		g.set(name, more.Get(name))
	}
	return g
}

// grown ends the inserts.
func grown(_ *Input, v []ref.Val) ref.Val {
	if g, ok := v[0].(*growing); ok {
		return g.object("")
	}
	return v[0]
}

// orderObjects makes the maps of an expression objects.
func orderObjects(step interpreter.InterpretableV2) (interpreter.InterpretableV2, error) {
	c, ok := step.(interpreter.InterpretableConstructor)
	if !ok || c.Type() != types.MapType {
		return step, nil
	}
	l := &literal{step, map[string]int{}}
	entries := c.InitVals() // names and values in turns
	for i := 0; i < len(entries); i += 2 {
		if name, ok := entries[i].(interpreter.InterpretableConst); ok {
			l.rank[text(name.Value())] = i - len(entries)
		}
	}
	return l, nil
}

// literal makes an object with its members as they are written, then those with computed
// names in alphabetical order.
type literal struct {
	interpreter.InterpretableV2
	rank map[string]int // below 0
}

func (l *literal) Eval(vars interpreter.Activation) ref.Val {
	return interpreter.EvalActivation(vars, l.Exec)
}

func (l *literal) Exec(frame *interpreter.ExecutionFrame) ref.Val {
	v := l.InterpretableV2.Exec(frame)
	m, ok := v.(traits.Mapper)
	if !ok {
		return v // an error
	}
	o := &object{Mapper: m, names: itemsOf(m)}
	for _, name := range o.names {
		switch name.(type) {
		case types.String, types.Int, types.Bool:
		case *null:
			return blame(name)
		default:
			return types.NewErr("the keys of a map must be strings, whole numbers or booleans")
		}
	}
	slices.SortFunc(o.names, func(a, b ref.Val) int {
		if c := cmp.Or(cmp.Compare(l.rank[text(a)], l.rank[text(b)]), cmp.Compare(text(a), text(b))); c != 0 {
			return c
		}
		return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b))
	})
	return o
}
