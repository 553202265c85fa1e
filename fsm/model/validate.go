package model

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits of shape. Those of the contract carry its section, the others are
// belfry's own.
const (
	MaxListItems     = 255  // contract 1.3: events, criteria, resources, users
	MaxTextLength    = 255  // contract 1.3, 1.9: names, criteria, credentials
	MaxURLLength     = 2048 // webhook.notifyUrl; workflow services put a signature into theirs
	MaxURLReleased   = 512  // the same below LevelTwo, and in contract 1.8
	MaxTokenURL      = 255  // contract 1.9: credentials.tokenUrl
	MaxKeywordLength = 50   // contract 3.271.0: characters
	MaxRegexLength   = 255
	MaxRefreshToken  = 16 << 10 // characters; those of some authorization servers have several thousand
	MaxHeaders       = 64       // headers of a profile, and secret headers of a setting
	MaxHeaderName    = 255      // characters
	MaxHeaderValue   = 4096     // characters
	MaxRetrySchedule = 100      // waits of a custom retry policy
	MaxRetryWait     = 7 * 24 * 60 * 60
	MaxRetryAttempts = 1000
	MaxRetryAge      = 31 * 24 * 60 * 60
)

// ValidateSubscriptionOn records what is wrong with the shape of s on a channel with so many
// declared event types, by the names of the wire. The zero Channel is an unknown one. Prefix is the
// JSON path of the object in the request, "" at the top. Whether the profile exists and whether the
// channel knows the events is not shape and is not checked here.
func ValidateSubscriptionOn(ch Channel, declared int, s Subscription, prefix string, v *Violations) {
	p := path(prefix)
	v.check(p.of("subscriptionId"), CheckID(s.ID))
	known := ch.Name != ""
	if !known {
		v.Add(p.of("channel"), "must be a channel from the catalogue")
	}
	if s.Name != "" {
		v.check(p.of("name"), CheckText(s.Name, 1, MaxTextLength))
	}
	if s.ProfileID != "" {
		v.check(p.of("profile.profileId"), CheckID(s.ProfileID))
	}
	if most := ch.maxSubscribed(declared); len(s.Events) > most {
		v.Add(p.of("events"), "must have at most %d items", most)
	} else {
		for i, e := range s.Events {
			at := p.item("events", i)
			v.check(at, CheckText(e.Event, 1, MaxTextLength))
			if ch.Own && strings.Contains(e.Event, "*") {
				v.check(at, CheckEventPattern(e.Event))
			}
			if e.Format == "" {
				continue
			}
			v.check(at+".format", CheckText(e.Format, 1, MaxTextLength))
			if known && !ch.FormatAware {
				v.Add(at, "this channel takes event names only, without a format")
			}
		}
	}
	if v.listSize(p.of("criteria"), len(s.Criteria)) {
		for i, c := range s.Criteria {
			at := p.item("criteria", i)
			v.check(at+".applicationId", CheckText(c.ApplicationID, 0, MaxTextLength))
			v.check(at+".entityId", CheckText(c.EntityID, 0, MaxTextLength))
			v.check(at+".callsConfigurationId", CheckText(c.CallsConfigurationID, 0, MaxTextLength))
		}
	}
	v.texts(p, "resources", s.Resources)
	v.texts(p, "users", s.Users)
	v.expression(p.of("filter"), s.Filter)
	v.check(p.of("subscriptionGroupId"), CheckText(s.GroupID, 0, MaxTextLength))
	if s.AllAccounts && s.Channel != ChannelNotices {
		v.Add(p.of("allAccounts"), "is allowed only on the channel of notices: leave it out")
	}
	if v.listSize(p.of("keywords"), len(s.Keywords)) {
		for i, k := range s.Keywords {
			v.check(p.item("keywords", i), CheckText(k, 0, MaxKeywordLength))
		}
	}
}

// ValidateProfile records what is wrong with the shape of pr, by the names of
// the wire. A number that is 0 counts as not set.
func ValidateProfile(pr Profile, prefix string, v *Violations) {
	ValidateProfileURL(pr, prefix, MaxURLLength, v)
}

