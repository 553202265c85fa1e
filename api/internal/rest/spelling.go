package rest

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

const (
	// ParamDryRun asks for the outcome of a change without making it.
	ParamDryRun = "dryRun"
	// ParamConsistency lets a read accept stale state.
	ParamConsistency = "consistency"
	// minTypoLength is the length from which a name with one wrong letter is no other word.
	minTypoLength = 6
)

// folded is a name without case and separators.
func folded(name string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}

// alike reports whether two folded names are the same but for one letter that is missing, added,
// wrong, or swapped with the next.
func alike(a, known string) bool {
	if a == known || len(known) < minTypoLength {
		return a == known
	}
	b := known
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" {
		return len(a)+len(b) == 1
	}
	swapped := len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] && a[2:] == b[2:]
	return swapped || a[1:] == b || a == b[1:] || a[1:] == b[1:]
}

// meansAccount reports whether the name of a parameter, header or member is a spelling of
// ParamAccount or HeaderAccount.
func meansAccount(name string) bool {
	name = folded(name)
	for _, prefix := range []string{"x", "ce", "belfry"} {
		name = strings.TrimPrefix(name, prefix)
	}
	return alike(name, "accountid") || alike(name, "account")
}

// checkSpelling refuses a change with a parameter that would be ignored although it was meant to
// count: a known one in another spelling, or a dry run of what has none.
func (r *Request) checkSpelling() error {
	if len(r.Query) == 0 || !r.Route.Changes() {
		return nil
	}
	known := slices.Clip(r.Route.Params)
	if r.Route.Linearize {
		known = append(known, ParamConsistency)
	}
	var v model.Violations
	for _, name := range slices.Sorted(maps.Keys(r.Query)) {
		like := func(k string) bool { return alike(folded(name), folded(k)) }
		switch i := slices.IndexFunc(known, like); {
		case slices.Contains(known, name):
		case i >= 0:
			v.Add(strictjson.SafeName(name), "is not a known parameter and would be ignored: use %s", known[i])
		case like(ParamDryRun) && !slices.Equal(r.Query[name], []string{"false"}):
			v.Add(strictjson.SafeName(name), "is not supported by this operation: omit it to make the change")
		}
	}
	return v.Err()
}
