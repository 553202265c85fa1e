// Package scheme signs and verifies webhook requests. Each signing [Scheme] is a row of one
// table, and no code special-cases a scheme by name. [Find] looks one up, and [All] lists them.
package scheme

import (
	"cmp"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
)

// Standard is the name of the scheme of Standard Webhooks 1.0.0, whose headers every
// request has.
const Standard = "standard"

// SecretPrefix marks a secret in the serialised form of Standard Webhooks.
const SecretPrefix = "whsec_"

// KeyForm says how a secret becomes a key.
type KeyForm string

// The forms of keys.
const (
	// KeyText is the characters of the secret, a prefix included.
	KeyText KeyForm = "text"
	// KeyBase64 is what the secret says in base64, with or without SecretPrefix.
	KeyBase64 KeyForm = "base64"
	// KeyPrefixed is KeyBase64 for a secret with SecretPrefix, and KeyText for any other.
	KeyPrefixed KeyForm = "prefixed"
)

// The styles in which a payload becomes a form.
const (
	// FormBrackets has a field for each plain value, as qs, PHP and Rails read it: a[b]=1&c[]=2&c[]=3.
	FormBrackets = "BRACKETS"
	// FormRepeated has a field for each member. A list of plain values repeats its name, and
	// any other list or object is JSON: a={"b":1}&c=2&c=3.
	FormRepeated = "REPEATED"
	// FormJSON has the whole payload as JSON in the field payload.
	FormJSON = "JSON"
)

// FormStyles returns the styles of forms.
func FormStyles() []string { return []string{FormBrackets, FormRepeated, FormJSON} }

// Signature describes a header that holds an HMAC.
type Signature struct {
	Header string `json:"header"`
	// Hash is SHA-1 or SHA-256.
	Hash string `json:"hash"`
	// Encoding is hex, in lower case, or base64.
	Encoding string `json:"encoding"`
	// Prefix stands before each signature.
	Prefix string `json:"prefix"`
}

// Header describes a further header that the receivers of a scheme ask for.
type Header struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// Signed marks a value that the signature covers. Any other gives way to a header
	// of the same name that the request already has.
	Signed bool `json:"signed"`
}

// Scheme is one way to sign requests. Text, Lead and the values of Headers are
// templates, in which these stand for the parts of a Message:
//
//	{id} {timestamp} {body} {url} {event}
//	{subject}  the event's name before its first dot
//	{form}     the fields of a form body, each as name and value, sorted
type Scheme struct {
	Name string `json:"name"`
	// Title is the name for people.
	Title string `json:"title"`
	// Text is what is signed.
	Text string  `json:"text"`
	Key  KeyForm `json:"key"`
	// StandardKey is the form of the key of webhook-signature beside this scheme.
	StandardKey KeyForm `json:"standardKey"`
	// Signatures are all sent. The first is the one that receivers verify.
	Signatures []Signature `json:"signatures"`
	// Lead stands once at the start of a signature header.
	Lead string `json:"lead"`
	// Separator stands between the signatures of two secrets. Without one, only one fits.
	Separator string   `json:"separator"`
	Headers   []Header `json:"headers"`
	// BodyHash names the query parameter that takes the SHA-256 of a body that is no form.
	BodyHash string `json:"bodyHash"`
	// FormStyle is the style in which the platform writes forms. It is empty if the platform sends
	// none.
	FormStyle string `json:"formStyle"`

	snippets string // the name of its sections in snippets.txt
}

const (
	sha1Name, sha256Name = "SHA-1", "SHA-256"
	inHex, inBase64      = "hex", "base64"
	standardText         = "{id}.{timestamp}.{body}"
)

var standardHeaders = []Header{{"webhook-id", "{id}", true}, {"webhook-timestamp", "{timestamp}", true}}

