package client

import "context"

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
