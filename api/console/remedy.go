package console

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"

	"example.com/belfry/dispatch/event"
)

// remedy says what to do about a failed attempt.
type remedy struct {
	Text string
	// Action labels the link to Page, which is below the profile; empty: the fault is
	// not in the profile.
	Action, Page string
	// ProfileID is empty where there is no profile to link to.
	ProfileID string
}

func editURL(text string) remedy { return remedy{Text: text, Action: "Edit URL", Page: "url"} }

func editSettings(text string) remedy {
	return remedy{Text: text, Action: "Edit profile", Page: "edit"}
}

// remedyOf is the remedy for an attempt to a profile's webhook; none if it succeeded.
func remedyOf(profileID, webhookURL string, a *event.Attempt) remedy {
	r := remedyFor(event.IncidentOf(webhookURL, a))
	r.ProfileID = profileID
	return r
}

func remedyFor(in event.Incident) remedy {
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
		return editURL("Requests to " + host + " are not allowed. Use a public address, or ask the operator to allow this one.")
	case "protocol", "reset":
		return editURL("No valid HTTP response from " + host + ". Check the port, the scheme and the server's logs.")
	case "tls":
		return editSettings("Could not establish a TLS connection to " + host + ". Check its certificate and the profile's TLS settings.")
	case "timeout":
		return editSettings("The request timed out. Return a response before processing the events, or increase the read timeout.")
	case "body":
		return editSettings("The response body does not match the profile's pattern. Update the pattern or the endpoint.")
	case "auth":
		return editSettings("The credentials could not be used. Check the profile's authentication setting.")
	case "transform":
		return editSettings("The profile's transform failed for an event. Fix it, then retry.")
	case "config":
		return editSettings("The profile's settings are invalid. Fix them to resume deliveries.")
	}
	return remedy{}
}

func remedyForStatus(status int, path string) remedy {
	switch status {
	case http.StatusNotFound:
		return editURL("No endpoint was found at " + path + ". Check the URL.")
	case http.StatusMethodNotAllowed:
		return editURL("The endpoint at " + path + " does not accept POST requests. Check the URL.")
	case http.StatusGone:
		return editURL("The endpoint at " + path + " was removed. Enter its new URL, then enable the profile and replay missed events.")
	case http.StatusUnauthorized, http.StatusForbidden:
		return editSettings("The endpoint denied access. Check the profile's credentials and the endpoint's signing secret.")
	case http.StatusRequestEntityTooLarge:
		return editSettings("The request is too large. Reduce the batch size, or increase the endpoint's size limit.")
	case http.StatusUnsupportedMediaType:
		return editSettings("The endpoint does not accept this content type. Change it in the profile.")
	case http.StatusTooManyRequests:
		return editSettings("The endpoint is receiving too many requests. Lower the profile's rate limit.")
	}
	switch status / 100 {
	case 2:
		return editSettings("The status code does not match the profile's pattern. Update the pattern or the endpoint.")
	case 3:
		return editURL("The endpoint at " + path + " returned a redirect. Redirects are not followed. Enter the final URL.")
	case 4:
		return remedy{Text: "The endpoint rejected the request. Check its response or logs for the reason."}
	}
	return remedy{Text: fmt.Sprintf("The server returned %d for %s. Check its logs, then retry.", status, path)}
}
