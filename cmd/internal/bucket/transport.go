package bucket

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/xml"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
)

const (
	// connectTimeout bounds a connection and its TLS handshake, each.
	connectTimeout = 10 * time.Second
	// stallTimeout ends a request that has neither sent nor received anything for so long.
	stallTimeout = 2 * time.Minute
	// tries lets the SDK repeat a request once, after at most maxPause. Further retries are up to the
	// caller.
	tries, maxPause = 2, time.Second
	// maxErrorBody is how many bytes of an error response are read.
	maxErrorBody = 64 << 10

	regionHeader = "X-Amz-Bucket-Region"
)

func retryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts, o.MaxBackoff, o.RateLimiter = tries, maxPause, ratelimit.None
	})
}

// newTransport trusts the certificates in the file bundle besides those of the system.
func newTransport(bundle string) (*http.Transport, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if bundle != "" {
		pem, err := os.ReadFile(bundle) //nolint:gosec // the operator names it
		if err != nil {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
		if config.RootCAs, err = x509.SystemCertPool(); err != nil {
			config.RootCAs = x509.NewCertPool()
		}
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %s contains no PEM certificate", bundle)
		}
	}
	return &http.Transport{
		Proxy: proxy, DialContext: dial, TLSClientConfig: config,
		TLSHandshakeTimeout: connectTimeout, IdleConnTimeout: 15 * time.Second, DisableCompression: true,
	}, nil
}

// proxy follows HTTPS_PROXY as other AWS clients do, except for the metadata service: a proxy would
// answer a request for this machine's role with its own role.
func proxy(r *http.Request) (*url.URL, error) {
	if ip := net.ParseIP(r.URL.Hostname()); ip.IsLinkLocalUnicast() || strings.HasPrefix(r.URL.Hostname(), "fd00:ec2:") {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return idleTimeoutConn{c}, nil
}

// idleTimeoutConn is a connection that fails after stallTimeout without progress in either direction.
type idleTimeoutConn struct{ net.Conn }

func (c idleTimeoutConn) Read(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // if it is closed, Read says so
	return c.Conn.Read(p)
}

func (c idleTimeoutConn) Write(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // if it is closed, Write says so
	return c.Conn.Write(p)
}

// client is the SDK's HTTP client. It follows no redirect, so that files and session tokens go only to
// the endpoint.
type client struct{ transport http.RoundTripper }

// Do sends a request. If the body of an error response names a region, Do copies it to the region
// header, because the SDK drops it from the body.
func (c client) Do(r *http.Request) (*http.Response, error) {
	answer, err := c.transport.RoundTrip(r)
	if err != nil {
		return nil, &url.Error{Op: r.Method, URL: r.URL.Host, Err: err}
	}
	if answer.StatusCode < http.StatusMultipleChoices {
		return answer, nil
	}
	text, _ := io.ReadAll(io.LimitReader(answer.Body, maxErrorBody)) // the status is enough
	_ = answer.Body.Close()
	answer.Body = io.NopCloser(bytes.NewReader(text))
	var body struct{ Region string }
	if xml.Unmarshal(text, &body) == nil && answer.Header.Get(regionHeader) == "" {
		answer.Header.Set(regionHeader, body.Region)
	}
	return answer, nil
}