// ValidateProfileURL is ValidateProfile with another limit of the webhook's URL.
func ValidateProfileURL(pr Profile, prefix string, maxURL int, v *Violations) {
	p := path(prefix)
	v.check(p.of("profileId"), CheckID(pr.ID))
	v.delivery(p, pr, maxURL)
	v.check(p.of("webhook.contentType"), checkContentType(pr.ContentType))
	if pr.SecurityID != "" {
		v.check(p.of("security.authId"), CheckID(pr.SecurityID))
	}
	if pr.CertificateID != "" {
		v.check(p.of("clientCertificateId"), CheckID(pr.CertificateID))
	}
	for _, f := range profileFields {
		if f.Max != 0 {
			v.number(p.of(f.Name), int(f.Of(&pr).Int()), f.Min, f.Max)
		}
	}
	for i, proto := range pr.EnabledSSLProtocols {
		if i >= MaxListItems {
			break // every further one is a repetition of one of the two
		}
		switch {
		case proto != "TLSv1.2" && proto != "TLSv1.3":
			v.Add(p.item("enabledSSLProtocols", i), "must be TLSv1.2 or TLSv1.3")
		case slices.Contains(pr.EnabledSSLProtocols[:i], proto):
			v.Add(p.item("enabledSSLProtocols", i), "must not be repeated")
		}
	}
	ValidateHeaders(pr.Headers, prefix, v)
	for _, f := range profileFields {
		if f.check != nil {
			v.check(p.of(f.Name), f.check(f.Of(&pr).String()))
		}
	}
	v.expression(p.of("transform"), pr.Transform)
	v.shape(p, pr)
	if pr.Retry != nil {
		validateRetry(*pr.Retry, p.of("retry"), v)
	}
	switch pr.Ordering {
	case "", OrderingNone, OrderingKey, OrderingStrict:
	default:
		v.Add(p.of("ordering"), "must be one of NONE, KEY, STRICT")
	}
	v.check(p.of("disabledReason"), CheckText(pr.DisabledReason, 0, MaxTextLength))
	v.authorities(p.of("caCertificates"), pr.CACertificates)
}

func validateRetry(r Retry, prefix string, v *Violations) {
	p := path(prefix)
	switch r.Policy {
	case RetryInfobip, RetryStandard:
		if len(r.Schedule) > 0 {
			v.Add(p.of("schedule"), "is allowed only with the custom policy")
		}
	case RetryCustom:
		if n := len(r.Schedule); n < 1 || n > MaxRetrySchedule {
			v.Add(p.of("schedule"), "must contain between 1 and %d delays in seconds", MaxRetrySchedule)
			break
		}
		for i, s := range r.Schedule {
			if s < 1 || s > MaxRetryWait {
				v.Add(p.item("schedule", i), "must be between 1 and %d seconds", MaxRetryWait)
			}
		}
	default:
		v.Add(p.of("policy"), "must be a known policy, such as standard or custom")
	}
	if r.MaxAttempts < 0 || r.MaxAttempts > MaxRetryAttempts {
		v.Add(p.of("maxAttempts"), "must be between 0 and %d", MaxRetryAttempts)
	}
	if r.MaxAgeSeconds < 0 || r.MaxAgeSeconds > MaxRetryAge {
		v.Add(p.of("maxAge"), "must be between 0 and %d seconds", MaxRetryAge)
	}
}

// The grants of an OAUTH setting.
const (
	GrantClientCredentials = "client_credentials"
	GrantPassword          = "password"
	GrantRefreshToken      = "refresh_token"
)

// ValidateSecurity records what is wrong with the shape of s, by the names of
// the wire. A secret counts as given when s.Secrets holds an envelope for it
// or plain a value that is not empty; values are looked at only in plain, and
// no message ever repeats one.
func ValidateSecurity(s Security, plain map[SecretField]Secret, prefix string, v *Violations) {
	p := path(prefix)
	v.check(p.of("authId"), CheckID(s.ID))
	v.hosts(p, s.Hosts)
	c := path(p.of("credentials"))
	has := func(f SecretField) bool {
		if x, ok := plain[f]; ok {
			return !x.IsZero()
		}
		return len(s.Secrets[f]) > 0
	}
	need := func(f SecretField) {
		if !has(f) {
			v.Add(c.of(string(f)), "must not be empty")
		}
	}
	switch s.Type {
	case CredentialsBasic:
		v.check(c.of("username"), CheckText(s.Username, 1, MaxTextLength))
		if strings.Contains(s.Username, ":") {
			v.Add(c.of("username"), "must not contain a colon, because Basic authentication does not allow it")
		}
		need(FieldPassword)
	case CredentialsHMAC:
		need(FieldSecretKey)
		if !slices.Contains(HMACAlgorithms(), s.Algorithm) {
			v.Add(c.of("algorithm"), "must be one of %s", joined(HMACAlgorithms()))
		}
		if s.HeaderName != "" {
			v.check(c.of("headerName"), checkHeaderName(s.HeaderName))
		}
		if s.Encoding != "" && s.Encoding != "hex" && s.Encoding != "base64" {
			v.Add(c.of("encoding"), "must be hex or base64")
		}
		if has(FieldPreviousSecretKey) && s.PreviousUntil.IsZero() {
			v.Add(c.of("previousSecretKeyValidUntil"), "is required with a previous secret key")
		}
	case CredentialsOAuth:
		validateOAuth(s, c, need, v)
	case CredentialsCustom:
		if len(secretHeaders(s, plain)) == 0 {
			v.Add(c.of("headers"), "must contain at least one header")
		}
	default:
		v.Add(p.of("type"), "must be one of BASIC, HMAC, OAUTH, CUSTOM")
		return
	}
	validateSecrets(s, plain, c, v)
}

