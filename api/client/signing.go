package client

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// SigningSecret is what signs deliveries in webhook-signature.
type SigningSecret struct {
	SecretKey model.Secret
	// PreviousSecretKey signs too until PreviousSecretKeyValidUntil; zero: there is
	// none.
	PreviousSecretKey           model.Secret
	PreviousSecretKeyValidUntil time.Time
	// InUse is false for a profile whose HMAC setting signs in its place.
	InUse bool
	// Scheme and Header are those of the profile's signing field; empty: Standard Webhooks alone.
	Scheme, Header string
}

// SigningSecret shows the secret that signs the deliveries of a profile. It needs the
// scope signing:reveal and leaves a record in the audit log.
func (c *Client) SigningSecret(ctx context.Context, profileID string) (SigningSecret, error) {
	return c.signingSecret(ctx, path(eventProfilesPath, profileID, "signing-secret"))
}

// RotateSigningSecret gives a profile another secret. Requests are signed with the one
// before too until previousUntil; the zero time: not any more.
func (c *Client) RotateSigningSecret(ctx context.Context, profileID string, previousUntil time.Time) error {
	return c.ReplaceSigningSecret(ctx, profileID, model.Secret{}, previousUntil)
}

// ReplaceSigningSecret is RotateSigningSecret with the next secret; zero: one is generated.
func (c *Client) ReplaceSigningSecret(ctx context.Context, profileID string, next model.Secret, previousUntil time.Time) error {
	return c.rotateSigning(ctx, path(eventProfilesPath, profileID, "signing-secret", "rotate"), next, previousUntil)
}

// ReplaceAccountSigningSecret is ReplaceSigningSecret for the secret of an account.
func (c *Client) ReplaceAccountSigningSecret(ctx context.Context, account string, next model.Secret, previousUntil time.Time) error {
	return c.rotateSigning(ctx, path(accountsPath, account, "signing-secret", "rotate"), next, previousUntil)
}

// AccountSigningSecret is SigningSecret for what an account has sent to the webhook.url
// of events.
func (c *Client) AccountSigningSecret(ctx context.Context, account string) (SigningSecret, error) {
	return c.signingSecret(ctx, path(accountsPath, account, "signing-secret"))
}

// RotateAccountSigningSecret is RotateSigningSecret for the secret of an account.
func (c *Client) RotateAccountSigningSecret(ctx context.Context, account string, previousUntil time.Time) error {
	return c.ReplaceAccountSigningSecret(ctx, account, model.Secret{}, previousUntil)
}

func (c *Client) signingSecret(ctx context.Context, at string) (SigningSecret, error) {
	type answer struct {
		SecretKey         string    `json:"secretKey"`
		PreviousSecretKey string    `json:"previousSecretKey"`
		PreviousUntil     time.Time `json:"previousSecretKeyValidUntil"`
		InUse             bool      `json:"inUse"`
		model.SigningScheme
	}
	out, err := get[answer](ctx, c, at, nil)
	return SigningSecret{model.NewSecret(out.SecretKey), model.NewSecret(out.PreviousSecretKey), out.PreviousUntil, out.InUse, out.Scheme, out.Header}, err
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
