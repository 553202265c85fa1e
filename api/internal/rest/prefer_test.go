package rest

import (
	"strings"
	"testing"
)

func TestPreference_severalHeaders(t *testing.T) {
	t.Parallel()
	if got := Preference([]string{"wait=1", "handling=lenient", "handling=strict"}, "handling"); got != "lenient" {
		t.Errorf("they ask for %q", got)
	}
}

// Nothing inside a quoted string is a preference.
func FuzzPreference(f *testing.F) {
	for _, seed := range []string{"", ",handling=strict", `",handling=strict,"`, `\`, `;handling=strict`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		Preference([]string{text}, "handling")
		header := `note="` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `", handling=lenient`
		if got := Preference([]string{header}, "handling"); got != "lenient" {
			t.Errorf("%s asks for %q", header, got)
		}
	})
}