func validateOAuth(s Security, c path, need func(SecretField), v *Violations) {
	v.check(c.of("tokenUrl"), CheckURL(s.TokenURL, MaxTokenURL))
	switch s.GrantType {
	case GrantClientCredentials:
	case GrantPassword:
		v.check(c.of("username"), CheckText(s.Username, 1, MaxTextLength))
		need(FieldPassword)
	case GrantRefreshToken:
		need(FieldRefreshToken)
	default:
		v.Add(c.of("grantType"), "must be one of client_credentials, password, refresh_token")
	}
	if s.GrantType != GrantPassword {
		v.check(c.of("username"), CheckText(s.Username, 0, MaxTextLength))
	}
	v.check(c.of("clientId"), CheckText(s.ClientID, 0, MaxTextLength))
	v.check(c.of("scope"), CheckText(s.Scope, 0, MaxTextLength))
	v.check(c.of("resource"), CheckText(s.Resource, 0, MaxTextLength))
	v.tokenRequest(s, c)
}

// validateSecrets checks the names of all secrets and the clear values.
func validateSecrets(s Security, plain map[SecretField]Secret, c path, v *Violations) {
	for _, f := range secretFields(s, plain) {
		if _, isHeader := f.HeaderName(); isHeader {
			continue
		}
		if !BelongsTo(f, s.Type) {
			v.Add(c.of(string(f)), "does not belong to credentials of type %s", s.Type)
		} else if x, ok := plain[f]; ok && !x.IsZero() {
			v.check(c.of(string(f)), CheckText(x.Reveal(), 1, maxSecret(f)))
		}
	}
	names := secretHeaders(s, plain)
	if len(names) > 0 && !BelongsTo(HeaderField("any"), s.Type) {
		v.Add(c.of("headers"), "do not belong to credentials of type %s", s.Type)
		return
	}
	v.headers(c.of("headers"), names, func(name string) (string, bool) {
		x, ok := plain[HeaderField(name)]
		return x.Reveal(), ok
	})
}

// ValidateSecretValue records what is wrong with one clear secret value by
// itself. Prefix is the JSON path of the credentials. An empty value is wrong
// but for headers; null is what clears a secret.
func ValidateSecretValue(f SecretField, plain Secret, prefix string, v *Violations) {
	c := path(prefix)
	if name, ok := strings.CutPrefix(string(f), "header:"); ok {
		v.headers(c.of("headers"), []string{name}, func(string) (string, bool) { return plain.Reveal(), true })
		return
	}
	v.check(c.of(string(f)), CheckText(plain.Reveal(), 1, maxSecret(f)))
}

// HMACAlgorithms returns the algorithms of the contract in its order.
func HMACAlgorithms() []HMACAlgorithm {
	return []HMACAlgorithm{HMACMD5, HMACSHA1, HMACSHA224, HMACSHA256, HMACSHA384, HMACSHA512}
}

// BelongsTo reports whether credentials of type t have the secret f.
func BelongsTo(f SecretField, t CredentialsType) bool {
	if _, ok := f.HeaderName(); ok {
		return t == CredentialsOAuth || t == CredentialsCustom
	}
	switch f {
	case FieldPassword:
		return t == CredentialsBasic || t == CredentialsOAuth
	case FieldSecretKey, FieldPreviousSecretKey:
		return t == CredentialsHMAC
	case FieldClientSecret, FieldRefreshToken:
		return t == CredentialsOAuth
	case FieldPrivateKey, FieldSigningSecret, FieldSearch:
		return false // a certificate's, a profile's, an erasure's
	}
	return false
}

