package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// securityFields is the view of an authentication setting's form fields, either on their own page
// or inside a profile's form (Inline).
type securityFields struct {
	Form   *web.Form
	Prefix string
	Inline bool
	// Edit reports whether the setting exists, in which case an empty secret keeps the stored one.
	Edit bool
}

// N returns the name of a field with its prefix.
func (s securityFields) N(name string) string { return s.Prefix + name }

// SecretHint returns the hint of a secret field. When editing, it explains the effect of leaving
// the field empty.
func (s securityFields) SecretHint() string {
	if s.Edit {
		return "hint=Leave empty to keep the current value. Changing the type clears all secrets."
	}
	return "hint=Stored encrypted and masked when shown."
}

// HostsHint returns the hint of the field that restricts the credentials to certain hosts.
func (s securityFields) HostsHint() string {
	hint := "hint=Credentials are only sent to these hosts. One per line; *.example.com allows all subdomains. Leave empty to allow any host."
	if s.Edit {
		hint += " Adding a host requires the security:reveal scope, or entering all secrets again."
	}
	return hint
}

// Types returns the authentication types.
func (s securityFields) Types() []web.Option {
	return []web.Option{
		{Value: string(model.CredentialsBasic), Label: "Basic: username and password"},
		{Value: string(model.CredentialsHMAC), Label: "HMAC: signed requests"},
		{Value: string(model.CredentialsOAuth), Label: "OAuth 2: access token"},
		{Value: string(model.CredentialsCustom), Label: "Custom: secret headers"},
	}
}

// Algorithms returns the hash algorithms for HMAC.
func (s securityFields) Algorithms() []web.Option {
	var out []web.Option
	for _, a := range model.HMACAlgorithms() {
		out = append(out, web.Option{Value: string(a), Label: string(a)})
	}
	return out
}

// Encodings returns the encodings of an HMAC signature.
func (s securityFields) Encodings() []web.Option {
	return []web.Option{{Value: "", Label: "Default"}, {Value: "hex", Label: "hex"}, {Value: "base64", Label: "base64"}}
}

// Grants returns the OAuth grant types.
func (s securityFields) Grants() []web.Option {
	return web.OptionsOf(model.GrantClientCredentials, model.GrantPassword, model.GrantRefreshToken)
}

// ClientAuth returns the methods by which the client authenticates at the token endpoint.
func (s securityFields) ClientAuth() []web.Option {
	return []web.Option{
		{Value: "", Label: "Automatic"},
		{Value: model.ClientSecretPost, Label: "Request body (client_secret_post)"},
		{Value: model.ClientSecretBasic, Label: "HTTP Basic (client_secret_basic)"},
		{Value: model.ClientSecretBasicUnencoded, Label: "HTTP Basic, not URL-encoded"},
		{Value: model.TLSClientAuth, Label: "Client certificate (tls_client_auth)"},
	}
}

// offers reports whether the form shows a credentials field for the chosen grant type and client
// authentication. It mirrors the rules in the kit's setup.css. Hidden fields are not stored.
func offers(f *web.Form, prefix, name string) bool {
	if f.Text(prefix+"type") != string(model.CredentialsOAuth) {
		return true
	}
	grant := f.Text(prefix + "credentials.grantType")
	switch name {
	case "username", "password":
		return grant == model.GrantPassword
	case "refreshToken":
		return grant == model.GrantRefreshToken
	case "clientSecret":
		return f.Text(prefix+"credentials.clientAuthMethod") != model.TLSClientAuth
	}
	return true
}

// secretFields are the credentials that are never sent back.
var secretFields = []string{"password", "secretKey", "previousSecretKey", "clientSecret", "refreshToken"}

func securityFieldNames(prefix string) []string {
	names := []string{prefix + "authId", prefix + "type", prefix + "hosts"}
	for _, n := range []string{"username", "algorithm", "headerName", "encoding", "tokenUrl", "grantType", "clientId", "scope", "resource", "audience", "parameters", "clientAuthMethod", "headers"} {
		names = append(names, prefix+"credentials."+n)
	}
	for _, n := range secretFields {
		names = append(names, prefix+"credentials."+n)
	}
	return names
}

// forgetSecrets clears the secrets from a form that is shown again, and asks the user to enter each
// again, because an empty field would keep the stored secret. Secret headers keep their names and,
// when editing, their masked values.
func forgetSecrets(f *web.Form, prefix string, edit bool) {
	inUse := prefix == "" || f.Text(strings.TrimSuffix(prefix, "security.")+"securityMode") == modeNew
	askAgain := func(name string, secret model.SecretField) {
		if inUse && model.BelongsTo(secret, model.CredentialsType(f.Text(prefix+"type"))) && len(f.Errors(name)) == 0 {
			f.AddError(name, "Enter this secret again. It was cleared for security.")
		}
	}
	for _, n := range secretFields {
		name := prefix + "credentials." + n
		if f.Value(name) != "" && offers(f, prefix, n) {
			askAgain(name, model.SecretField(n))
		}
		f.Forget(name)
	}
	name, typed := prefix+"credentials.headers", web.NewForm()
	typed.Set(name, f.Value(name))
	kept := typed.Headers(name)
	for key, value := range kept {
		if value != "" && (!edit || value != model.SecretMask) {
			kept[key] = ""
			askAgain(name, model.HeaderField(key))
		}
	}
	f.SetPairs(name, kept)
}

