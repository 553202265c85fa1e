package client

import (
	"context"
	"net/http"

	"example.com/belfry/fsm/model"
)

// maxRenewalRounds is how often Renew tests while others change the profiles.
const maxRenewalRounds = 3

// Renewal is the result of [Client.Renew].
type Renewal struct {
	// Test is the last test of the new certificate.
	Test RenewalTest `json:"test"`
	// Moved lists the profiles that now use the new certificate. It is nil if the renewal stopped
	// before moving them.
	Moved *MovedProfiles `json:"moved,omitempty"`
}

// RenewalTest is the result of testing a new client certificate against the webhooks of all
// profiles that use the old one.
type RenewalTest struct {
	// Result is the worst result in Tests: "SUCCESS", "FAIL" or "UNTESTED".
	Result string `json:"result"`
	// Tests lists the connection tests, worst first.
	Tests []RenewalConnection `json:"tests"`
	// ETag identifies the settings that were tested. Pass it to MoveProfiles through IfMatch to
	// make the move fail if they have changed since.
	ETag string `json:"-"`
}

// Passed reports whether every webhook was tested and accepted the certificate.
func (t RenewalTest) Passed() bool { return t.Result == "SUCCESS" }

// RenewalConnection is one connection test of a [RenewalTest]. Profiles with the same URL,
// connection settings and OAuth settings share a test.
type RenewalConnection struct {
	// WebhookURL is the URL that was tested.
	WebhookURL string `json:"webhookUrl"`
	// ProfileIDs lists the profiles that the test covers.
	ProfileIDs []string `json:"profileIds"`
	// Result is "SUCCESS", "FAIL", or "UNTESTED" if the test did not run or finish in time.
	Result string `json:"result"`
	// FailReasons lists the reasons for a failure.
	FailReasons []string `json:"failReasons"`
	// Hint suggests how to fix a failure.
	Hint string `json:"hint,omitempty"`
}

// MovedProfiles is the result of [Client.MoveProfiles].
type MovedProfiles struct {
	// ProfileIDs lists the profiles that were given the new certificate.
	ProfileIDs []string `json:"profileIds"`
	// Remaining is the number of profiles that began to use the old certificate during the call and
	// still use it. Repeat the renewal to move them.
	Remaining int `json:"remaining"`
}

// TestRenewal tests the certificate newID against the webhook of every profile that uses the
// certificate oldID. It changes nothing.
//
// It calls POST /accounts/1/certificates/{certificateId}/renewal-test and requires the scope
// subscriptions:manage.
func (c *Client) TestRenewal(ctx context.Context, oldID, newID string) (RenewalTest, error) {
	var out RenewalTest
	k := renewalCall(oldID, newID, &out)
	k.path, k.repeatable = k.path+"-test", true
	err := c.do(KeepETag(ctx, &out.ETag), k)
	return out, err
}

// MoveProfiles switches all profiles that use the certificate oldID to the certificate newID, in
// one change and without a test. The old certificate is kept.
//
// It calls POST /accounts/1/certificates/{certificateId}/renewal and requires the scope
// subscriptions:manage.
func (c *Client) MoveProfiles(ctx context.Context, oldID, newID string) (MovedProfiles, error) {
	var out MovedProfiles
	err := c.do(ctx, renewalCall(oldID, newID, &out))
	return out, err
}

// Renew replaces the certificate oldID with newID in all profiles: it calls [Client.TestRenewal]
// and, if the test passes, [Client.MoveProfiles]. If the test does not pass, the profiles are moved
// only if anyway is not nil and returns true; otherwise Renew returns a nil Moved and no error.
//
// If someone changes the profiles between the two steps, Renew tests again, up to three times in
// all. The result holds the last test even if there is an error.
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