// DropForeign clears what does not belong to the type of s, so that nothing of
// an earlier type stays behind.
func (s *Security) DropForeign() {
	if s.Type != CredentialsHMAC {
		s.Algorithm, s.HeaderName, s.Encoding = "", "", ""
		s.PreviousUntil = Security{}.PreviousUntil
	}
	if s.Type != CredentialsOAuth {
		s.TokenURL, s.GrantType, s.ClientID, s.Scope, s.Resource = "", "", "", "", ""
		s.Audience, s.Parameters, s.ClientAuthMethod = "", nil, ""
		if s.Type != CredentialsBasic {
			s.Username = ""
		}
	}
	if s.GrantType != GrantRefreshToken {
		s.Renewing, s.RefreshIndex = "", 0
	}
	maps.DeleteFunc(s.Secrets, func(f SecretField, _ Sealed) bool { return !BelongsTo(f, s.Type) })
}

func secretFields(s Security, plain map[SecretField]Secret) []SecretField {
	all := map[SecretField]bool{}
	for f := range s.Secrets {
		all[f] = true
	}
	for f, x := range plain {
		all[f] = !x.IsZero() || strings.HasPrefix(string(f), "header:")
	}
	maps.DeleteFunc(all, func(_ SecretField, keep bool) bool { return !keep })
	return slices.Sorted(maps.Keys(all))
}

func secretHeaders(s Security, plain map[SecretField]Secret) []string {
	var names []string
	for _, f := range secretFields(s, plain) {
		if name, ok := strings.CutPrefix(string(f), "header:"); ok {
			names = append(names, name)
		}
	}
	return names
}

// CheckURL says what is wrong with the shape of a webhook or token URL of at
// most maxLen characters, or "": absolute, http or https, with a host, without
// user information and fragment. Whether it may be dialled is for the dialer.
func CheckURL(raw string, maxLen int) string {
	if msg := CheckText(raw, 1, maxLen); msg != "" {
		return msg
	}
	if strings.ContainsAny(raw, " \\") {
		return "must not contain spaces or backslashes"
	}
	u, err := url.Parse(raw)
	switch {
	case err != nil && !strings.Contains(raw, "://"): // a port behind a host or an address
		return "must begin with https:// or http://"
	case err != nil:
		return "must be a URL" // the parser's text repeats the URL
	case u.Scheme != "http" && u.Scheme != "https":
		return "must begin with https:// or http://"
	case u.Opaque != "" || u.Hostname() == "":
		return "must include a host"
	case u.User != nil:
		return "must not contain a user name or password: use authentication settings"
	case u.Fragment != "" || strings.Contains(raw, "#"):
		return "must not contain a fragment"
	}
	if port := u.Port(); port != "" || strings.HasSuffix(u.Host, ":") {
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return "must have a port between 1 and 65535"
		}
	}
	return ""
}

func checkContentType(s string) string {
	if s == "" {
		return ""
	}
	if msg := CheckText(s, 1, MaxTextLength); msg != "" {
		return msg
	}
	if t := mediaType(s); t != "application/json" && t != "application/xml" && t != ContentTypeForm {
		return "must be application/json, application/xml or " + ContentTypeForm
	}
	return ""
}

func checkRegex(s string) string {
	if s == "" {
		return ""
	}
	if !utf8.ValidString(s) || utf8.RuneCountInString(s) > MaxRegexLength {
		return "must be at most " + strconv.Itoa(MaxRegexLength) + " characters long"
	}
	if _, err := regexp.Compile(s); err != nil {
		return "must be a regular expression in RE2 syntax"
	}
	return ""
}

func (v *Violations) check(field, msg string) {
	if msg != "" {
		v.Add(field, "%s", msg)
	}
}

func (v *Violations) listSize(field string, n int) bool {
	if n > MaxListItems {
		v.Add(field, "must have at most %d items", MaxListItems)
		return false
	}
	return true
}

func (v *Violations) texts(p path, name string, list []string) {
	if !v.listSize(p.of(name), len(list)) {
		return
	}
	for i, s := range list {
		v.check(p.item(name, i), CheckText(s, 0, MaxTextLength))
	}
}

func (v *Violations) number(field string, n, lo, hi int) {
	if n != 0 && (n < lo || n > hi) {
		v.Add(field, "must be between %d and %d", lo, hi)
	}
}

// path is the JSON path of an object, "" for the top.
type path string

func (p path) of(name string) string {
	if p == "" {
		return name
	}
	return strings.TrimSuffix(string(p), ".") + "." + name
}

func (p path) item(name string, i int) string { return p.of(name) + "[" + strconv.Itoa(i) + "]" }

func joined[T ~string](list []T) string {
	s := make([]string, len(list))
	for i, x := range list {
		s[i] = string(x)
	}
	return strings.Join(s, ", ")
}
