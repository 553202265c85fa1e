package expr

import (
	"math"
	"regexp"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// decimal writes a double as people do: without an exponent, and without a sign for zero.
//
// INV expr-numbers-plain: a text or a computed number has no exponent, unless %e asks for one.
func decimal(f float64) string {
	if f == 0 {
		return "0"
	}
	return strconv.FormatFloat(f, 'f', -1, 64)
}

// zeros estimates how many zeros a double has when it is written without an exponent.
func zeros(f types.Double) int {
	_, bits := math.Frexp(float64(f))
	return max(bits, -bits) * 3 / 10
}

// withoutExponent returns all digits that the number was posted with, 1.50e3 as 1500. One beyond
// the range of doubles stays as it is, since its length would have no limit.
func (n *number) withoutExponent() string {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(n.digits), "e")
	shift, err := strconv.Atoi(exponent)
	value, _ := double(n.Val)
	switch {
	case exponent != "" && significant(mantissa) == "":
		return "0"
	case err != nil, value == 0, math.IsInf(float64(value), 0):
		return n.digits
	}
	unsigned := strings.TrimPrefix(mantissa, "-")
	whole, fraction, _ := strings.Cut(unsigned, ".")
	digits, point := whole+fraction, len(whole)+shift
	digits = strings.Repeat("0", max(0, -point)) + digits + strings.Repeat("0", max(0, point-len(digits)))
	point = max(0, point)
	text := strings.TrimSuffix(strings.TrimLeft(digits[:point], "0")+"."+digits[point:], ".")
	if text[0] == '.' {
		text = "0" + text
	}
	return mantissa[:len(mantissa)-len(unsigned)] + text
}

// longDigits returns the posted digits of a number whose value has lost some of them: an integer beyond 64
// bits, or another number with more digits than a double has. It returns false for any other value.
func longDigits(in *Input, v ref.Val) (string, bool) {
	n, ok := v.(*number)
	if !ok {
		return "", false
	}
	value, ok := n.Val.(types.Double)
	if !ok || strings.ContainsAny(n.digits, ".eE") && significant(n.digits) == significant(strconv.FormatFloat(float64(value), 'e', -1, 64)) {
		return "", false
	}
	in.revise(keptDigits)
	return in.inPlaceOf(n.digits, n.withoutExponent()), true
}

func significant(digits string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(digits), "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
}

// inPlaceOf returns text. If that differs from released, the text that release 0.3 wrote, it raises the
// input's revision.
func (in *Input) inPlaceOf(released, text string) string {
	if text != released {
		in.revise(plainNumbers)
	}
	return text
}

// plainString wraps CEL's string() so that it writes no exponent and does not round the numbers that it
// only copies. cel-go writes doubles with %g.
func plainString(run function) function {
	return func(in *Input, v []ref.Val) ref.Val {
		if digits, long := longDigits(in, v[0]); long {
			return types.String(digits)
		}
		if f, ok := plain(v[0]).(types.Double); ok {
			return types.String(in.inPlaceOf(strconv.FormatFloat(float64(f), 'g', -1, 64), decimal(float64(f))))
		}
		return run(in, v)
	}
}

var formatClause = regexp.MustCompile(`%(\.\d*)?.`)

// plainFormat wraps CEL's format() as plainString wraps string(). In cel-go, %s, %d and %f round to a
// double.
func plainFormat(run function) function {
	return func(in *Input, v []ref.Val) ref.Val {
		list, ok := v[1].(traits.Lister)
		if !ok || v[0].Type() != types.StringType {
			return run(in, v)
		}
		args, at := itemsOf(list), -1
		format := formatClause.ReplaceAllStringFunc(text(v[0]), func(clause string) string {
			if clause == "%%" {
				return clause
			}
			if at++; at < len(args) {
				clause, args[at] = formatArgument(in, clause, args[at])
			}
			return clause
		})
		return run(in, []ref.Val{types.String(format), newList(args)})
	}
}

// formatArgument returns the clause and the argument to pass to cel-go in place of clause and v, so that a
// number keeps its digits.
func formatArgument(in *Input, clause string, v ref.Val) (string, ref.Val) {
	value, isNumber := double(plain(v))
	switch {
	case !isNumber && clause == "%s":
		return clause, withTexts(in, v)
	case !isNumber:
	case clause == "%s", clause == "%d":
		if digits, long := longDigits(in, v); long {
			return "%s", types.String(digits)
		}
	case strings.HasSuffix(clause, "f") && math.Abs(float64(value)) >= maxExact:
		if digits, ok := fixed(in, clause, v); ok {
			return "%s", types.String(digits)
		}
	}
	if isNumber && value == 0 && math.Signbit(float64(value)) {
		in.revise(plainNumbers)
		return clause, types.Double(0)
	}
	return clause, v
}

// The decimal places of %f, unless it has a precision, and the most that cel-go allows.
const defaultPrecision, maxPrecision = 6, 100

// fixed is %f for a large number, of which a double has only the first digits. It does not round.
func fixed(in *Input, clause string, v ref.Val) (_ string, ok bool) {
	places, err := strconv.Atoi(strings.Trim(clause, "%.f"))
	if clause == "%f" {
		places, err = defaultPrecision, nil
	}
	value, _ := double(plain(v))
	digits := decimal(float64(value))
	switch v := v.(type) {
	case *number:
		digits = v.withoutExponent()
	case types.Int, types.Uint:
		digits = bigInt(v).String()
	}
	whole, fraction, _ := strings.Cut(digits, ".")
	if err != nil || places > maxPrecision || len(fraction) > places || math.IsInf(float64(value), 0) {
		return "", false
	}
	digits = strings.TrimSuffix(whole+"."+fraction+strings.Repeat("0", places-len(fraction)), ".")
	return in.inPlaceOf(strconv.FormatFloat(float64(value), 'f', places, 64), digits), true
}

// withTexts replaces the doubles in a list or map with their texts, for %s, which writes strings without
// quotes.
func withTexts(in *Input, v ref.Val) ref.Val {
	switch v := v.(type) {
	case *object:
		var b objectBuilder
		for _, name := range v.names {
			item, _ := v.Mapper.Find(name)
			b.set(name, withTexts(in, item))
		}
		return b.object("")
	case traits.Lister:
		all := itemsOf(v)
		for i := range all {
			all[i] = withTexts(in, all[i])
		}
		return newList(all)
	}
	f, ok := plain(v).(types.Double)
	if !ok || math.IsInf(float64(f), 0) {
		return v
	}
	digits, long := longDigits(new(Input), v) // it is revised only if release 0.3 wrote other digits
	if !long {
		digits = decimal(float64(f))
	}
	return types.String(in.inPlaceOf(strconv.FormatFloat(float64(f), 'f', -1, 64), digits))
}
