package subscriptions

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// hidden are characters that nobody types into a name on purpose: they come along
// when text is copied from a page, a table or a chat.
const hidden = "\u00a0\u00ad\u200b\u2060\ufeff"

const invisibleText = "contains the invisible character %s: type the value again"

// typed gives a value that events are compared with as their services write it:
// without white space around it and with composed accents. What is hidden within
// is refused, as the value would never match.
func typed(s, at string, v *model.Violations) string {
	t := norm.NFC.String(rest.Trimmed(s))
	if t == "" && s != "" {
		v.Add(at, "must not be blank")
		return s
	}
	checkHidden(t, at, v)
	return t
}

func checkHidden(s, at string, v *model.Violations) {
	if i := strings.IndexAny(s, hidden); i >= 0 {
		v.Add(at, invisibleText, codePoint(s[i:]))
	}
}

func codePoint(s string) string {
	return fmt.Sprintf("U+%04X", []rune(s)[0])
}

// typedList is typed for each value that is not in old.
func typedList(list, old []string, name string, v *model.Violations) []string {
	out := slices.Clone(list)
	for i, s := range out {
		if !slices.Contains(old, s) {
			out[i] = typed(s, rest.ItemPath(name, i), v)
		}
	}
	return out
}

// typedURL is typedAddress for the webhook of a profile.
func typedURL(in *profileIn, prefix string, v *model.Violations) {
	if rest.Given(in.Webhook) && rest.Given(in.Webhook.Value.NotifyURL) {
		typedAddress(&in.Webhook.Value.NotifyURL.Value, prefix+"webhook.notifyUrl", v)
	}
}

// typedAddress takes white space off a URL and refuses what is hidden in it, also at
// its ends: one that is stored changes where requests go.
func typedAddress(u *string, at string, v *model.Violations) {
	*u = strings.TrimSpace(*u)
	if i := strings.IndexFunc(*u, func(r rune) bool { return unicode.Is(unicode.Cf, r) || r == '\u00a0' }); i >= 0 {
		v.Add(at, invisibleText, codePoint((*u)[i:]))
	}
}
