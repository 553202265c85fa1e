package webhook

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	// maxTokenBody bounds the answer of a token endpoint.
	maxTokenBody = 64 << 10
	// defaultTokenLife is for answers without expires_in, maxTokenLife for
	// those that promise too much.
	defaultTokenLife = 5 * time.Minute
	maxTokenLife     = 24 * time.Hour
)

// tokenReply is a successful answer.
type tokenReply struct {
	access, refresh model.Secret
	life            time.Duration
}

// tokenErrors are the codes of RFC 6749, section 5.2, of RFC 8707, section 2, and of
// authorization servers that have their own. No other code is repeated: it might hold
// what was sent.
var tokenErrors = []string{
	"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type", "invalid_scope", "invalid_target",
	"access_denied", "server_error", "temporarily_unavailable", "slow_down", "interaction_required", "consent_required", "login_required",
	"bad_refresh_token", "invalid_refresh_token", "incorrect_client_credentials",
}

// tokenAnswer are the members that count. Those whose type differs from server to
// server are read later.
type tokenAnswer struct {
	AccessToken  string          `json:"access_token"`
	TokenType    json.RawMessage `json:"token_type"`
	RefreshToken json.RawMessage `json:"refresh_token"`
	ExpiresIn    json.RawMessage `json:"expires_in"`
	Error        json.RawMessage `json:"error"`
	Description  json.RawMessage `json:"error_description"`
}

func parseToken(a answer) (tokenReply, *failure) {
	if a.status < 200 || a.status > 299 {
		text := "the token endpoint returned " + strconv.Itoa(a.status)
		if code := tokenError(a); code != "" {
			text += " (" + code + ")"
		}
		if a.status/100 == 3 {
			text += textRedirect
		}
		return tokenReply{}, failed(ClassAuth, "%s", text)
	}
	if a.broken != nil {
		return tokenReply{}, a.broken
	}
	if len(a.body) > maxTokenBody {
		return tokenReply{}, failed(ClassAuth, "the token response exceeds %d KiB", maxTokenBody>>10)
	}
	r, ok := readToken(a)
	if code := tokenError(a); code != "" && r.AccessToken == "" {
		return tokenReply{}, failed(ClassAuth, "the token endpoint returned %d with the error %s", a.status, code)
	}
	if !ok || r.AccessToken == "" || !model.ValidHeader("Authorization", r.AccessToken) {
		return tokenReply{}, failed(ClassAuth, "the token response contains no access token")
	}
	if !isBearer(text(r.TokenType)) {
		return tokenReply{}, failed(ClassAuth, "the token endpoint issues tokens of a type other than Bearer")
	}
	return tokenReply{model.NewSecret(r.AccessToken), model.NewSecret(text(r.RefreshToken)), tokenLife(r.ExpiresIn)}, nil
}

// readToken takes JSON, whatever the content type says, and forms, which some
// servers answer with.
func readToken(a answer) (r tokenAnswer, ok bool) {
	if len(a.body) > maxTokenBody {
		return r, false
	}
	body := bytes.TrimPrefix(a.body, []byte("\xef\xbb\xbf"))
	if err := json.Unmarshal(body, &r); err == nil {
		return r, true
	}
	kind, _, _ := strings.Cut(a.header.Get("Content-Type"), ";")
	if kind = strings.TrimSpace(kind); !strings.EqualFold(kind, "application/x-www-form-urlencoded") && !strings.EqualFold(kind, "text/plain") {
		return tokenAnswer{}, false
	}
	form, err := url.ParseQuery(string(bytes.TrimSpace(body)))
	if err != nil {
		return tokenAnswer{}, false
	}
	quoted := func(name string) json.RawMessage {
		b, _ := json.Marshal(form.Get(name)) // a string always encodes
		return b
	}
	return tokenAnswer{form.Get("access_token"), quoted("token_type"), quoted("refresh_token"), quoted("expires_in"), quoted("error"), quoted("error_description")}, true
}

// tokenError is the code of an error answer, if it is a known one.
func tokenError(a answer) string {
	r, _ := readToken(a)
	if code := text(r.Error); slices.Contains(tokenErrors, code) {
		return code
	}
	return ""
}

// refusesClient reports whether the client was not authenticated: the endpoint may
// want that done in the other way.
func refusesClient(a answer) bool {
	code := tokenError(a)
	return code == "invalid_client" || code == "incorrect_client_credentials" || a.status == http.StatusUnauthorized && code != "invalid_grant"
}

// mayRefuseCredentials reports whether an error answer can be because of how the client
// has shown who it is. Servers and their proxies have many ways to say that, so this
// leaves out only what is known to be about something else.
func mayRefuseCredentials(a answer) bool {
	const nginxBadCertificate = 495
	switch tokenError(a) {
	case "invalid_client", "incorrect_client_credentials", "unauthorized_client", "invalid_request", "access_denied":
		return true
	case "":
		return slices.Contains([]int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, nginxBadCertificate}, a.status)
	}
	return false
}

// text is the string that raw holds, or "".
func text(raw json.RawMessage) string {
	var s string
	_ = json.Unmarshal(raw, &s) // anything else leaves it empty
	return strings.TrimSpace(s)
}

// isBearer reports whether a token of that type is sent as a Bearer token. Servers
// write bearer, BearerToken, jwt-bearer, JWT, or nothing.
func isBearer(kind string) bool {
	kind = strings.ToLower(kind)
	return kind == "" || kind == "jwt" || strings.Contains(kind, "bearer")
}

// tokenLife reads expires_in, which some servers write as a string.
func tokenLife(raw json.RawMessage) time.Duration {
	sec, err := strconv.ParseFloat(strings.TrimSpace(strings.Trim(string(raw), `"`)), 64)
	switch {
	case err != nil || sec <= 0 || sec != sec:
		return defaultTokenLife
	case sec >= maxTokenLife.Seconds():
		return maxTokenLife
	}
	return time.Duration(sec * float64(time.Second))
}
