package events

import (
	"encoding/json"
	"net/http"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model/scheme"
)

// signatureScripts verify signatures in the browser.
var signatureScripts = []string{"js/signature.js"}

// signatureView is the form that checks a signature. It is never sent: a
// script does the work, so that the secret stays in the browser.
type signatureView struct{ Body, ID, Timestamp, Header, Scheme, URL string }

func showSignature(v *web.Visit) (*web.Answer, error) {
	return v.Show(signatureView{}).Under("Events", web.At("/events")), nil
}

// schemeRow is a signing scheme with its definition as JSON, which the script uses to verify.
type schemeRow struct {
	scheme.Scheme
	Row string
}

// Schemes returns the signing schemes that the form offers.
func (signatureView) Schemes() (rows []schemeRow) {
	for _, s := range scheme.All() {
		b, _ := json.Marshal(s) // strings and lists of them: cannot fail
		rows = append(rows, schemeRow{s, string(b)})
	}
	return rows
}

// with returns s filled in with the signature of the profile's signing scheme, if the request had one.
// If the scheme signs the URL, with also gives w the URL that was signed, so that its curl command
// passes verification.
func (s signatureView) with(signing *client.ProfileSigning, w *wireRequest, sent []event.HeaderField) signatureView {
	row, ok := scheme.Find(signing.Scheme, signing.Header)
	if !ok || signing.Scheme == "" {
		return s
	}
	value := headerOf(sent, http.CanonicalHeaderKey(row.Header()))
	if value == "" {
		return s
	}
	s.Scheme, s.Header = row.Name, value
	if row.SignsURL() {
		w.URL = row.Address(scheme.Message{URL: w.URL, ContentType: w.contentType, Body: []byte(w.Body)})
		s.URL, w.Curl = w.URL, w.curl()
	}
	return s
}
