package client

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

const (
	// eventRoutes are the operations that ForAccount is for.
	eventRoutes       = "/events/1/"
	configurationPath = "/accounts/1/configuration"
)

// ownRoutes are about an account, and take no accountId.
var ownRoutes = []string{"/subscriptions/", configurationPath, "/accounts/1/certificates/"}

// ForAccount returns a copy of the client whose event operations, such as publishing, searching,
// tailing, statistics and replays, apply to the account id. The credentials need the scope
// admin:events.
//
// The copy rejects calls for subscriptions, profiles, authentication settings and certificates,
// because they would apply to the credentials' own account. It also rejects [Client.PublishRaw].
// Use [Client.AsAccount] for these. If id is empty, the copy rejects every call.
func (c *Client) ForAccount(id string) *Client {
	if id == "" {
		return c.AsAccount(id)
	}
	return &Client{bases: c.bases, auth: c.auth, http: c.http, identity: c.identity, retry: c.retry, onWarning: c.onWarning, account: id}
}

// AsAccount returns a copy of the client that makes its calls in the account id, with the scopes of
// its own credentials. These need the scope admin:accounts, or admin:events for event operations
// alone. The access is recorded in that account's audit log. A call or event that names yet another
// account is rejected, and so is every call if id is empty.
func (c *Client) AsAccount(id string) *Client {
	return &Client{bases: c.bases, auth: c.auth, http: c.http, identity: c.identity, retry: c.retry, onWarning: c.onWarning, as: []string{id}}
}

// switchAccount has a request for path made in the account of AsAccount, unless it changes what
// belongs to none.
func (c *Client) switchAccount(req *http.Request, path string) {
	path, _, _ = strings.Cut(path, "?")
	switch {
	case req.Method != http.MethodGet && (strings.HasPrefix(path, "/cluster/") || path == accountsPath):
	case c.as != nil:
		req.Header["Belfry-Account"] = c.as
	case c.account == "":
	// The search takes no accountId. For signing secrets, the header makes a refusal name the scope they need.
	case strings.HasPrefix(path, "/search/"), path == signingSecretsPath, strings.HasPrefix(path, eventRoutes+"profiles/") && strings.HasSuffix(strings.TrimSuffix(path, "/rotate"), "/signing-secret"):
		req.Header.Set("Belfry-Account", c.account)
	}
}

// about has a call name the account that it is about.
func (c *Client) about(k *call) error {
	switch {
	case slices.Contains(c.as, ""):
		return model.Errorf(model.CodeInvalid, "the account is empty: give ForAccount or AsAccount an ID, or use the client itself for the credentials' own account")
	case c.account == "" || k.named:
		return nil
	case slices.ContainsFunc(ownRoutes, func(p string) bool { return strings.HasPrefix(k.path, p) }):
		return model.Errorf(model.CodeInvalid, "a client from ForAccount can only use event routes: use AsAccount or credentials of the account %s instead", c.account)
	case !strings.HasPrefix(k.path, eventRoutes):
		return nil
	case k.method == http.MethodPost && (k.path == eventsPath || k.path == matchPath):
		return model.Errorf(model.CodeInvalid, "a client from ForAccount cannot send a raw body: use another client and set accountId in the body")
	}
	sep := "?"
	if strings.Contains(k.path, sep) {
		sep = "&"
	}
	k.path += sep + "accountId=" + url.QueryEscape(c.account)
	return nil
}

// ofAccount are events with the account of the client, unless they name one.
func (c *Client) ofAccount(es []Event) []Event {
	if c.account == "" {
		return es
	}
	out := make([]Event, len(es))
	for i, e := range es {
		out[i] = e
		if e.AccountID == "" {
			out[i].AccountID = c.account
		}
	}
	return out
}
