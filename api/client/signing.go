package client

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

const signingSecretsPath = eventRoutes + "signing-secrets"

// SigningSecret is the secret with which a receiver verifies the signatures of deliveries, such as
// the webhook-signature header.
type SigningSecret struct {
	// SecretKey is the current secret. Call its Reveal method to get the text.
	SecretKey model.Secret
	// PreviousSecretKey is the secret from before the last rotation while that still signs too, and
	// zero otherwise.
	PreviousSecretKey model.Secret
	// PreviousSecretKeyValidUntil is the time at which PreviousSecretKey stops signing.
	PreviousSecretKeyValidUntil time.Time
	// InUse is always true: the secret signs every request, also beside HMAC authentication.
	InUse bool
	// Scheme is the profile's Signing.Scheme, or empty for Standard Webhooks alone.
	Scheme string
	// Header is the profile's Signing.Header, or empty for the scheme's usual header.
	Header string
}

// SigningSecret returns the secret that signs a profile's deliveries. The call is recorded in the
// audit log.
//
// It calls GET /events/1/profiles/{profileId}/signing-secret and requires the scope signing:reveal.
func (c *Client) SigningSecret(ctx context.Context, profileID string) (SigningSecret, error) {
	return c.signingSecret(ctx, path(eventProfilesPath, profileID, "signing-secret"))
}

// SigningSecrets returns the signing secrets of up to 1,000 profiles, by profile ID. Each secret is
// recorded in the audit log. It omits a profile that does not exist or whose secret cannot be read;
// [Client.SigningSecret] returns the reason. It fails with [model.CodeConflict] while the cluster
// has nodes of release 0.5.
//
// It calls POST /events/1/signing-secrets and requires the scope signing:reveal.
func (c *Client) SigningSecrets(ctx context.Context, profileIDs []string) (map[string]SigningSecret, error) {
	out, err := post[struct {
		Secrets map[string]signingAnswer `json:"secrets"`
	}](ctx, c, signingSecretsPath, map[string]any{"profileIds": profileIDs})
	secrets := map[string]SigningSecret{}
	for id, s := range out.Secrets {
		secrets[id] = s.secret()
	}
	return secrets, err
}

// RotateSigningSecret generates a new signing secret for a profile; read it with
// [Client.SigningSecret]. Requests are also signed with the old secret until previousUntil, at most
// 90 days from now. The zero time retires the old secret at once, and is the only choice for the
// schemes github, shopify, twilio and base64.
//
// It calls POST /events/1/profiles/{profileId}/signing-secret/rotate and requires the scope
// subscriptions:manage.
func (c *Client) RotateSigningSecret(ctx context.Context, profileID string, previousUntil time.Time) error {
	return c.ReplaceSigningSecret(ctx, profileID, model.Secret{}, previousUntil)
}

// ReplaceSigningSecret is like [Client.RotateSigningSecret], but makes next the new secret. If next
// is zero, one is generated.
func (c *Client) ReplaceSigningSecret(ctx context.Context, profileID string, next model.Secret, previousUntil time.Time) error {
	return c.rotateSigning(ctx, path(eventProfilesPath, profileID, "signing-secret", "rotate"), next, previousUntil)
}

// ReplaceAccountSigningSecret is like [Client.RotateAccountSigningSecret], but makes next the new
// secret. If next is zero, one is generated.
func (c *Client) ReplaceAccountSigningSecret(ctx context.Context, account string, next model.Secret, previousUntil time.Time) error {
	return c.rotateSigning(ctx, path(accountsPath, account, "signing-secret", "rotate"), next, previousUntil)
}

// AccountSigningSecret returns the secret that signs an account's deliveries without a profile:
// those to a URL given in Event.Webhook. The call is recorded in the audit log.
//
// It calls GET /accounts/1/accounts/{accountId}/signing-secret and requires the scope
// signing:reveal.
func (c *Client) AccountSigningSecret(ctx context.Context, account string) (SigningSecret, error) {
	return c.signingSecret(ctx, path(accountsPath, account, "signing-secret"))
}

// RotateAccountSigningSecret is like [Client.RotateSigningSecret] for the secret that
// [Client.AccountSigningSecret] returns.
//
// It calls POST /accounts/1/accounts/{accountId}/signing-secret/rotate and requires the scope
// accounts:manage.
func (c *Client) RotateAccountSigningSecret(ctx context.Context, account string, previousUntil time.Time) error {
	return c.ReplaceAccountSigningSecret(ctx, account, model.Secret{}, previousUntil)
}

type signingAnswer struct {
	SecretKey         string    `json:"secretKey"`
	PreviousSecretKey string    `json:"previousSecretKey"`
	PreviousUntil     time.Time `json:"previousSecretKeyValidUntil"`
	InUse             bool      `json:"inUse"`
	model.SigningScheme
}

func (a signingAnswer) secret() SigningSecret {
	return SigningSecret{model.NewSecret(a.SecretKey), model.NewSecret(a.PreviousSecretKey), a.PreviousUntil, a.InUse, a.Scheme, a.Header}
}

func (c *Client) signingSecret(ctx context.Context, at string) (SigningSecret, error) {
	out, err := get[signingAnswer](ctx, c, at, nil)
	return out.secret(), err
}

func (c *Client) rotateSigning(ctx context.Context, at string, next model.Secret, previousUntil time.Time) error {
	in := struct {
		PreviousUntil model.Opt[time.Time] `json:"previousSecretKeyValidUntil"`
		SecretKey     string               `json:"secretKey,omitempty"`
	}{model.Null[time.Time](), next.Reveal()}
	if !previousUntil.IsZero() {
		in.PreviousUntil = model.Some(previousUntil)
	}
	_, err := post[struct{}](ctx, c, at, in)
	return err
}
