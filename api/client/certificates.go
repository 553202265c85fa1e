package client

import (
	"context"
	"net/url"
)

const certificatesPath = "/subscriptions/1/certificates"

// Certificate describes an uploaded client certificate, which profiles present to webhooks for
// mutual TLS. The private key is never returned.
type Certificate struct {
	// CertificateID identifies the certificate within its account.
	CertificateID string `json:"certificateId"`
	// IssuedBy is the distinguished name of the issuer.
	IssuedBy string `json:"issuedBy"`
	// IssuedTo is the distinguished name of the subject, such as "CN=client.shop.example,O=Shop".
	IssuedTo string `json:"issuedTo"`
	// ValidFrom is the start of the validity period, in Unix milliseconds.
	ValidFrom int64 `json:"validFrom"`
	// ValidUntil is the end of the validity period, in Unix milliseconds.
	ValidUntil int64 `json:"validUntil"`
	// Status is "PROCESSING" until every voting node has the certificate, then "READY", and
	// "EXPIRED" after ValidUntil.
	Status string `json:"certificateStatus"`
	// SerialNumber is the serial number in decimal.
	SerialNumber string `json:"serialNumber"`
	// SHA256Fingerprint is the fingerprint of the leaf certificate, as "openssl x509 -fingerprint
	// -sha256" prints it.
	SHA256Fingerprint string `json:"sha256Fingerprint,omitempty"`
}

// CertificateStatus is the ID and status of a client certificate.
type CertificateStatus struct {
	// CertificateID identifies the certificate within its account.
	CertificateID string `json:"certificateId"`
	// Status is "PROCESSING", "READY" or "EXPIRED", as in Certificate.
	Status string `json:"status"`
}

// NewCertificate is a client certificate to upload, with its private key.
type NewCertificate struct {
	// CertificateID is the ID to give the certificate. "status" and "test" are reserved.
	CertificateID string `json:"certificateId,omitempty"`
	// Content is the Base64 of one PEM or PKCS#12 file, of at most 64 KiB, that holds the key, the
	// certificate and optionally its chain. PEM is also accepted without Base64.
	Content string `json:"certificateContent"`
	// Passphrase is the Base64 of the passphrase of a PKCS#12 file or an encrypted key. It is not
	// stored.
	Passphrase string `json:"passphrase,omitempty"`
}

// Certificates returns a page of the account's client certificates, newest first. The query q may
// be nil, or set search, expiresBefore, inUse, sortBy and direction.
//
// It calls GET /subscriptions/1/certificates and requires the scope subscriptions:read.
func (c *Client) Certificates(ctx context.Context, q url.Values, r Read) (Page[Certificate], error) {
	return get[Page[Certificate]](ctx, c, certificatesPath, merge(r.query(), q))
}

// Certificate returns one client certificate.
//
// It calls GET /subscriptions/1/certificates/{certificateId} and requires the scope
// subscriptions:read.
func (c *Client) Certificate(ctx context.Context, id string, r Read) (Certificate, error) {
	return get[Certificate](ctx, c, path(certificatesPath, id), r.query())
}

// CertificateStatuses is like [Client.Certificates], but returns only IDs and statuses.
//
// It calls GET /subscriptions/1/certificates/status and requires the scope subscriptions:read.
func (c *Client) CertificateStatuses(ctx context.Context, q url.Values, r Read) (Page[CertificateStatus], error) {
	return get[Page[CertificateStatus]](ctx, c, certificatesPath+"/status", merge(r.query(), q))
}

// CertificateStatus returns the status of one client certificate.
//
// It calls GET /subscriptions/1/certificates/status/{certificateId} and requires the scope
// subscriptions:read.
func (c *Client) CertificateStatus(ctx context.Context, id string, r Read) (CertificateStatus, error) {
	return get[CertificateStatus](ctx, c, path(certificatesPath+"/status", id), r.query())
}

// CreateCertificate uploads a client certificate with its private key. A certificate that cannot
// work, such as an expired one, is stored with a warning; see [KeepWarnings].
//
// It calls POST /subscriptions/1/certificates and requires the scope subscriptions:manage.
func (c *Client) CreateCertificate(ctx context.Context, n NewCertificate) (CertificateStatus, error) {
	return post[CertificateStatus](ctx, c, certificatesPath, n)
}

// DeleteCertificate deletes a client certificate. It fails with [model.CodeInUse] while a profile
// uses the certificate.
//
// It calls DELETE /subscriptions/1/certificates/{certificateId} and requires the scope
// subscriptions:manage.
func (c *Client) DeleteCertificate(ctx context.Context, id string) error {
	return c.del(ctx, path(certificatesPath, id))
}

// ConnectionTest is the result of testing a client certificate against a webhook.
type ConnectionTest struct {
	// CertificateID is the certificate that was tested.
	CertificateID string `json:"certificateId"`
	// WebhookURL is the URL that was tested.
	WebhookURL string `json:"webhookUrl"`
	// Result is "SUCCESS" or "FAIL".
	Result string `json:"result"`
	// FailReasons lists the reasons for a failure.
	FailReasons []string `json:"failReasons"`
	// Hint suggests how to fix a failure. After a success it may hold a remark, for example that
	// the server did not ask for the certificate.
	Hint string `json:"hint"`
}

// TestConnection checks whether deliveries with a client certificate can reach webhookURL. It sends
// an OPTIONS request, and no event, with the TLS settings of the profiles that have this URL. A
// failed test is reported in the result, not as an error.
//
// It calls POST /subscriptions/1/certificates/test/webhook and requires the scope
// subscriptions:manage.
func (c *Client) TestConnection(ctx context.Context, certificateID, webhookURL string) (ConnectionTest, error) {
	return c.TestConnectionFor(ctx, certificateID, webhookURL, "")
}

// TestConnectionFor is like [Client.TestConnection], but uses the TLS settings of the given profile
// if profileID is not empty.
func (c *Client) TestConnectionFor(ctx context.Context, certificateID, webhookURL, profileID string) (ConnectionTest, error) {
	in := struct {
		CertificateID string `json:"certificateId,omitempty"`
		WebhookURL    string `json:"webhookUrl"`
		ProfileID     string `json:"profileId,omitempty"`
	}{certificateID, webhookURL, profileID}
	return post[ConnectionTest](ctx, c, certificatesPath+"/test/webhook", in)
}
