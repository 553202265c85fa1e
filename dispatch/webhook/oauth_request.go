package webhook

import (
	"cmp"
	"context"
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// What to do about a token request that was refused.
const (
	textNewRefreshToken = ": the refresh token has expired, was revoked or was used elsewhere; enter a new one in the authentication settings"
	textEncoded         = "; client id and secret were URL-encoded, which changes characters such as + / =: if the endpoint does not decode them, set clientAuthMethod to " + model.ClientSecretBasicUnencoded
	textUnencoded       = "; client id and secret were not URL-encoded: if the endpoint decodes characters such as + and %, set clientAuthMethod to " + model.ClientSecretBasic
)

// maxRefusalText is how many bytes say why token requests have failed, so that what to do
// about it fits into the error of an attempt too.
const maxRefusalText = 290

// tokenOutcome is what came of asking a token endpoint.
type tokenOutcome struct {
	reply tokenReply
	f     *failure // nil: there is a token
	got   answer   // without a status where none came
	hint  string   // what to do about f
}

// and adds the failure of another way of asking, unless it says the same.
func (o tokenOutcome) and(way string, other tokenOutcome) tokenOutcome {
	if other.f.text != o.f.text {
		f := *o.f
		f.text += "; " + way + ": " + strings.TrimPrefix(other.f.text, "the token endpoint ")
		o.f = &f
	}
	o.hint = cmp.Or(o.hint, other.hint)
	return o
}

// mayRefuseCertificate reports whether the request may have failed because it showed a
// client certificate. With TLS 1.3 the refusal comes after the handshake, and can look
// like any end of a connection.
func (o tokenOutcome) mayRefuseCertificate() bool {
	switch {
	case o.f == nil || o.got.unasked:
		return false
	case o.got.status != 0:
		return mayRefuseCredentials(o.got)
	}
	return o.f != errConnectTimeout && slices.Contains([]ErrorClass{ErrorTLS, ErrorConnect, ErrorReset, ErrorProtocol}, o.f.where)
}

// request asks the token endpoint, through the same guard as everything else, and shows
// the client certificate of the profile if the endpoint wants one (RFC 8705). An endpoint
// may ask for certificates for the sake of other clients, and refuse this one: it is then
// asked without. That is not remembered, so that one failure does not end bound tokens.
func (t *tokens) request(ctx context.Context, d *Destination, refresh model.Secret, method *string) (tokenReply, *failure) {
	needed := d.Auth.ClientAuthMethod == model.TLSClientAuth
	if needed && d.Certificate == nil {
		return tokenReply{}, failed(ClassAuth, "the authentication settings use %s, but the endpoint has no client certificate: add one", model.TLSClientAuth)
	}
	bare := transportKey{connect: connectTimeout(d)}
	key := bare
	key.certificate = certificateKey(d)
	o := t.authenticate(ctx, d, newRoute(key, d.Certificate, d), refresh, method)
	if shown := d.Certificate != nil && strings.HasPrefix(strings.ToLower(d.Auth.TokenURL), "https:"); shown && !needed && o.mayRefuseCertificate() {
		without := t.authenticate(ctx, d, newRoute(bare, nil, d), refresh, method)
		switch {
		case without.f == nil, without.f.noAttempt():
			o = without
		case tokenError(o.got) == "": // else the certificate got through, and the first answer counts
			if tokenError(without.got) != "" {
				o.hint = without.hint
			}
			o = o.and("without the client certificate", without)
		}
	}
	if o.f == nil || o.f.noAttempt() {
		return o.reply, o.f
	}
	f := *o.f
	f.text = model.Shorten(f.text, maxRefusalText) + o.hint
	return tokenReply{}, &f
}

// authenticate asks over one route. Where the setting does not say how the client
// authenticates, and the endpoint does not accept one way, it is asked once more in the
// other; method is the one to begin with and, afterwards, the one that went well.
func (t *tokens) authenticate(ctx context.Context, d *Destination, via route, refresh model.Secret, method *string) tokenOutcome {
	a := d.Auth
	first, other := a.ClientAuthMethod, ""
	if first == "" {
		first = model.ClientSecretPost
		if hasSecret := a.ClientID != "" && !a.ClientSecret.IsZero(); hasSecret && !ofSetting(a, "Authorization") {
			other = model.ClientSecretBasic
		}
		if other != "" && *method == other {
			first, other = other, first
		}
	}
	o := t.requestAs(ctx, d, via, refresh, first)
	if o.f == nil {
		*method = first
	}
	if o.f == nil || other == "" || !refusesClient(o.got) {
		return o
	}
	second := t.requestAs(ctx, d, via, refresh, other)
	if second.f != nil && second.f.noAttempt() {
		return second
	}
	if second.f != nil {
		return o.and("with "+other, second)
	}
	*method = other
	return second
}

// requestAs makes one token request.
func (t *tokens) requestAs(ctx context.Context, d *Destination, via route, refresh model.Secret, method string) (o tokenOutcome) {
	outcome := tokenFailed
	defer func() { t.s.metrics.tokenRequests.WithLabelValues(outcome).Inc() }()
	u, f := t.s.target(d.Auth.TokenURL)
	if f != nil {
		outcome = tokenBlocked
		return tokenOutcome{f: f}
	}
	h, form, f := t.compose(d, refresh, method)
	if f != nil {
		return tokenOutcome{f: f}
	}
	o.got, o.f = t.s.exchange(ctx, via, &outgoing{
		url: u, header: h, body: []byte(form.Encode()), gap: tokenGap, limit: maxTokenBody + 1, decides: true, retry: true,
		alone: refresh != model.Secret{}, // a second use may revoke it
	})
	if o.f != nil {
		if o.f.class == ClassBlocked {
			outcome = tokenBlocked
		}
		return o
	}
	if o.reply, o.f = parseToken(o.got); o.f == nil {
		outcome = tokenOK
		return o
	}
	outcome = tokenRefused
	if said := description(o.got, requestSecrets(d.Auth, u.URL, h, refresh)); said != "" {
		o.f = failed(ClassAuth, `%s and said "%s"`, o.f.text, said)
	}
	o.hint = hintOf(d.Auth, method, o.got)
	return o
}

// hintOf says what may help against an error answer.
func hintOf(a *Auth, method string, got answer) string {
	pair := a.ClientID + a.ClientSecret.Reveal()
	switch {
	case a.GrantType == model.GrantRefreshToken && tokenError(got) == "invalid_grant":
		return textNewRefreshToken
	case !mayRefuseCredentials(got):
		return ""
	case method == model.ClientSecretBasic && url.QueryEscape(pair) != pair:
		return textEncoded
	case method == model.ClientSecretBasicUnencoded && strings.ContainsAny(pair, "+%"):
		return textUnencoded
	}
	return ""
}

// compose puts a token request together.
func (t *tokens) compose(d *Destination, refresh model.Secret, method string) (http.Header, url.Values, *failure) {
	a := d.Auth
	h := http.Header{"Accept": {"application/json"}, "User-Agent": {t.s.userAgent(d)}}
	for name, value := range a.Headers {
		if !model.ValidHeader(name, value.Reveal()) {
			return nil, nil, failed(ClassAuth, "a header in the authentication settings is invalid")
		}
		if canonical := http.CanonicalHeaderKey(name); !model.ReservedHeader(canonical) {
			h[canonical] = []string{model.HeaderValue(value.Reveal())}
		}
	}
	h.Set("Content-Type", "application/x-www-form-urlencoded")
	form := url.Values{}
	for name, value := range a.Parameters {
		form.Set(name, value)
	}
	own := map[string]string{
		"client_id": a.ClientID, "client_secret": a.ClientSecret.Reveal(), "scope": a.Scope, "resource": a.Resource, "audience": a.Audience,
		"username": a.Username, "password": a.Password.Reveal(), "refresh_token": refresh.Reveal(),
	}
	basic := func(id, secret string) {
		h.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(id+":"+secret)))
		own["client_id"], own["client_secret"] = "", ""
	}
	switch method {
	case model.ClientSecretBasic: // RFC 6749, section 2.3.1: both are encoded as in a form first
		basic(url.QueryEscape(a.ClientID), url.QueryEscape(a.ClientSecret.Reveal()))
	case model.ClientSecretBasicUnencoded:
		basic(a.ClientID, a.ClientSecret.Reveal())
	case model.TLSClientAuth:
		own["client_secret"] = ""
	}
	for name, value := range own {
		if value != "" {
			form.Set(name, value)
		}
	}
	form.Set("grant_type", a.GrantType)
	return h, form, nil
}
