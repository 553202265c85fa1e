package events

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// attemptView is the page of one attempt, with its request and response.
type attemptView struct {
	EventID  string
	Delivery event.Delivery
	Name     string
	Report   AttemptReport
	Request  wireRequest
	// Prev and Next are the URLs of the previous and the next attempt, or empty if there is none.
	Prev, Next string
	Check      signatureView
	Remedy     health.Remedy
	// Erased reports whether the request and the response were erased.
	Erased bool
}

// AttemptReport is the result of an attempt, prepared for the shared templates.
type AttemptReport struct {
	event.Attempt
	Words, Tone string
	// Meaning explains the error class.
	Meaning string
	Phases  []phase
	// StatusText is the text of the HTTP status code, or empty if the code is unknown.
	StatusText string
}

// phase is one part of an attempt's duration. X and W are its offset and width in thousandths of the
// whole.
type phase struct {
	Name, Class string
	Ms          float64
	X, W        float64
}

// Answer returns the stored part of the response body.
func (r AttemptReport) Answer() ShownBody {
	return showBody(headerOf(r.ResponseHeaders, "Content-Type"), r.Response)
}

// ReportOf returns the outcome, error and timing of an attempt, prepared for display.
func ReportOf(a event.Attempt) AttemptReport {
	r := AttemptReport{Attempt: a, Meaning: errorMeanings[a.ErrorClass], Phases: phasesOf(&a), StatusText: http.StatusText(a.StatusCode)}
	r.Words, r.Tone = health.Outcome(a.Outcome)
	r.Error = format.Sentence(a.Error)
	return r
}

// phasesOf splits the duration of an attempt into phases, in chronological order. It returns nil if no
// request was sent.
func phasesOf(a *event.Attempt) []phase {
	if a.Timing == nil {
		return nil
	}
	t := a.Timing
	known := t.DNSMs + t.ConnectMs + t.TLSMs + t.FirstByteMs
	total := max(float64(a.DurationMs), known, 0.001)
	out := []phase{
		{Name: "DNS lookup", Class: "dns", Ms: t.DNSMs},
		{Name: "TCP connection", Class: "tcp", Ms: t.ConnectMs},
		{Name: "TLS handshake", Class: "tls", Ms: t.TLSMs},
		{Name: "First byte", Class: "first", Ms: t.FirstByteMs},
		{Name: "Other", Class: "rest", Ms: max(0, total-known)},
	}
	if t.Reused {
		out = out[3:]
	}
	x := 0.0
	for i := range out {
		out[i].X, out[i].W = x, out[i].Ms/total*1000
		x += out[i].W
	}
	return out
}

func showAttempt(v *web.Visit) (*web.Answer, error) {
	id, delivery := v.Param("id"), v.Param("delivery")
	rec, err := eventWith(v, id, delivery)
	if err != nil {
		return nil, err
	}
	d, i, err := findAttempt(&rec, delivery, v.Param("attempt"), v.Query("webhookId"))
	if err != nil {
		return nil, err
	}
	view := attemptOf(v, &rec, d, i)
	if i > 0 {
		view.Prev = attemptAddress(id, d, i-1)
	}
	if i+1 < len(d.Attempts) {
		view.Next = attemptAddress(id, d, i+1)
	}
	return v.Show(view).Titled("Attempt %d", d.Attempts[i].Attempt).Under("Events", web.At("/events")).Under(id, eventAddress(id, rec.IDReused, rec.AcceptedAt)), nil
}

func (view *attemptView) addRequest(v *web.Visit, e *event.Event, d *event.Delivery, a *event.Attempt) {
	view.Request = sentRequest(v, e, d, a)
	view.Check = signatureView{
		Body: view.Request.Body, ID: a.WebhookID,
		Timestamp: cmp.Or(headerOf(a.RequestHeaders, "Webhook-Timestamp"), strconv.FormatInt(a.At.Unix(), 10)),
	}
	if !view.Request.Partial {
		view.Check.Header = signatureOf(a.RequestHeaders)
		if p := readProfile(v, d.ProfileID); p != nil && p.Signing != nil {
			view.Check = view.Check.with(p.Signing, &view.Request, a.RequestHeaders)
		}
	}
}