// table has every row as the platform's own library verifies it.
var table = []Scheme{
	{
		Name: Standard, Title: "Standard Webhooks", Text: standardText, Key: KeyPrefixed, StandardKey: KeyPrefixed, Separator: " ", snippets: "standard",
		Signatures: []Signature{{"webhook-signature", sha256Name, inBase64, "v1,"}},
		Headers:    standardHeaders,
	},
	{
		Name: "svix", Title: "Svix", Text: standardText, Key: KeyBase64, StandardKey: KeyBase64, Separator: " ", snippets: "svix",
		Signatures: []Signature{{"svix-signature", sha256Name, inBase64, "v1,"}},
		Headers:    []Header{{"svix-id", "{id}", true}, {"svix-timestamp", "{timestamp}", true}},
	},
	{
		Name: "stripe", Title: "Stripe", Text: "{timestamp}.{body}", Key: KeyText, StandardKey: KeyPrefixed, Lead: "t={timestamp},", Separator: ",", snippets: "stripe",
		Signatures: []Signature{{"Stripe-Signature", sha256Name, inHex, "v1="}},
	},
	{
		Name: "github", Title: "GitHub", Text: "{body}", Key: KeyText, StandardKey: KeyPrefixed, FormStyle: FormJSON, snippets: "github",
		Signatures: []Signature{{"X-Hub-Signature-256", sha256Name, inHex, "sha256="}, {"X-Hub-Signature", sha1Name, inHex, "sha1="}},
		Headers:    []Header{{"X-GitHub-Event", "{subject}", false}, {"X-GitHub-Delivery", "{id}", false}},
	},
	{
		Name: "shopify", Title: "Shopify", Text: "{body}", Key: KeyText, StandardKey: KeyPrefixed, snippets: "body",
		Signatures: []Signature{{"X-Shopify-Hmac-Sha256", sha256Name, inBase64, ""}},
		Headers: []Header{
			{"X-Shopify-Topic", "{event}", false},
			{"X-Shopify-Webhook-Id", "{id}", false},
			// A reserved name: receivers call the shop that this header names.
			{"X-Shopify-Shop-Domain", "shop.example", false},
			{"X-Shopify-API-Version", "2026-01", false},
		},
	},
	{
		Name: "twilio", Title: "Twilio", Text: "{url}{form}", Key: KeyText, StandardKey: KeyPrefixed, BodyHash: "bodySHA256", FormStyle: FormRepeated, snippets: "twilio",
		Signatures: []Signature{{"X-Twilio-Signature", sha1Name, inBase64, ""}},
	},
	{
		Name: "base64", Title: "HMAC-SHA256 of the body in base64", Text: "{body}", Key: KeyText, StandardKey: KeyPrefixed, snippets: "body",
		Signatures: []Signature{{"X-Webhook-Signature", sha256Name, inBase64, ""}},
	},
	{
		Name: "polar", Title: "Polar", Text: standardText, Key: KeyText, StandardKey: KeyPrefixed, Separator: " ", snippets: "text",
		Signatures: []Signature{{"webhook-signature", sha256Name, inBase64, "v1,"}},
		Headers:    standardHeaders,
	},
}

// All returns the schemes, Standard first. Their slices are shared and must not be changed.
func All() []Scheme { return slices.Clone(table) }

// Names returns the names of the schemes, Standard first.
func Names() []string {
	names := make([]string, len(table))
	for i, s := range table {
		names[i] = s.Name
	}
	return names
}

// Find returns the scheme with a name, which is Standard if it is empty. A header that
// is not empty becomes the name of its signature header.
func Find(name, header string) (Scheme, bool) {
	i := slices.IndexFunc(table, func(s Scheme) bool { return s.Name == cmp.Or(name, Standard) })
	if i < 0 {
		return Scheme{}, false
	}
	s := table[i]
	if header != "" {
		s.Signatures = slices.Clone(s.Signatures)
		s.Signatures[0].Header = header
	}
	return s, true
}

// Header returns the name of the header that receivers verify.
func (s Scheme) Header() string { return s.Signatures[0].Header }

// Overlaps reports whether a request can carry the signatures of two secrets.
func (s Scheme) Overlaps() bool { return s.Separator != "" }

// Reserves reports whether the scheme sets a header whatever else is configured.
func (s Scheme) Reserves(header string) bool {
	return slices.ContainsFunc(s.Reserved(), func(name string) bool { return strings.EqualFold(name, header) })
}

// Reserved lists the headers that Reserves is true for.
func (s Scheme) Reserved() []string {
	names := make([]string, 0, 4)
	for _, g := range s.Signatures {
		names = append(names, g.Header)
	}
	for _, h := range s.Headers {
		if h.Signed {
			names = append(names, h.Name)
		}
	}
	return names
}

// Needs says what a secret must be like, for a form that some secrets do not have.
func (f KeyForm) Needs() string {
	if f == KeyBase64 {
		return "base64 with + and /, with or without the prefix " + SecretPrefix
	}
	return "base64 with + and / after the prefix " + SecretPrefix
}

// Of returns the key of a secret. The error says what is wrong with the secret, after
// its name, and never repeats it.
func (f KeyForm) Of(secret string) ([]byte, error) {
	encoded, prefixed := strings.CutPrefix(secret, SecretPrefix)
	if f == KeyText || f == KeyPrefixed && !prefixed {
		return []byte(secret), nil
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		key, err = base64.RawStdEncoding.DecodeString(encoded)
	}
	switch {
	case err == nil && len(key) > 0:
		return key, nil
	case f == KeyBase64:
		return nil, errors.New("must be " + f.Needs())
	case strings.ContainsAny(encoded, "-_"):
		// Some libraries skip these two characters and come to another key.
		return nil, errors.New("begins with " + SecretPrefix + ", but the rest contains - or _, which Standard Webhooks libraries cannot decode: use base64 with + and /")
	}
	return nil, errors.New("begins with " + SecretPrefix + ", but the rest is not base64: correct it, or use a secret without this prefix")
}

// StandardKeyOf returns the key with which a secret of this scheme signs webhook-signature:
// that of StandardKey, or its characters if it does not have that form.
func (s Scheme) StandardKeyOf(secret string) []byte {
	if key, err := s.StandardKey.Of(secret); err == nil {
		return key
	}
	return []byte(secret)
}