// secretHeaders parses the secret headers of an authentication setting. A header without a value,
// as forgetSecrets leaves it, is an error.
func secretHeaders(f *web.Form, name string) map[string]string {
	headers := f.Headers(name)
	for _, key := range web.SortedKeys(headers) {
		if headers[key] == "" {
			f.AddError(name, "Enter the value of the header "+key+", or remove its line.")
		}
	}
	return headers
}

// fillSecurity fills the form from an authentication setting. The API has masked its secret headers.
func fillSecurity(f *web.Form, s client.Security) {
	f.Set("authId", s.AuthID)
	f.Set("type", s.Type)
	f.SetLines("hosts", s.Hosts)
	c := credentialsOf(s)
	for name, value := range map[string]string{
		"username": c.Username, "algorithm": cmp.Or(c.Algorithm, string(model.HMACSHA256)), "headerName": c.HeaderName, "encoding": c.Encoding, "tokenUrl": c.TokenURL, "grantType": cmp.Or(c.GrantType, model.GrantClientCredentials),
		"clientId": c.ClientID, "scope": c.Scope, "resource": c.Resource,
		"audience": c.Audience, "clientAuthMethod": c.ClientAuthMethod,
	} {
		f.Set("credentials."+name, value)
	}
	f.SetPairs("credentials.headers", c.Headers)
	f.SetPairs("credentials.parameters", c.Parameters)
}

func credentialsOf(s client.Security) client.Credentials {
	return *cmp.Or(s.Credentials, &client.Credentials{})
}

// securityOf returns the authentication setting entered in the form, with only the fields of its type.
func securityOf(f *web.Form, prefix string) client.Security {
	offered := func(read func(string) string) func(string) string {
		return func(name string) string {
			if !offers(f, prefix, name) {
				return ""
			}
			return read(prefix + "credentials." + name)
		}
	}
	t, secret := offered(f.Text), offered(f.Value)
	s := client.Security{AuthID: f.Text(prefix + "authId"), Type: f.Text(prefix + "type"), Hosts: f.Lines(prefix + "hosts"), Credentials: &client.Credentials{}}
	switch model.CredentialsType(s.Type) {
	case model.CredentialsBasic:
		*s.Credentials = client.Credentials{Username: t("username"), Password: secret("password")}
	case model.CredentialsHMAC:
		*s.Credentials = client.Credentials{SecretKey: secret("secretKey"), Algorithm: cmp.Or(t("algorithm"), string(model.HMACSHA256)), HeaderName: t("headerName"), Encoding: t("encoding")}
	case model.CredentialsOAuth:
		*s.Credentials = client.Credentials{
			TokenURL: t("tokenUrl"), GrantType: t("grantType"), ClientID: t("clientId"), ClientSecret: secret("clientSecret"), Scope: t("scope"), Resource: t("resource"),
			Username: t("username"), Password: secret("password"), RefreshToken: secret("refreshToken"), Headers: secretHeaders(f, prefix+"credentials.headers"),
			Audience: t("audience"), Parameters: f.Parameters(prefix + "credentials.parameters"), ClientAuthMethod: t("clientAuthMethod"),
		}
	case model.CredentialsCustom:
		s.Credentials.Headers = secretHeaders(f, prefix+"credentials.headers")
	}
	return s
}

// securityChange is the update of an authentication setting. An empty secret keeps the stored one;
// any other empty field is cleared.
type (
	securityChange struct {
		Type        string              `json:"type"`
		Hosts       model.Opt[[]string] `json:"hosts,omitzero"`
		Credentials credentialsChange   `json:"credentials" edit:"members"`
	}
	credentialsChange struct {
		Username     model.Opt[string]            `json:"username,omitzero"`
		Algorithm    model.Opt[string]            `json:"algorithm,omitzero"`
		HeaderName   model.Opt[string]            `json:"headerName,omitzero"`
		Encoding     model.Opt[string]            `json:"encoding,omitzero"`
		TokenURL     model.Opt[string]            `json:"tokenUrl,omitzero"`
		GrantType    model.Opt[string]            `json:"grantType,omitzero"`
		ClientID     model.Opt[string]            `json:"clientId,omitzero"`
		Scope        model.Opt[string]            `json:"scope,omitzero"`
		Resource     model.Opt[string]            `json:"resource,omitzero"`
		Headers      model.Opt[map[string]string] `json:"headers,omitzero"`
		Audience     model.Opt[string]            `json:"audience,omitzero"`
		Parameters   model.Opt[map[string]string] `json:"parameters,omitzero"`
		ClientAuth   model.Opt[string]            `json:"clientAuthMethod,omitzero"`
		Password     model.Opt[string]            `json:"password,omitzero"`
		SecretKey    string                       `json:"secretKey,omitempty"`
		ClientSecret model.Opt[string]            `json:"clientSecret,omitzero"`
		RefreshToken model.Opt[string]            `json:"refreshToken,omitzero"`
		// PreviousUntil is the time until which the key that SecretKey replaces also signs.
		PreviousUntil model.Opt[time.Time] `json:"previousSecretKeyValidUntil,omitzero"`
	}
)

