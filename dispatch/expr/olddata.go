package expr

// Release 0.2 (build 033c351) stored expressions that only its own language may accept.

import (
	"sync"

	"cel.dev/cel-go/cel"
)

// releasedLanguage is CEL with its string functions and optional members, which is all that
// release 0.2 has.
var releasedLanguage = sync.OnceValue(func() *cel.Env { return newLanguage() })

func checkReleased(source string) (*cel.Ast, error) {
	parsed, err := parse(releasedLanguage(), source)
	if err != nil {
		return nil, err
	}
	checked, issues := releasedLanguage().Check(parsed)
	return checked, firstIssue(issues)
}
