package wire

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

// RenewalTest is the result of testing a new client certificate against the endpoints
// that use the old one.
type RenewalTest struct {
	// Result is the worst of those of Tests, which come worst first.
	Result string              `json:"result"`
	Tests  []RenewalConnection `json:"tests"`
	// ETag, given to MoveProfiles with IfMatch, has it move only what was tested.
	ETag string `json:"-"`
}

// Passed reports whether every webhook was tested and accepts the certificate.
func (t RenewalTest) Passed() bool { return t.Result == "SUCCESS" }

// RenewalConnection is one connection test. It stands for all profiles with the same URL and
// TLS settings.
type RenewalConnection struct {
	WebhookURL  string   `json:"webhookUrl"`
	ProfileIDs  []string `json:"profileIds"`
	Result      string   `json:"result"` // SUCCESS, FAIL or UNTESTED
	FailReasons []string `json:"failReasons"`
	Hint        string   `json:"hint,omitempty"`
}

// MovedProfiles are the profiles that were given another client certificate.
type MovedProfiles struct {
	ProfileIDs []string `json:"profileIds"`
	// Remaining counts those that began to use the old one meanwhile, and still do.
	Remaining int `json:"remaining"`
}
