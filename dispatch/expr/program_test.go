package expr

import (
	"sync"
	"testing"
)

// What cel-go builds on first use must be there before requests share a language. The race
// detector sees that once for each language, so the test makes its own.
func TestNewLanguage_firstUsesAtOnce(t *testing.T) {
	t.Parallel()
	for range 20 {
		env, start := newLanguage(), make(chan struct{})
		var all sync.WaitGroup
		for source, want := range map[string]string{
			`payload.a.all(x, x > 1)`:        "",
			`payload.a.map(x, x.trim())`:     "",
			`paylod.a`:                       "undeclared reference to 'paylod'",
			`math.abs(payload.a)`:            "undeclared reference to 'math",
			`payload.a.exists(x, x == text)`: "undeclared reference to 'text'",
		} {
			parsed, err := parse(env, source)
			wantError(t, source, err, "")
			all.Go(func() {
				<-start
				_, issues := env.Check(parsed)
				wantError(t, source, firstIssue(issues), want)
				_, err := env.Program(parsed)
				wantError(t, source, err, "")
			})
		}
		close(start)
		all.Wait()
	}
}