// wireRequest is a request as it was sent, with its secrets masked. Headers or a body that were not
// stored are rebuilt, and may differ from the original.
type wireRequest struct {
	URL     string
	Headers []headerLine
	// Body is the raw request body. Shown is the same body formatted for the page.
	Body  string
	Shown ShownBody
	// Notes tell the reader how the request shown may differ from the one sent.
	Notes []string
	Curl  string
	// Partial reports whether Body is incomplete or differs in form from the body that was sent, so
	// that the signature does not match it.
	Partial bool
	// Kept reports whether Body comes from the history instead of being rebuilt.
	Kept bool

	contentType string
}

// headerLine is one request header. Shell is the shell expression that replaces a masked Value in the
// curl command. It is empty if Value is not secret, and "-" if the command omits the header.
type headerLine struct{ Name, Value, Shell string }

const (
	// masked replaces a secret on a page. maskedByAPI replaces one in the API's responses.
	masked      = "••••••••"
	maskedByAPI = "***"
)

// Shell expressions for the Authorization header of a curl command.
const (
	shellBasic  = `Basic $(printf %s "$WEBHOOK_USER:$WEBHOOK_PASSWORD" | base64)`
	shellBearer = "Bearer $WEBHOOK_TOKEN" //nolint:gosec // a variable's name, not a secret
)

// batchPrefix begins the webhook-id of a request with several deliveries.
const batchPrefix = "bat_"

// sentRequest returns the request that an attempt sent, rebuilt if its body cannot be loaded.
func sentRequest(v *web.Visit, e *event.Event, d *event.Delivery, a *event.Attempt) wireRequest {
	sent, err := v.API.SentBody(v.Ctx(), event.AttemptRef{DeliveryID: d.DeliveryID, EventID: e.ID, Attempt: a.Attempt, WebhookID: a.WebhookID})
	if err != nil { // its notes say that it is rebuilt
		return rebuildRequest(v, e, d, a)
	}
	w := wireRequest{URL: d.URL, Body: sent.Body, Kept: true, contentType: event.ContentTypeJSON}
	addHeaders(v, &w, e, d, a)
	if strings.HasPrefix(a.WebhookID, batchPrefix) {
		w.Notes = append(w.Notes, "This request contained several events.")
	}
	w.Curl, w.Shown = w.curl(), showBody(w.contentType, w.Body)
	return w
}

// addHeaders adds the stored headers of an attempt. If it has none, they are derived from the current
// profile.
func addHeaders(v *web.Visit, w *wireRequest, e *event.Event, d *event.Delivery, a *event.Attempt) {
	if len(a.RequestHeaders) > 0 {
		w.addSent(e, a)
	} else {
		guessHeaders(v, w, e, d, a)
	}
}

// rebuildRequest rebuilds the request of an attempt whose body was not stored.
func rebuildRequest(v *web.Visit, e *event.Event, d *event.Delivery, a *event.Attempt) wireRequest {
	e, known := asSent(v, e, d, a)
	w := wireRequest{URL: d.URL, Body: string(e.Payload), contentType: event.ContentTypeJSON}
	switch {
	case strings.Contains(a.WebhookID, event.MarkForm):
		w.Partial = true
		w.Notes = append(w.Notes, "This request was form-encoded. The payload is shown as JSON.")
	case e.Batches() && !strings.Contains(a.WebhookID, event.MarkBare):
		w.Body = string(e.Results(e.Payload))
	}
	addHeaders(v, &w, e, d, a)
	if strings.HasPrefix(a.WebhookID, batchPrefix) {
		w.Partial = true
		w.Notes = append(w.Notes, "This request contained several events. Only this one is shown, so the body does not match its signature.")
	}
	if !known {
		w.Partial = true
		w.Notes = append(w.Notes, "Showing the original payload. The transform used for this attempt has changed or could not be loaded.")
	}
	w.Curl, w.Shown = w.curl(), showBody(w.contentType, w.Body)
	return w
}

