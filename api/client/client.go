package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	// MaxAnswer is the maximum size of a response in bytes. A response with the catalogue's
	// channels may be larger by [model.MaxCatalogueSize]. Exports and backups have no such limit.
	MaxAnswer = 16 << 20
	// DefaultTimeout is the timeout of one request to one node, unless Options.HTTPClient is set.
	DefaultTimeout = 30 * time.Second
	// defaultMaxWait bounds one wait between tries.
	defaultMaxWait = 5 * time.Second
	firstWait      = 100 * time.Millisecond
)

// Options configures a [Client]: the nodes that it calls and the credentials that it sends. Only
// BaseURLs is required.
type Options struct {
	// BaseURLs lists the API addresses of the cluster's nodes, such as http://127.0.0.1:8600. At
	// least one is required.
	BaseURLs []string
	// Key is an API key, sent as "Authorization: App <key>". Wrap it with Secret.
	Key model.Secret
	// Token is a session token or an OAuth 2.0 token, sent as "Authorization: <TokenScheme>
	// <token>". It takes precedence over Key.
	Token model.Secret
	// TokenScheme is "IBSSO", the default, for a session token, or "Bearer" for a token from
	// IssueToken.
	TokenScheme string
	// HTTPClient sends the requests. The Client uses a copy that does not follow redirects. If it
	// is nil, the Client has its own connection pool and a timeout of DefaultTimeout.
	HTTPClient *http.Client
	// Transport replaces the default transport. It is ignored if HTTPClient is set.
	Transport http.RoundTripper
	// RootCAs holds the certificate authorities to trust for the nodes' TLS certificates, in place
	// of the system's. It has no effect on a transport that you supply.
	RootCAs *x509.CertPool
	// Retry configures retries. By default each node is tried once.
	Retry Retry
	// OnWarning, if not nil, is called with each warning that a node returns for an accepted
	// change, such as a ResponseRegex that treats failures as success.
	OnWarning func(text string)
	// CheckFirst makes the client check that an address is a belfry node before it sends
	// credentials there. That takes one more request. Set it if people type the address.
	CheckFirst bool
	// AnyServer accepts responses that do not come from a belfry node, which otherwise fail with
	// ErrNotBelfry. Set it for a test double, or for another server with the /subscriptions/1 API.
	// It overrides CheckFirst.
	AnyServer bool
}

// Retry configures how often a [Client] repeats a call that was rate limited or that no node could
// serve. A call that may have taken effect is repeated only if that is safe. The zero value tries
// each node once.
type Retry struct {
	// Attempts is the maximum number of rounds over the nodes. Zero means one.
	Attempts int
	// MaxWait caps the pause between rounds. The pause is the node's Retry-After or, without one,
	// starts at 100 ms and doubles. The default cap is 5 seconds.
	MaxWait time.Duration
}

// Secret wraps an API key or token for [Options]. The result is masked when it is printed or
// logged.
func Secret(text string) model.Secret { return model.NewSecret(text) }

// Client calls the HTTP API of one belfry cluster. Create it with [New]. It is safe for concurrent
// use.
type Client struct {
	bases     []string
	auth      string
	http      *http.Client
	retry     Retry
	onWarning func(string)
	identity  *identity
	last      atomic.Int64 // the base that answered last
	// account is what ForAccount was given.
	account string
	// as is what AsAccount was given, as the values of a header.
	as []string
}

