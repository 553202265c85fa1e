package health

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// Remedy is the advice for a failed attempt.
type Remedy struct {
	Text string
	// Action is the label of the link to Href. It is empty if the profile is not at fault.
	Action string
	// ProfileID is empty if there is no profile to link to.
	ProfileID string

	// advanced reports whether customers find the field among the advanced settings.
	advanced bool
}

// Href returns the URL of the form that Action leads to, in the portal or in the console.
func (r Remedy) Href(inPortal bool) string {
	switch {
	case !inPortal:
		return web.At("/profiles/{}/edit", r.ProfileID)
	case r.advanced:
		return web.At("/endpoints/{}/settings", r.ProfileID)
	}
	return web.At("/endpoints/{}/edit", r.ProfileID)
}

func editURL(text string) Remedy { return Remedy{Text: text, Action: "Edit URL"} }

func editSettings(text string) Remedy {
	return Remedy{Text: text, Action: "Edit settings", advanced: true}
}

// RemedyOf returns the advice for an attempt to a profile's webhook. Its Text is empty if the attempt
// succeeded or there is no advice for its error.
func RemedyOf(profileID, webhookURL string, a *event.Attempt) Remedy {
	r := remedyFor(event.IncidentOf(webhookURL, a))
	r.ProfileID = profileID
	return r
}

func remedyFor(in event.Incident) Remedy {
	host, path := "the host", "this URL"
	if u, err := url.Parse(in.URL); err == nil && u.Host != "" {
		host, path = u.Host, cmp.Or(u.Path, "/")
	}
	switch in.ErrorClass {
	case "status":
		return remedyForStatus(in.StatusCode, path)
	case "dns":
		return editURL("Could not resolve " + host + ". Check the spelling and the DNS record.")
	case "connect":
		return editURL("Could not connect to " + host + ". Check that the server is running and that its firewall allows the connection.")
	case "blocked":
		// Every refusal to send has this class. A stored attempt tells them apart only by its text.
		if strings.Contains(in.Error, event.ErrPlainHTTP.Error()) {
			return editURL("Plain HTTP is not allowed. Use https for the endpoint and its token URL.")
		}
		return editURL("Requests to " + host + " are not allowed. Use a public address, or ask the operator to allow this one.")
	case "protocol", "reset":
		return editURL("No valid HTTP response from " + host + ". Check the port, the scheme and the server's logs.")
	case "tls":
		return editSettings("Could not establish a TLS connection to " + host + ". Check its certificate and the TLS settings.")
	case "timeout":
		return editSettings("The request timed out. Return a response before processing the events, or increase the read timeout.")
	case "body":
		return editSettings("The response body does not match the configured pattern. Update the pattern or the endpoint.")
	case "auth":
		return editSettings("The credentials could not be used. Check the authentication setting.")
	case "transform":
		return editSettings("The transform failed for an event. Fix it, then retry.")
	case "config":
		return editSettings("The settings are invalid. Fix them to resume deliveries.")
	}
	return Remedy{}
}

func remedyForStatus(status int, path string) Remedy {
	switch status {
	case http.StatusNotFound:
		return editURL("No endpoint was found at " + path + ". Check the URL.")
	case http.StatusMethodNotAllowed:
		return editURL("The endpoint at " + path + " does not accept POST requests. Check the URL.")
	case http.StatusGone:
		return editURL("The endpoint at " + path + " was removed. Enter its new URL, then enable it and recover its events.")
	case http.StatusUnauthorized, http.StatusForbidden:
		return editSettings("The endpoint denied access. Check the credentials and the endpoint's signing secret.")
	case http.StatusRequestEntityTooLarge:
		return editSettings("The request is too large. Reduce the batch size, or increase the endpoint's size limit.")
	case http.StatusUnsupportedMediaType:
		return editSettings("The endpoint does not accept this content type. Change it in the settings.")
	case http.StatusTooManyRequests:
		return editSettings("The endpoint is receiving too many requests. Lower the rate limit.")
	}
	switch status / 100 {
	case 2:
		return editSettings("The status code does not match the configured pattern. Update the pattern or the endpoint.")
	case 3:
		return editURL("The endpoint at " + path + " returned a redirect. Redirects are not followed. Enter the final URL.")
	case 4:
		return Remedy{Text: "The endpoint rejected the request. Check its response or logs for the reason."}
	}
	return Remedy{Text: fmt.Sprintf("The server returned %d for %s. Check its logs, then retry.", status, path)}
}

// outcomes has the label and tone of each attempt outcome.
var outcomes = map[string]struct{ words, tone string }{
	"ok":           {"Delivered", "ok"},
	"temporary":    {"Failed", "warn"},
	"throttled":    {"Throttled by endpoint", "warn"},
	"gone":         {"Endpoint returned 410 Gone", "bad"},
	"auth":         {"Credentials error", "bad"},
	"blocked":      {"Address not allowed", "bad"},
	"expired":      {"Expired", "bad"},
	"disabled":     {"Not sent while disabled", "warn"},
	"unsubscribed": {"Not sent: no longer subscribed", "warn"},
	"filter":       {"Not sent: filter failed", "bad"},
}

// Outcome returns the label and tone for the outcome of an attempt, such as "ok" or "temporary".
func Outcome(class string) (words, tone string) {
	if o, ok := outcomes[class]; ok {
		return o.words, o.tone
	}
	return format.Human(class), ""
}
