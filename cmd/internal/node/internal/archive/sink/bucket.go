package sink

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// connectTimeout bounds a connection and its TLS handshake, each. The caller bounds the rest.
	connectTimeout = 10 * time.Second
	// tries lets the library repeat a request once, for a connection that the server had
	// closed or a region that it corrects. The archive repeats the rest.
	tries = 2
)

// Bucket is a prefix in a bucket of Amazon S3 or of a compatible server.
type Bucket struct {
	client       *minio.Client
	transport    *http.Transport
	name, prefix string
}

// OpenBucket takes endpoint, region and credentials from the variables and files of AWS.
// It makes no request.
func OpenBucket(name, prefix string) (*Bucket, error) {
	p, err := readProfile()
	if err != nil {
		return nil, err
	}
	region := p.setting("region", "AWS_REGION", "AWS_DEFAULT_REGION")
	endpoint, err := url.Parse(cmp.Or(p.setting("endpoint_url", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"), "https://s3.amazonaws.com"))
	if err != nil || endpoint.Scheme != "http" && endpoint.Scheme != "https" || endpoint.Host == "" || endpoint.User != nil || strings.Trim(endpoint.Path, "/")+endpoint.RawQuery != "" {
		return nil, errors.New("AWS_ENDPOINT_URL must be a URL such as https://s3.example.com, without credentials or a path")
	}
	transport, err := newTransport(p.setting("ca_bundle", "AWS_CA_BUNDLE"))
	if err != nil {
		return nil, err
	}
	keys, err := p.credentials(region, transport)
	if err != nil {
		return nil, err
	}
	client, err := minio.New(endpoint.Host, &minio.Options{Creds: keys, Secure: endpoint.Scheme == "https", Region: region, Transport: transport, MaxRetries: tries})
	if err != nil {
		return nil, fmt.Errorf("AWS_ENDPOINT_URL: %w", err)
	}
	return &Bucket{client: client, transport: transport, name: name, prefix: prefix}, nil
}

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
		Proxy: proxy, DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSClientConfig: config,
		TLSHandshakeTimeout: connectTimeout, IdleConnTimeout: 15 * time.Second, DisableCompression: true,
	}, nil
}

// proxy follows HTTPS_PROXY as other AWS clients do. A proxy would answer a request for
// this machine's role with its own.
func proxy(r *http.Request) (*url.URL, error) {
	if ip := net.ParseIP(r.URL.Hostname()); ip.IsLinkLocalUnicast() || strings.HasPrefix(r.URL.Hostname(), "fd00:ec2:") {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}

// Put stores a file in one request, so s3:PutObject is the only permission that it needs.
func (b *Bucket) Put(ctx context.Context, name string, body []byte) error {
	// Buckets with Object Lock require the checksum, and not all servers know signed chunks.
	_, err := b.client.PutObject(ctx, b.name, path.Join(b.prefix, name), bytes.NewReader(body), int64(len(body)), minio.PutObjectOptions{
		ContentType: "application/gzip", DisableMultipart: true, SendContentMd5: true, DisableContentSha256: true,
	})
	if answer, ok := errors.AsType[minio.ErrorResponse](err); ok && answer.StatusCode != 0 {
		return refusal(&answer)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s does not respond: %w", b.client.EndpointURL(), context.DeadlineExceeded)
	}
	return err
}

// Close closes idle connections.
func (b *Bucket) Close() { b.transport.CloseIdleConnections() }

var errorCode = regexp.MustCompile(`^[A-Za-z]{1,40}$`)

// refusal leaves out the server's text, which may repeat the request with its session token.
func refusal(answer *minio.ErrorResponse) error {
	text := fmt.Sprintf("the server returned %d", answer.StatusCode)
	if errorCode.MatchString(answer.Code) {
		text += " " + answer.Code
	}
	switch answer.Code {
	case "NoSuchBucket":
		text += ": create the bucket"
	case "AccessDenied":
		text += ": allow s3:PutObject on the prefix"
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken":
		text += ": check the AWS credentials"
	case "PermanentRedirect", "AuthorizationHeaderMalformed", "InvalidRegion":
		text += ": set AWS_REGION to the bucket's region"
	case "RequestTimeTooSkewed":
		text += ": correct this machine's clock"
	}
	return errors.New(text)
}