// New returns a Client for the given options. It does not contact a node.
func New(o Options) (*Client, error) {
	if len(o.BaseURLs) == 0 {
		return nil, errors.New("client: Options.BaseURLs is required")
	}
	c := &Client{retry: o.Retry, onWarning: o.OnWarning}
	c.identity = &identity{anyServer: o.AnyServer, checkFirst: o.CheckFirst && !o.AnyServer}
	for _, b := range o.BaseURLs {
		u, err := url.Parse(b)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
			return nil, errors.New("client: the address of a node must be a URL such as http://127.0.0.1:8600")
		}
		c.bases = append(c.bases, strings.TrimRight(b, "/"))
	}
	switch {
	case !o.Token.IsZero():
		c.auth = cmp.Or(o.TokenScheme, "IBSSO") + " " + o.Token.Reveal()
	case !o.Key.IsZero():
		c.auth = "App " + o.Key.Reveal()
	}
	if !printable(c.auth) {
		return nil, ErrCredentials
	}
	if c.retry.MaxWait <= 0 {
		c.retry.MaxWait = defaultMaxWait
	}
	h := http.Client{Timeout: DefaultTimeout, Transport: o.Transport}
	if o.HTTPClient != nil {
		h = *o.HTTPClient
	}
	if h.Transport == nil {
		h.Transport = &http.Transport{
			DialContext:         (&net.Dialer{Timeout: 5 * time.Second}).DialContext,
			TLSHandshakeTimeout: 5 * time.Second, IdleConnTimeout: 30 * time.Second, MaxIdleConnsPerHost: 64,
			TLSClientConfig: &tls.Config{RootCAs: o.RootCAs, MinVersion: tls.VersionTLS12},
		}
	}
	h.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	c.http = &h
	return c, nil
}

// ErrCredentials is returned by [New] and [Client.EndSession] if a key or token contains characters
// that are not allowed in an HTTP header.
var ErrCredentials = errors.New("client: the credentials contain characters that are not allowed in a header")

// printable reports whether a header can carry s.
func printable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < 0x20 || r >= 0x7f })
}

// CloseIdle closes the client's idle connections. The client remains usable.
func (c *Client) CloseIdle() { c.http.CloseIdleConnections() }

// call is one operation.
type call struct {
	method, path string
	query        url.Values
	in           any    // encoded as JSON unless raw is set
	raw          []byte // body as it is
	contentType  string // of raw
	out          any    // decoded from JSON; *[]byte takes the body as it is; nil drops it
	auth         string // in place of the client's
	accept       string
	named        bool // the body says which account it is about
	ifMatch      string
	// repeatable calls may be sent again after a lost answer.
	repeatable bool
	// anyStatus, when set, takes the status; no status is an error then.
	anyStatus *int
	// unknown, when set, takes the error of a try that may have been applied, which a later try's error hides.
	unknown *error
	// waits is how long the node may hold back its answer.
	waits time.Duration
}

// Do sends an arbitrary API request with the client's credentials, failover and error handling. The
// path must begin with a slash and be percent-encoded. If body is not nil it is sent as JSON, and
// if out is not nil the JSON response is decoded into it. GET, PUT and DELETE requests may be sent
// more than once.
func (c *Client) Do(ctx context.Context, method, path string, body, out any) error {
	if !strings.HasPrefix(path, "/") { // it would become a part of the host name
		return model.Errorf(model.CodeInvalid, "the path must begin with a slash")
	}
	return c.do(ctx, call{method: method, path: path, in: body, out: out})
}

func (c *Client) do(ctx context.Context, k call) error {
	if !printable(k.auth) {
		return ErrCredentials
	}
	if k.in != nil {
		b, err := json.Marshal(k.in)
		if err != nil {
			return fmt.Errorf("encode the request: %w", err)
		}
		k.raw, k.contentType = b, "application/json"
	}
	if len(k.query) > 0 {
		k.path += "?" + k.query.Encode()
	}
	if err := c.about(&k); err != nil {
		return err
	}
	k.repeatable = k.repeatable || k.method == http.MethodGet || k.method == http.MethodPut || k.method == http.MethodDelete
	if k.ifMatch = ifMatch(ctx); k.ifMatch != "" && k.method != http.MethodGet {
		k.repeatable = false // the second one would be refused because of the first
	}
	var err error
	for round := range max(1, c.retry.Attempts) {
		if round > 0 && !c.wait(ctx, round, err) {
			return err
		}
		var again bool
		if again, err = c.round(ctx, k); err == nil || !again {
			return err
		}
	}
	return err
}

// round asks the nodes in turn until one gives an answer that stands. again
// says whether another round may be made.
func (c *Client) round(ctx context.Context, k call) (again bool, err error) {
	first := int(c.last.Load())
	for i := range c.bases {
		at := (first + i) % len(c.bases)
		var lost bool
		lost, err = c.try(ctx, c.bases[at], k)
		if err == nil {
			c.last.Store(int64(at))
			return false, nil
		}
		if ctx.Err() != nil {
			return false, err
		}
		code := model.CodeOf(err)
		if code == model.CodeUnknownOutcome && k.unknown != nil {
			*k.unknown = err
		}
		switch {
		// INV client-safe-repeat: what may have been applied is sent again only if that
		// is safe.
		case lost && !k.repeatable, code == model.CodeUnknownOutcome && !k.repeatable:
			return false, err
		case lost, code == model.CodeUnavailable, code == model.CodeUnknownOutcome:
			continue
		default:
			c.last.Store(int64(at))
			return code == model.CodeLimit, err
		}
	}
	return true, err
}

