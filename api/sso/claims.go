package sso

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/belfry/fsm/model"
)

// maxClaimNames is how many characters the names of the claims may take in a refusal.
const maxClaimNames = 600

// claims are what the provider says of a person.
type claims struct {
	values map[string]any
	// unverified reports whether an email address was left out.
	unverified bool
}

// UnmarshalJSON reads an ID token or a userinfo.
//
// INV sso-verified-email: an address counts only if the same document says that it is verified.
func (c *claims) UnmarshalJSON(b []byte) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	if err := d.Decode(&c.values); err != nil {
		return err
	}
	if _, given := c.values["email"]; given && text(c.values["email_verified"]) != "true" {
		delete(c.values, "email")
		c.unverified = true
	}
	return nil
}

// supplement adds the claims that c lacks.
func (c *claims) supplement(more claims) {
	for name, value := range more.values {
		if _, has := c.values[name]; !has {
			c.values[name] = value
		}
	}
	c.unverified = (c.unverified || more.unverified) && c.values["email"] == nil
}

// text returns a string, a number or a boolean as a rule writes it, and "" for anything else.
func text(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	case bool:
		return strconv.FormatBool(v)
	}
	return ""
}

var unescapePointer = strings.NewReplacer("~1", "/", "~0", "~")

// has reports whether the claim at a JSON pointer is want, or is a list with want as an element.
func (c *claims) has(pointer, want string) bool {
	var value any = c.values
	for name := range strings.SplitSeq(pointer[1:], "/") {
		object, _ := value.(map[string]any)
		value = object[unescapePointer.Replace(name)]
	}
	if list, ok := value.([]any); ok {
		return slices.ContainsFunc(list, func(element any) bool { return text(element) == want })
	}
	return text(value) == want
}

// displayName is what people know the person by.
func (c *claims) displayName() string {
	for _, claim := range []string{"email", "preferred_username", "name", "sub"} {
		if name := plain(text(c.values[claim]), model.MaxTextLength); name != "" {
			return name
		}
	}
	return "unnamed"
}

// describe tells whoever writes the rules what has arrived, without the values.
func (c *claims) describe() string {
	out := "The provider sent the claims " + plain(strings.Join(slices.Sorted(maps.Keys(c.values)), ", "), maxClaimNames) + "."
	if c.unverified {
		out += " It does not say that the email address is verified, so /email matches nothing."
	}
	if _, overage := c.values["_claim_names"]; overage {
		out += " It left claims out, as Entra ID does with over 200 groups: use app roles and /roles instead."
	}
	return out
}

// plain makes one line of at most limit characters, without any that would hide or reorder others.
func plain(s string, limit int) string {
	runes := []rune(strings.Join(strings.FieldsFunc(s, func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	}), " "))
	return string(runes[:min(len(runes), limit)])
}