// editedSecurity returns an update with only the fields that the user changed, or with all fields
// if the type changed.
func editedSecurity(v *web.Visit, f *web.Form, id string) (securityChange, error) {
	s, err := v.API.Security(v.Ctx(), id, client.Read{})
	if err != nil {
		return securityChange{}, err
	}
	if f.Text("type") != s.Type { // nothing of the earlier type stays
		u := changeOf(f)
		headers := &u.Credentials.Headers
		maps.DeleteFunc(headers.Value, func(_, value string) bool { return value == model.SecretMask })
		if len(headers.Value) == 0 {
			*headers = model.Opt[map[string]string]{}
		}
		return u, nil
	}
	u := web.Edited(f, securityChange{Type: s.Type}, func(f *web.Form) { fillSecurity(f, s) }, changeOf)
	if s.Type == string(model.CredentialsOAuth) {
		f.Unchanged = false // saving discards the access tokens
		u.Credentials.clearHidden(f)
	}
	return u, nil
}

// clearHidden clears the fields that do not belong to a newly chosen grant type or client authentication.
func (c *credentialsChange) clearHidden(f *web.Form) {
	for name, x := range map[string]struct {
		member *model.Opt[string]
		chosen bool
	}{
		"username": {&c.Username, c.GrantType.Set}, "password": {&c.Password, c.GrantType.Set},
		"refreshToken": {&c.RefreshToken, c.GrantType.Set}, "clientSecret": {&c.ClientSecret, c.ClientAuth.Set},
	} {
		if x.chosen && !offers(f, "", name) {
			*x.member = model.Null[string]()
		}
	}
}

// ifTyped returns an update of a secret that is unset if secret is empty, so that the stored one is kept.
func ifTyped(secret string) model.Opt[string] {
	return model.Opt[string]{Set: secret != "", Value: secret}
}

func changeOf(f *web.Form) securityChange {
	s := securityOf(f, "")
	c := s.Credentials
	u := securityChange{Type: s.Type, Hosts: model.Null[[]string](), Credentials: credentialsChange{
		Password: ifTyped(c.Password), SecretKey: c.SecretKey, ClientSecret: ifTyped(c.ClientSecret), RefreshToken: ifTyped(c.RefreshToken),
	}}
	if len(s.Hosts) > 0 {
		u.Hosts = model.Some(s.Hosts)
	}
	x := &u.Credentials
	switch model.CredentialsType(s.Type) {
	case model.CredentialsBasic:
		x.Username = model.Some(c.Username)
	case model.CredentialsHMAC:
		x.Algorithm, x.HeaderName, x.Encoding = model.Some(c.Algorithm), web.OrNull(c.HeaderName), web.OrNull(c.Encoding)
	case model.CredentialsOAuth:
		x.TokenURL, x.GrantType, x.ClientID, x.Scope, x.Resource = model.Some(c.TokenURL), model.Some(c.GrantType), web.OrNull(c.ClientID), web.OrNull(c.Scope), web.OrNull(c.Resource)
		x.Username, x.Headers = web.OrNull(c.Username), model.Null[map[string]string]()
		x.Audience, x.ClientAuth, x.Parameters = web.OrNull(c.Audience), web.OrNull(c.ClientAuthMethod), model.Null[map[string]string]()
		if len(c.Parameters) > 0 {
			x.Parameters = model.Some(c.Parameters)
		}
	case model.CredentialsCustom:
		x.Headers = model.Null[map[string]string]()
	}
	if len(c.Headers) > 0 {
		x.Headers = model.Some(c.Headers)
	}
	return u
}

// putSecurity sends an update as a raw request, because the client's update type cannot express null.
func putSecurity(ctx context.Context, v *web.Visit, id string, u any) error {
	return v.API.Do(ctx, http.MethodPut, "/subscriptions/1/security/"+url.PathEscape(id), u, nil)
}

// generateSecret returns an HMAC key of 256 random bits.
func generateSecret() string {
	var b [32]byte
	_, _ = rand.Read(b[:]) // never fails
	return base64.RawURLEncoding.EncodeToString(b[:])
}
