package console

import (
	"cmp"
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
	host, path := "its host", "this URL"
	if u, err := url.Parse(in.URL); err == nil && u.Host != "" {
		host, path = u.Host, cmp.Or(u.Path, "/")
	}
	switch in.ErrorClass {
	case "status":
		return remedyForStatus(in.StatusCode, path)
	case "dns":
		return editURL("No address was found for " + host + ". Check the spelling and the DNS record.")
	case "connect":
		return editURL("Nothing answers at " + host + ". Check that the server is running and that its firewall allows the connection.")
	case "blocked":
		return editURL("Requests to " + host + " are not allowed. Use a public address, or ask the operator to allow this one.")
	case "protocol", "reset":
		return editURL("No complete HTTP response came from " + host + ". Check the port, the scheme and the server's log.")
	case "tls":
		return editSettings("No secure connection to " + host + " could be made. Check its certificate and the profile's TLS settings.")
	case "timeout":
		return editSettings("The webhook is too slow. Have it respond before it processes the events, or raise the read timeout.")
	case "body":
		return editSettings("The response does not match the profile's pattern. Change one or the other.")
	case "auth":
		return editSettings("The credentials could not be used. Check the profile's authentication setting.")
	case "transform":
		return editSettings("The profile's transform fails for an event. Correct it, then try again.")
	case "config":
		return editSettings("Nothing can be sent until the profile's settings are corrected.")
	}
	return remedy{}
}

func remedyForStatus(status int, path string) remedy {
	switch status {
	case http.StatusNotFound:
		return editURL("Nothing answers at " + path + ".")
	case http.StatusMethodNotAllowed:
		return editURL("POST requests are not accepted at " + path + ".")
	case http.StatusGone:
		return editURL("The webhook at " + path + " was removed. Enter its new URL, then enable the profile and replay what it has missed.")
	case http.StatusUnauthorized, http.StatusForbidden:
		return editSettings("The webhook denies access. Check the profile's credentials and the signing secret that the receiver uses.")
	case http.StatusRequestEntityTooLarge:
		return editSettings("The request is too large for the webhook. Send smaller batches, or raise the receiver's limit.")
	case http.StatusUnsupportedMediaType:
		return editSettings("The webhook expects another content type.")
	case http.StatusTooManyRequests:
		return editSettings("The webhook gets more requests than it accepts. Lower the profile's rate limit.")
	}
	switch status / 100 {
	case 2:
		return editSettings("The status does not match the profile's pattern. Change one or the other.")
	case 3:
		return editURL("The webhook at " + path + " redirects, and redirects are not followed. Enter the final URL.")
	case 4:
		return remedy{Text: "The webhook rejects the request. Its response or its log should say why."}
	}
	return remedy{Text: "The server behind " + path + " reports a problem of its own. Check its log, then try again."}
}
