package client

import (
	"context"
	"net/http"

	"example.com/belfry/fsm/model"
)

// maxRenewalRounds is how often Renew tests while others change the profiles.
const maxRenewalRounds = 3

// Renewal is what came of Renew.
type Renewal struct {
	Test RenewalTest `json:"test"`
	// Moved is nil if the test has stopped the renewal.
	Moved *MovedProfiles `json:"moved,omitempty"`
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

// TestRenewal tests the certificate newID with the webhook of every profile that uses oldID.
func (c *Client) TestRenewal(ctx context.Context, oldID, newID string) (RenewalTest, error) {
	var out RenewalTest
	k := renewalCall(oldID, newID, &out)
	k.path, k.repeatable = k.path+"-test", true
	err := c.do(KeepETag(ctx, &out.ETag), k)
	return out, err
}

// MoveProfiles gives all profiles that use the certificate oldID the certificate newID, in one
// change and without a test.
func (c *Client) MoveProfiles(ctx context.Context, oldID, newID string) (MovedProfiles, error) {
	var out MovedProfiles
	err := c.do(ctx, renewalCall(oldID, newID, &out))
	return out, err
}

// Renew tests the certificate newID wherever oldID is used, and moves the profiles if the test is
// passed, or if anyway, which may be nil, says so for one that is not. When others change the
// webhooks in between, it tests again. With an error, the last test is returned too.
func (c *Client) Renew(ctx context.Context, oldID, newID string, anyway func(RenewalTest) bool) (out Renewal, err error) {
	for range maxRenewalRounds {
		if out.Test, err = c.TestRenewal(ctx, oldID, newID); err != nil || !out.Test.Passed() && (anyway == nil || !anyway(out.Test)) {
			return out, err
		}
		var moved MovedProfiles
		if moved, err = c.MoveProfiles(IfMatch(ctx, out.Test.ETag), oldID, newID); err == nil {
			out.Moved = &moved
		}
		if model.CodeOf(err) != model.CodeChanged {
			break
		}
	}
	return out, err
}

func renewalCall(oldID, newID string, out any) call {
	return call{method: http.MethodPost, path: path("/accounts/1/certificates", oldID, "renewal"), in: map[string]string{"newCertificateId": newID}, out: out}
}