// addSent adds the stored headers of an attempt.
func (w *wireRequest) addSent(e *event.Event, a *event.Attempt) {
	secrets, stars := false, false
	for _, f := range a.RequestHeaders {
		if shell := shellValue(f); shell != "" {
			secrets = true
			w.secret(f.Name, strings.ReplaceAll(f.Value, maskedByAPI, masked), shell)
			continue
		}
		stars = stars || strings.Contains(f.Value, maskedByAPI)
		w.add(f.Name, f.Value)
	}
	if w.Kept {
		w.Notes = append(w.Notes, "Headers and body are shown exactly as sent.")
	} else {
		w.Notes = append(w.Notes, "Headers are shown as sent. The body is rebuilt from the event.")
	}
	if secrets {
		w.Notes = append(w.Notes, "Secrets are masked and are not stored with attempts.")
	}
	if stars { // the record does not tell which
		w.Notes = append(w.Notes, "Within a header, "+maskedByAPI+" was either sent like that or stands for a secret.")
	}
	if a.HeadersCut {
		w.Notes = append(w.Notes, "Some request or response headers exceeded the storage limit and are not shown.")
	}
	if t := headerOf(a.RequestHeaders, "Content-Type"); t != "" {
		w.contentType = t
	}
	if strings.HasPrefix(w.contentType, event.ContentTypeXML) && !w.toXML(e) {
		w.Partial, w.contentType = true, event.ContentTypeJSON
		w.Notes = append(w.Notes, "The body was sent as XML but can now only be shown as JSON. Signatures apply to the original XML.")
	}
}

// toXML replaces a rebuilt JSON body with the event's XML form, and leaves a stored body as it is. It
// reports whether the body is now XML.
func (w *wireRequest) toXML(e *event.Event) bool {
	if w.Kept {
		return strings.HasPrefix(w.Body, "<")
	}
	body, ok := asXML(e)
	if ok {
		w.Body = body
	}
	return ok
}

// shellValue returns the shell expression that replaces a masked header value, or "" if the value is
// not masked as a whole.
func shellValue(f event.HeaderField) string {
	switch f.Value {
	case "Basic " + maskedByAPI:
		return shellBasic
	case "Bearer " + maskedByAPI:
		return shellBearer
	case maskedByAPI:
		return shellName(f.Name)
	}
	return ""
}

// headerOf returns the value of a header, or "" if it is absent.
func headerOf(fs []event.HeaderField, name string) string {
	for _, f := range fs {
		if f.Name == name {
			return f.Value
		}
	}
	return ""
}

// bodySignature matches the value of a header that signs the body alone.
var bodySignature = regexp.MustCompile(`^(MD5|SHA(1|224|256|384|512))=[0-9A-Za-z+/]+=*$`)

// signatureOf returns the signature in a request's headers, or "" if there is none.
func signatureOf(fs []event.HeaderField) string {
	for _, f := range fs {
		if bodySignature.MatchString(f.Value) {
			return f.Value
		}
	}
	return headerOf(fs, "Webhook-Signature")
}

