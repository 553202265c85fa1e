package client

import (
	"errors"
	"net/http"
	"testing"

	"example.com/belfry/fsm/model"
)

// A client of another account names it in every call that is about one, or makes no call.
func TestAccount_holdsForEveryCall(t *testing.T) {
	t.Parallel()
	const rotate = "/events/1/profiles/p/signing-secret/rotate"
	for _, tc := range []struct {
		as           func(*Client, string) *Client
		method, path string
		query, named string // as sent; named: in the header
		refused      bool
	}{
		{as: (*Client).AsAccount, method: http.MethodPut, path: configurationPath, named: "acme"},
		{as: (*Client).AsAccount, method: http.MethodPut, path: "/accounts/1/quotas", named: "acme"},
		{as: (*Client).AsAccount, method: http.MethodPost, path: "/cluster/1/leader/transfer"},
		{as: (*Client).AsAccount, method: http.MethodPost, path: accountsPath},
		{as: (*Client).ForAccount, method: http.MethodPost, path: rotate, query: "?accountId=acme", named: "acme"},
		{as: (*Client).ForAccount, method: http.MethodGet, path: "/search/1/results?q=x", named: "acme"},
		{as: (*Client).ForAccount, method: http.MethodGet, path: eventsPath, query: "?accountId=acme"},
		{as: (*Client).ForAccount, method: http.MethodPut, path: configurationPath, refused: true},
	} {
		c, s := newScripted(t, Retry{}, []reply{{status: http.StatusNoContent}})
		err := tc.as(c, "acme").Do(t.Context(), tc.method, tc.path, nil, nil)
		switch {
		case tc.refused:
			if model.CodeOf(err) != model.CodeInvalid || len(s.seen) > 0 {
				t.Errorf("%s %s is not refused: %v", tc.method, tc.path, err)
			}
		case err != nil || s.seen[0].line != tc.method+" "+tc.path+tc.query || s.seen[0].header.Get("Belfry-Account") != tc.named:
			t.Errorf("%s %s: %v, sent %v", tc.method, tc.path, err, s.seen)
		}
	}
}

// An empty account is never the credentials' own.
func TestAccount_empty(t *testing.T) {
	t.Parallel()
	c, s := newScripted(t, Retry{}, nil)
	for _, empty := range []*Client{c.ForAccount(""), c.AsAccount("")} {
		_, published := empty.Publish(t.Context(), Event{Channel: "SMS", Event: "DELIVERY"})
		for _, err := range []error{published, empty.Do(t.Context(), http.MethodPost, erasuresPath, nil, nil), empty.DeleteProfile(t.Context(), "p")} {
			if model.CodeOf(err) != model.CodeInvalid {
				t.Errorf("not refused: %v", err)
			}
		}
	}
	if len(s.seen) > 0 {
		t.Errorf("sent %v", s.seen)
	}
}

func TestPublisher_asAccount(t *testing.T) {
	t.Parallel()
	c, s := newScripted(t, Retry{}, []reply{{status: http.StatusAccepted, body: `{"events":[{"eventId":"e","status":"ACCEPTED"}]}`}})
	p := NewPublisher(c.AsAccount("acme"), PublisherOptions{})
	_, err := p.Publish(t.Context(), Event{EventID: "e", Channel: "SMS", Event: "DELIVERY"})
	if err := errors.Join(err, p.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
	if got := s.seen[0].header.Get("Belfry-Account"); got != "acme" {
		t.Errorf("the event is posted in the account %q", got)
	}
}