// wait pauses between two rounds: as long as the node asked for, or twice as
// long as the time before.
func (c *Client) wait(ctx context.Context, round int, err error) bool {
	d := firstWait << min(round-1, 10)
	if e, ok := errors.AsType[*model.Error](err); ok && e.RetryAfter > 0 {
		d = c.retry.MaxWait // what a node asks for may overflow
		if e.RetryAfter <= int(d/time.Second) {
			d = time.Duration(e.RetryAfter) * time.Second
		}
	}
	select {
	case <-time.After(min(d, c.retry.MaxWait)):
		return true
	case <-ctx.Done():
		return false
	}
}

// request makes the request of a call to one node.
func (c *Client) request(ctx context.Context, base string, k call) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, k.method, base+k.path, bytes.NewReader(k.raw))
	if err != nil {
		return nil, err
	}
	if auth := cmp.Or(k.auth, c.auth); auth != "" {
		req.Header.Set("Authorization", auth)
	}
	c.switchAccount(req, k.path)
	if k.raw != nil {
		req.Header.Set("Content-Type", k.contentType)
	}
	req.Header.Set("Accept", cmp.Or(k.accept, "application/json"))
	if k.ifMatch != "" && k.method != http.MethodGet {
		req.Header.Set("If-Match", k.ifMatch)
	}
	return req, nil
}

// try sends one request to one node. lost says that the request went out and
// no answer came back.
func (c *Client) try(ctx context.Context, base string, k call) (lost bool, err error) {
	if err := c.checkServer(ctx, base, k.path); err != nil {
		return false, err
	}
	ctx, sent := c.watch(ctx)
	req, err := c.request(ctx, base, k)
	if err != nil {
		return false, fmt.Errorf("%s %s: %w", k.method, k.path, err)
	}
	h := *c.http
	if h.Timeout > 0 {
		h.Timeout += k.waits
	}
	sink, streams := k.out.(io.Writer)
	if streams {
		h.Timeout = 0 // it would end the stream
	}
	resp, err := h.Do(req)
	if err != nil {
		return noAnswer(base, sent.Load(), err)
	}
	defer func() { _ = resp.Body.Close() }()
	if streams && resp.StatusCode < 300 {
		if err := c.checkResponse(ctx, base, k.path, resp); err != nil {
			return false, err
		}
		if _, err := io.Copy(sink, resp.Body); err != nil { // a part is written: not once more
			return false, fmt.Errorf("%s %s: the response was cut off: %w", k.method, k.path, err)
		}
		return false, nil
	}
	most := MaxAnswer
	if strings.HasPrefix(k.path, channelsPath) {
		most += model.MaxCatalogueSize
	}
	b, err := io.ReadAll(io.LimitReader(resp.Body, int64(most)+1))
	if err != nil {
		return noAnswer(base, true, err)
	}
	if len(b) > most {
		return false, fmt.Errorf("%s %s: the response is larger than %d bytes", k.method, k.path, most)
	}
	if k.needsNode(resp.StatusCode, b) {
		if err := c.checkResponse(ctx, base, k.path, resp); err != nil {
			return false, err
		}
	}
	if k.anyStatus != nil {
		*k.anyStatus = resp.StatusCode
	} else if resp.StatusCode >= 300 {
		return false, errorOf(resp, b)
	}
	keepETag(ctx, resp)
	keepIgnored(ctx, resp)
	if c.onWarning != nil && k.method != http.MethodGet {
		for _, text := range resp.Header.Values("Belfry-Warning") {
			c.onWarning(text)
		}
	}
	return false, k.take(b)
}