// guessHeaders adds the headers that the current profile would send.
func guessHeaders(v *web.Visit, w *wireRequest, e *event.Event, d *event.Delivery, a *event.Attempt) {
	if a.Timing == nil {
		w.Notes = append(w.Notes, "The request was not sent. Headers are based on the current settings.")
	} else {
		w.Notes = append(w.Notes, "Headers were not stored for this attempt. They are rebuilt from the event and the current settings.")
	}
	p := readProfile(v, d.ProfileID)
	contentType := event.ContentTypeJSON
	if p != nil && p.Webhook != nil && p.Webhook.ContentType != "" {
		contentType = p.Webhook.ContentType
	}
	if d.ProfileID == "" && e.Webhook != nil && e.Webhook.ContentType != "" {
		contentType = e.Webhook.ContentType
	}
	if strings.HasPrefix(contentType, event.ContentTypeXML) && !w.toXML(e) {
		contentType = event.ContentTypeJSON // a node falls back to JSON too
	}
	w.contentType = contentType
	w.add("Content-Type", contentType)
	w.add("Webhook-Id", cmp.Or(a.WebhookID, d.DeliveryID))
	w.add("Webhook-Timestamp", strconv.FormatInt(a.At.Unix(), 10))
	w.addPrefixed(headerPrefix(v, p), e, a)
	switch {
	case p != nil:
		w.addProfile(p)
	case d.ProfileID != "":
		w.Notes = append(w.Notes, "The settings could not be loaded, so their headers and authentication are not shown.")
	}
}

// headerPrefix returns the header prefix of p, or the platform's default if p is nil.
func headerPrefix(v *web.Visit, p *client.Profile) string {
	if p != nil {
		return p.HeaderPrefix
	}
	defaults, _ := v.API.Catalogue().Defaults(v.Ctx(), client.Read{}) // without them, the built-in prefix is shown
	return defaults.HeaderPrefix
}

// addPrefixed adds the headers that describe a request.
func (w *wireRequest) addPrefixed(prefix string, e *event.Event, a *event.Attempt) {
	if prefix = cmp.Or(prefix, model.DefaultHeaderPrefix); prefix == model.NoHeaderPrefix {
		return
	}
	w.add(prefix+"Channel", e.Channel)
	w.add(prefix+"Event", model.HeaderText(e.Name))
	if !strings.HasPrefix(a.WebhookID, batchPrefix) {
		w.add(prefix+"Event-Id", model.HeaderText(e.ID))
	}
	w.add(prefix+"Attempt", strconv.Itoa(a.Attempt))
	if e.Format != "" {
		w.add(prefix+"Format", e.Format)
	}
}

// readProfile returns a profile with its authentication setting, or nil if the profile cannot be
// loaded.
func readProfile(v *web.Visit, id string) *client.Profile {
	if id == "" || !v.Can(model.ScopeSubscriptionsRead) {
		return nil
	}
	p, err := v.API.Profile(v.Ctx(), id, client.Read{})
	if err != nil {
		return nil
	}
	if s := p.Security; s != nil && s.Type == "" && s.AuthID != "" {
		if full, err := v.API.Security(v.Ctx(), s.AuthID, client.Read{}); err == nil {
			p.Security = &full
		}
	}
	return &p
}

func (w *wireRequest) add(name, value string) {
	w.Headers = append(w.Headers, headerLine{Name: name, Value: value})
}

func (w *wireRequest) secret(name, shown, shell string) {
	w.Headers = append(w.Headers, headerLine{Name: name, Value: shown, Shell: shell})
}

// addProfile adds the headers of a profile and of its authentication setting.
func (w *wireRequest) addProfile(p *client.Profile) {
	for _, name := range slices.Sorted(maps.Keys(p.Headers)) {
		if model.SecretHeader(name) {
			w.secret(name, masked, shellName(name))
		} else {
			w.add(name, p.Headers[name])
		}
	}
	if p.Security == nil {
		return
	}
	c := cmp.Or(p.Security.Credentials, &client.Credentials{})
	switch p.Security.Type {
	case "BASIC":
		w.secret("Authorization", "Basic "+masked, shellBasic)
	case "OAUTH":
		w.secret("Authorization", "Bearer "+masked, shellBearer)
	case "CUSTOM":
		for _, name := range slices.Sorted(maps.Keys(c.Headers)) {
			w.secret(name, masked, shellName(name))
		}
	case "HMAC":
		w.addHMAC(p, c)
	}
	w.Notes = append(w.Notes, "Secrets are masked. Authentication is based on the current setting.")
}

