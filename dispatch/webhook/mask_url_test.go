package webhook

import (
	"net/http"
	"testing"
	"testing/synctest"

	"example.com/belfry/dispatch/dispatchtest"
)

// INV webhook-secrets-masked: many servers repeat the path in a 404 or a redirect.
func TestSend_masksEchoedURL(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const path = "/in/Xq7tok51c9e07aZm3Kd82Lpw?token=k51c9&format=json"
		r := newMemory(t)
		r.Always(dispatchtest.Answer{Status: http.StatusMovedPermanently, Header: http.Header{"Location": {path}}, Body: []byte("no json at " + path)})
		d := destination(r)
		d.URL += path
		res := send(t, newSender(t, r), d)
		if got := string(res.Body); got != "no json at /in/***?***&***" {
			t.Errorf("the body: %s", got)
		}
		location := ""
		for _, h := range res.ResponseHeaders {
			if h.Name == "Location" {
				location = h.Value
			}
		}
		if location != "/in/***?***&***" {
			t.Errorf("the header Location: %q", location)
		}
	})
}
