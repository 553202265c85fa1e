package client

import (
	"errors"
	"strings"
	"testing"
)

// People get all that a node said in one line, fit for a terminal.
func TestStatusError(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		status     int
		body, want string
	}{
		"contract":                       {400, `{"requestError":{"serviceException":{"messageId":"BAD_REQUEST","text":"Bad request","validationErrors":{"b":["is late"],"a":["is bad","is long"]}}}}`, "the server returned 400: Bad request; a: is bad, is long; b: is late"},
		"problem":                        {409, `{"title":"Conflict","detail":"the same id with another content","errors":[{"pointer":"/0/eventId","detail":"was used"}]}`, "the server returned 409: Conflict; the same id with another content; /0/eventId was used"},
		"a reason of the contract, once": {400, `{"requestError":{"serviceException":{"text":"Bad request: a is bad","validationErrors":{"a":["is bad"]}}}}`, "the server returned 400: Bad request: a is bad"},
		"a reason of a problem, once":    {400, `{"title":"Invalid","detail":"a: is bad","errors":[{"pointer":"/a","detail":"is bad"}]}`, "the server returned 400: Invalid; /a is bad"},
		"text":                           {502, "bad\ngateway\x1b[31m", "the server returned 502: bad gateway [31m"},
		"nothing":                        {503, "", "the server returned 503: (no text)"},
		"redirect":                       {302, "", "the server returned 302: (no text)"},
		"a text at the limit":            {500, strings.Repeat("x", 1000), "the server returned 500: " + strings.Repeat("x", 1000)},
		"a text of one byte too many":    {500, strings.Repeat("x", 1001), "the server returned 500: " + strings.Repeat("x", 1000-len("…")) + "…"},
	} {
		c, _ := newScripted(t, Retry{}, []reply{{status: tt.status, body: tt.body}})
		_, err := c.CreateProfile(t.Context(), Profile{})
		if e, ok := errors.AsType[*StatusError](err); !ok || e.Status != tt.status || e.Error() != tt.want {
			t.Errorf("%s: %v, want %s", name, e, tt.want)
		}
	}
}