func (k *call) take(b []byte) error {
	switch out := k.out.(type) {
	case nil:
		return nil
	case *[]byte:
		*out = b
		return nil
	}
	if err := json.Unmarshal(b, k.out); err != nil {
		return fmt.Errorf("%s %s: the response is not the expected JSON: %w", k.method, k.path, err)
	}
	return nil
}

// watch notes whether a request may have left: it has not as long as there was
// no connection for it. Of a transport that is not the standard library's it
// is taken to have left.
func (c *Client) watch(ctx context.Context) (context.Context, *atomic.Bool) {
	var sent atomic.Bool
	if _, known := c.http.Transport.(*http.Transport); !known {
		sent.Store(true)
		return ctx, &sent
	}
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn:      func(httptrace.GotConnInfo) { sent.Store(true) },
		WroteHeaders: func() { sent.Store(true) },
	}), &sent
}

// noAnswer tells a request that never left from one whose answer was lost.
func noAnswer(base string, sent bool, err error) (lost bool, _ error) {
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "dial" {
		sent = false
	}
	if !sent {
		reason := err
		if ue, ok := errors.AsType[*url.Error](err); ok {
			reason = ue.Err // without the URL, whose query is nobody's business
		}
		return false, model.Errorf(model.CodeUnavailable, "cannot connect to %s: %v", base, reason).WithCause(err)
	}
	return true, model.Errorf(model.CodeUnknownOutcome, "no response from %s: the request may or may not have been applied", base).WithCause(err)
}

// statusCodes is what an answer means that names no code: it came from
// something between us and the node, which may have got the request.
var statusCodes = map[int]model.Code{
	http.StatusBadRequest: model.CodeInvalid, http.StatusUnauthorized: model.CodeUnauthorized, http.StatusForbidden: model.CodeForbidden,
	http.StatusNotFound: model.CodeNotFound, http.StatusConflict: model.CodeConflict, http.StatusPreconditionFailed: model.CodeChanged, http.StatusRequestEntityTooLarge: model.CodeTooLarge,
	http.StatusUnsupportedMediaType: model.CodeInvalid, http.StatusMethodNotAllowed: model.CodeInvalid,
	http.StatusTooManyRequests: model.CodeLimit, http.StatusServiceUnavailable: model.CodeUnknownOutcome,
	http.StatusBadGateway: model.CodeUnknownOutcome, http.StatusGatewayTimeout: model.CodeUnknownOutcome,
}

// answer holds the members of every error model: problem+json, the contract's
// and OAuth2's.
type answer struct {
	Detail string     `json:"detail"`
	Title  string     `json:"title"`
	Code   model.Code `json:"code"`
	Errors []struct {
		Pointer string `json:"pointer"`
		Detail  string `json:"detail"`
	} `json:"errors"`
	Request struct {
		Service struct {
			Text   string              `json:"text"`
			Errors map[string][]string `json:"validationErrors"`
		} `json:"serviceException"`
	} `json:"requestError"`
	OAuth            string `json:"error"`
	OAuthDescription string `json:"error_description"`
}

func errorOf(resp *http.Response, body []byte) error {
	var a answer
	_ = json.Unmarshal(body, &a) // another form than ours leaves a empty
	e := &model.Error{
		Code:    cmp.Or(model.Code(resp.Header.Get("Belfry-Error-Code")), a.Code, statusCodes[resp.StatusCode], model.CodeInternal),
		Message: cmp.Or(a.Detail, a.Request.Service.Text, a.OAuthDescription, a.OAuth, a.Title, "the server returned "+resp.Status),
	}
	if n, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && n > 0 {
		e.RetryAfter = n
	}
	for _, f := range a.Errors {
		e.Fields = append(e.Fields, model.FieldError{Field: f.Pointer, Message: f.Detail})
	}
	for field, texts := range a.Request.Service.Errors {
		for _, text := range texts {
			e.Fields = append(e.Fields, model.FieldError{Field: field, Message: text})
		}
	}
	slices.SortStableFunc(e.Fields, func(x, y model.FieldError) int { return strings.Compare(x.Field, y.Field) })
	return e.WithCause(statusError(resp.StatusCode, &a, body))
}

// path joins parts, each percent-encoded, behind a fixed prefix.
func path(prefix string, parts ...string) string {
	for _, p := range parts {
		prefix += "/" + url.PathEscape(p)
	}
	return prefix
}
