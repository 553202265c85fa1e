package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"

	"example.com/belfry/fsm/model"
)

const (
	// headerNode is in every response of the API.
	headerNode = "Belfry-Node"
	// maxProbeBody is how much of a probe's response is read, so that its connection can be reused.
	maxProbeBody = 4 << 10
)

// ErrNotBelfry is wrapped by the error of a call that was answered by something other than a belfry
// node, such as a webhook or a proxy's sign-in page. If the request was sent, the error's code is
// [model.CodeUnknownOutcome].
var ErrNotBelfry = errors.New("client: the server is not a belfry node")

// identity says how a client and its copies tell nodes from other servers.
type identity struct {
	anyServer, checkFirst bool
	checked               sync.Map // the base URLs that are known to be nodes
}

// checkServer asks, without credentials, whether base is a node. It does so only with
// Options.CheckFirst, and only until it has succeeded.
//
// INV client-check-first: with CheckFirst, credentials and bodies go only to a server that has
// responded as a node.
func (c *Client) checkServer(ctx context.Context, base, target string) error {
	if !c.identity.checkFirst {
		return nil
	}
	if _, ok := c.identity.checked.Load(base); ok {
		return nil
	}
	target, _, _ = strings.Cut(target, "?")
	var status int
	// A proxy may answer /livez itself, or pass on only some paths.
	for _, p := range []string{"/livez", target} {
		var header http.Header
		var err error
		if status, header, err = c.probe(ctx, base+p); err != nil {
			_, err = noAnswer(base, false, err)
			return err
		}
		if header.Get(headerNode) != "" || header.Get("Belfry-Error-Code") != "" || challenges(header) {
			c.identity.checked.Store(base, true)
			return nil
		}
	}
	if code := statusCodes[status]; code == model.CodeUnknownOutcome || code == model.CodeLimit {
		// A load balancer responds like this while its nodes are down.
		return model.Errorf(model.CodeUnavailable, "no belfry node responds at %s: the server returned %d", base, status)
	}
	return model.Errorf(model.CodeInternal, "%s is not a belfry node (it returned %d without a %s header), so the API key was not sent", base, status, headerNode).WithCause(ErrNotBelfry)
}

// needsNode reports whether a response would pass for a success, so that its sender must be checked.
func (k *call) needsNode(status int, body []byte) bool {
	switch {
	case k.path == "/metrics" && bytes.Contains(body, []byte("\nbelfry_")):
		return false // a node's --admin-addr serves these without the headers of the API
	case status == http.StatusNotFound && strings.HasPrefix(k.path, channelsPath):
		return true // Catalogue.Load takes it for a server without a catalogue
	}
	return status < http.StatusMultipleChoices || k.anyStatus != nil
}

// checkResponse fails unless resp comes from a node.
//
// INV client-foreign-answer: a response of another server is never a success.
func (c *Client) checkResponse(ctx context.Context, base, path string, resp *http.Response) error {
	if c.identity.anyServer || resp.Header.Get(headerNode) != "" {
		return nil
	}
	// A proxy that hides the header does so on a node's 401 as well.
	_, header, err := c.probe(ctx, base+"/auth/1/session")
	if err == nil && challenges(header) && (header.Get(headerNode) == "" || isPage(path)) {
		return nil
	}
	return model.Errorf(model.CodeUnknownOutcome, "the response of %s is not from a belfry node (%d without a %s header): check the URL and any proxy in between", base, resp.StatusCode, headerNode).WithCause(ErrNotBelfry)
}

// isPage reports whether a path belongs to the console or the portal, which a node serves without
// the headers of the API.
func isPage(path string) bool {
	return strings.HasPrefix(path, "/console/") || strings.HasPrefix(path, "/portal/")
}

// challenges reports whether a response is a node's demand for credentials.
func challenges(h http.Header) bool {
	return strings.Contains(h.Get("Www-Authenticate"), `App realm="belfry"`)
}

// probe sends a GET request without credentials.
func (c *Client) probe(ctx context.Context, url string) (status int, _ http.Header, _ error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0, nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	_, _ = io.CopyN(io.Discard, resp.Body, maxProbeBody) // only the headers count
	return resp.StatusCode, resp.Header, nil
}
