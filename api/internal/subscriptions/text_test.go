package subscriptions

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Values that events are compared with are stored as services write them, or
// refused when they would never match.
func TestTyped(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, in, want, wrong string }{
		{"as it is", "Café de la Gare", "Café de la Gare", ""},
		{"spaces around", " Basel\t", "Basel", ""},
		{"marks of a spreadsheet around", "\u202a+41791234567\u202c", "+41791234567", ""},
		{"decomposed accent", "Zu\u0308rich", "Z\u00fcrich", ""},
		{"space of another script within", "山田\u3000太郎", "山田\u3000太郎", ""},
		{"joiner within", "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645", "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645", ""},
		{"zero width space within", "Ba\u200bsel", "Ba\u200bsel", "U+200B"},
		{"no-break space within", "Basel\u00a0City", "Basel\u00a0City", "U+00A0"},
		{"nothing", "", "", ""},
		{"blank", " \u200b", " \u200b", "must not be blank"},
	} {
		var v model.Violations
		got := typed(c.in, "users[0]", &v)
		said := ""
		if e, _ := rest.AsError(v.Err()); e != nil && len(e.Fields) == 1 {
			said = e.Fields[0].Message
		}
		if got != c.want || (said == "") != (c.wrong == "") || !strings.Contains(said, c.wrong) {
			t.Errorf("%s: %q, %q", c.name, got, said)
		}
		if again := typed(got, "users[0]", &v); again != got {
			t.Errorf("%s: %q becomes %q the second time", c.name, got, again)
		}
	}
}
