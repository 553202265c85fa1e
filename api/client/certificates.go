package client

import (
	"context"
	"net/url"
)

const certificatesPath = "/subscriptions/1/certificates"

// Certificate is a client certificate.
type Certificate struct {
	CertificateID string `json:"certificateId"`
	IssuedBy      string `json:"issuedBy"`
	IssuedTo      string `json:"issuedTo"`
	ValidFrom     int64  `json:"validFrom"`  // Unix ms
	ValidUntil    int64  `json:"validUntil"` // Unix ms
	Status        string `json:"certificateStatus"`
	SerialNumber  string `json:"serialNumber"`
	// SHA256Fingerprint is that of the leaf, as OpenSSL prints it.
	SHA256Fingerprint string `json:"sha256Fingerprint,omitempty"`
}

// CertificateStatus is the short form of a certificate.
type CertificateStatus struct {
	CertificateID string `json:"certificateId"`
	Status        string `json:"status"` // PROCESSING, READY or EXPIRED
}

// NewCertificate is an upload.
type NewCertificate struct {
	CertificateID string `json:"certificateId,omitempty"`
	Content       string `json:"certificateContent"` // base64
	Passphrase    string `json:"passphrase,omitempty"`
}

// Certificates lists the certificates; q takes search, expiresBefore, sortBy and
// direction.
func (c *Client) Certificates(ctx context.Context, q url.Values, r Read) (Page[Certificate], error) {
	return get[Page[Certificate]](ctx, c, certificatesPath, merge(r.query(), q))
}

// Certificate shows one certificate.
func (c *Client) Certificate(ctx context.Context, id string, r Read) (Certificate, error) {
	return get[Certificate](ctx, c, path(certificatesPath, id), r.query())
}

// CertificateStatuses lists the status of every certificate; q as in
// Certificates.
func (c *Client) CertificateStatuses(ctx context.Context, q url.Values, r Read) (Page[CertificateStatus], error) {
	return get[Page[CertificateStatus]](ctx, c, certificatesPath+"/status", merge(r.query(), q))
}

// CertificateStatus shows the status of one certificate.
func (c *Client) CertificateStatus(ctx context.Context, id string, r Read) (CertificateStatus, error) {
	return get[CertificateStatus](ctx, c, path(certificatesPath+"/status", id), r.query())
}

// CreateCertificate uploads a certificate with its key.
func (c *Client) CreateCertificate(ctx context.Context, n NewCertificate) (CertificateStatus, error) {
	return post[CertificateStatus](ctx, c, certificatesPath, n)
}

// DeleteCertificate deletes a certificate that nothing refers to.
func (c *Client) DeleteCertificate(ctx context.Context, id string) error {
	return c.del(ctx, path(certificatesPath, id))
}

// ConnectionTest is the outcome of a connection test.
type ConnectionTest struct {
	CertificateID string   `json:"certificateId"`
	WebhookURL    string   `json:"webhookUrl"`
	Result        string   `json:"result"`
	FailReasons   []string `json:"failReasons"`
	Hint          string   `json:"hint"`
}

// TestConnection says whether deliveries with a certificate would get through to a
// webhook, with the TLS settings of the profiles that have its URL. It sends no event.
func (c *Client) TestConnection(ctx context.Context, certificateID, webhookURL string) (ConnectionTest, error) {
	return c.TestConnectionFor(ctx, certificateID, webhookURL, "")
}

// TestConnectionFor is TestConnection with the TLS settings of one profile, unless
// profileID is empty.
func (c *Client) TestConnectionFor(ctx context.Context, certificateID, webhookURL, profileID string) (ConnectionTest, error) {
	in := struct {
		CertificateID string `json:"certificateId,omitempty"`
		WebhookURL    string `json:"webhookUrl"`
		ProfileID     string `json:"profileId,omitempty"`
	}{certificateID, webhookURL, profileID}
	return post[ConnectionTest](ctx, c, certificatesPath+"/test/webhook", in)
}
