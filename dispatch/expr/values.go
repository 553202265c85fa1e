package expr

import (
	"cmp"
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// maxBlamed is how many names of null members one evaluation keeps track of.
const maxBlamed = 64

// null is a null of the payload that knows where it stands, so that what fails for it can
// name the member.
type null struct {
	ref.Val
	name string // of the member; empty for an item of a list
	in   *Input
}

// nullError is the failure of something that needs a value and got null.
type nullError struct{ name string }

func (e nullError) Error() string { return cmp.Or(e.name, "a value") + " is null" }

// Get implements traits.Indexer: null has no members.
func (n *null) Get(ref.Val) ref.Val { return blame(n) }

// IsSet implements traits.FieldTester.
func (*null) IsSet(ref.Val) ref.Val { return types.False }

// IsZeroValue implements traits.Zeroer.
func (*null) IsZeroValue() bool { return true }

// String is what errors show.
func (*null) String() string { return "null" }

// hidden reports whether v is a null member that counts as missing by now.
func hidden(v ref.Val) bool {
	n, ok := v.(*null)
	return ok && slices.Contains(n.in.hidden, n.name)
}

func isNull(v ref.Val) bool { return v.Type() == types.NullType }

// blame is the error for a null that is in the way.
func blame(v ref.Val) ref.Val {
	var e nullError
	if n, ok := v.(*null); ok {
		e.name = n.name
		if n.name != "" && !slices.Contains(n.in.blamed, n.name) && len(n.in.blamed) < maxBlamed {
			n.in.blamed = append(n.in.blamed, n.name)
		}
	}
	return types.WrapErr(e)
}

// present lets everything but null through.
func present(v ref.Val) ref.Val {
	if isNull(v) {
		return blame(v)
	}
	return v
}

// filled empties an optional that holds null.
func filled(in *Input, v []ref.Val) ref.Val {
	if o, ok := v[0].(*types.Optional); ok && o.HasValue() && isNull(o.GetValue()) {
		in.revise(keptDigits)
		return types.OptionalNone
	}
	return v[0]
}

// plain is a value as cel-go's functions know it.
func plain(v ref.Val) ref.Val {
	switch v := v.(type) {
	case *null:
		return v.Val
	case *number:
		return v.Val
	}
	return v
}

// equal is cel-go's equality, for values that may hold a null or a number of the payload.
func equal(a, b ref.Val) bool {
	switch a := plain(a).(type) {
	case types.String, types.Int:
		return a.Equal(plain(b)) == types.True
	case *object:
		o, ok := b.(*object)
		return ok && len(a.names) == len(o.names) && !slices.ContainsFunc(a.names, func(name ref.Val) bool {
			other, found := o.Mapper.Find(name)
			return !found || !equal(a.Get(name), other)
		})
	case traits.Lister:
		l, ok := b.(traits.Lister)
		ok = ok && a.Size() == l.Size()
		for i := types.Int(0); ok && int(i) < count(a); i++ {
			ok = equal(a.Get(i), l.Get(i))
		}
		return ok
	case *types.Optional:
		o, ok := b.(*types.Optional)
		return ok && a.HasValue() == o.HasValue() && (!a.HasValue() || equal(a.GetValue(), o.GetValue()))
	default:
		return types.Equal(a, plain(b)) == types.True
	}
}