// hmacNames maps the API's HMAC algorithms to their names in the signature header and in openssl.
var hmacNames = map[string]string{
	"HMAC_MD5": "MD5", "HMAC_SHA_1": "SHA1", "HMAC_SHA_224": "SHA224", "HMAC_SHA_256": "SHA256", "HMAC_SHA_384": "SHA384", "HMAC_SHA_512": "SHA512",
}

func (w *wireRequest) addHMAC(p *client.Profile, c *client.Credentials) {
	name := cmp.Or(hmacNames[c.Algorithm], "SHA256")
	sign := `openssl dgst -` + strings.ToLower(name) + ` -hmac "$WEBHOOK_SECRET"`
	if c.Encoding == "base64" {
		sign += " -binary | base64 -w0"
	} else {
		sign += " -r | cut -d' ' -f1"
	}
	for _, header := range hmacHeaders(p, c.HeaderName) {
		w.secret(header, name+"="+masked, name+`=$(printf %s "$BODY" | `+sign+`)`)
	}
	w.Headers = append(w.Headers, headerLine{Name: "Webhook-Signature", Value: "v1," + masked, Shell: "-"})
}

// hmacHeaders returns the names of the headers that carry the HMAC signature on a node without
// --hmac-header.
func hmacHeaders(p *client.Profile, configured string) []string {
	const hub = "X-Hub-Signature"
	taken := slices.AppendSeq(slices.Collect(maps.Keys(p.Headers)), maps.Keys(p.ComputedHeaders))
	if p.Signing != nil {
		row, _ := model.SigningScheme{Scheme: p.Signing.Scheme, Header: p.Signing.Header}.Row()
		taken = append(taken, row.Reserved()...)
	}
	if configured != "" || slices.ContainsFunc(taken, func(name string) bool { return strings.EqualFold(name, hub) }) {
		return []string{cmp.Or(configured, model.SignatureHeader)}
	}
	return []string{model.SignatureHeader, hub}
}

var notShell = regexp.MustCompile(`[^A-Z0-9]+`)

// shellName returns the shell variable that replaces a header's secret value.
func shellName(header string) string {
	return "$WEBHOOK_" + strings.Trim(notShell.ReplaceAllString(strings.ToUpper(header), "_"), "_")
}

// shellURL quotes a URL for the shell, with a variable in place of each masked part.
func shellURL(url string) string {
	var b strings.Builder
	for i, part := range strings.Split(url, model.SecretMask) {
		if i > 0 {
			b.WriteString(`"$WEBHOOK_URL_SECRET_` + strconv.Itoa(i) + `"`)
		}
		if part != "" {
			b.WriteString(format.ShellQuote(part))
		}
	}
	return b.String()
}

// maxArgument is the longest body that curl gets as an argument. Linux allows 128 KiB.
const maxArgument = 100 << 10

// curl returns the request as a curl command that takes its secrets from shell variables.
func (w *wireRequest) curl() string {
	var b strings.Builder
	pipe, data := "", `"$BODY"`
	if len(w.Body) > maxArgument {
		pipe, data = `printf %s "$BODY" | `, "@-"
	}
	b.WriteString("BODY=" + format.ShellQuote(w.Body) + "\n" + pipe + "curl -i " + shellURL(w.URL))
	for _, h := range w.Headers {
		switch h.Shell {
		case "":
			b.WriteString(" \\\n  -H " + format.ShellQuote(h.Name+": "+h.Value))
		case "-": // omitted, because the signature covers the time of sending
		default:
			b.WriteString(" \\\n  -H " + format.ShellQuote(h.Name+": ") + `"` + h.Shell + `"`)
		}
	}
	b.WriteString(" \\\n  --data-binary " + data)
	return b.String()
}
