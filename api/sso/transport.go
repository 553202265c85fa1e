package sso

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

const (
	// requestTimeout bounds one request, with its wait for a connection and its body.
	requestTimeout = 8 * time.Second
	// maxConnections is how many connections a node opens to one host of the provider.
	maxConnections = 32
	// maxResponse is the size limit of a response body, in bytes.
	maxResponse = 1 << 20
	// idleTimeout closes unused connections, also those of replaced files.
	idleTimeout = 15 * time.Second
)

// newClient returns the client for every request to the provider. The operator has chosen the address,
// which is often private, so the guard for webhooks does not apply.
func newClient(issuer string, roots *x509.CertPool) *http.Client {
	return &http.Client{
		Timeout: requestTimeout,
		// A redirect could take the client secret or an access token elsewhere.
		CheckRedirect: func(*http.Request, []*http.Request) error { return errors.New("redirects are not followed") },
		Transport: bounded{issuer: issuer, next: &http.Transport{
			Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
			MaxConnsPerHost: maxConnections, IdleConnTimeout: idleTimeout, TLSHandshakeTimeout: requestTimeout,
		}},
	}
}

// bounded refuses plain HTTP and limits responses, which the library reads whole.
type bounded struct {
	issuer string
	next   http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (b bounded) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := checkEndpoint(b.issuer, req.URL.String()); err != nil {
		return nil, err
	}
	resp, err := b.next.RoundTrip(req)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponse)
	}
	return resp, err
}

// checkEndpoint allows plain HTTP only if the issuer has it, which must then be on loopback.
func checkEndpoint(issuer, url string) error {
	if strings.HasPrefix(url, "https://") || strings.HasPrefix(url, "http://") && strings.HasPrefix(issuer, "http://") {
		return nil
	}
	return fmt.Errorf("the provider names the endpoint %q, which must use https", url)
}
