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

func showSignature(v *web.Visit) (*web.Answer, error) { return v.Show(signatureView{}), nil }

// schemeRow is a scheme with its row of the table, by which the script verifies.
type schemeRow struct {
	scheme.Scheme
	Row string
}

// Schemes are the choices of the form.
func (signatureView) Schemes() (rows []schemeRow) {
	for _, s := range scheme.All() {
		b, _ := json.Marshal(s) // strings and lists of them: cannot fail
		rows = append(rows, schemeRow{s, string(b)})
	}
	return rows
}

// with fills the form in with the signature of a profile's scheme, if the request had one. A scheme
// that adds to the URL does so for the request too, so that its curl command verifies.
func (s signatureView) with(signing *client.ProfileSigning, w *wireRequest, sent []event.HeaderField) signatureView {
	row, ok := scheme.Find(signing.Scheme, signing.Header)
	if !ok || signing.Scheme == "" {
		return s
	}
	value := headerOf(sent, http.CanonicalHeaderKey(row.Header()))
	if value == "" {
		return s
	}
	if s.Scheme, s.Header = row.Name, value; row.SignsURL() {
		w.URL = row.Address(scheme.Message{URL: w.URL, ContentType: w.contentType, Body: []byte(w.Body)})
		s.URL, w.Curl = w.URL, w.curl()
	}
	return s
}
