package client

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/fsm/model"
)

// MaxSignInNext is the maximum length of the destination that [Client.BeginSignIn] takes, in bytes.
const MaxSignInNext = 1000

// MaxSignInTime is how long a person may take to sign in at the identity provider.
const MaxSignInTime = 10 * time.Minute

// SignInAttempt is a sign-in at the operator's identity provider that has begun.
type SignInAttempt struct {
	// URL is the provider's sign-in page, to which the browser must go.
	URL string
	// State is the value that the provider sends back together with its code.
	State string
	// Attempt is the value for [Client.FinishSignIn]. Only the browser that began the sign-in may
	// hold it. It is valid on every node for [MaxSignInTime].
	Attempt model.Secret
}

// BeginSignIn begins a sign-in at the identity provider, as the console does. next is returned at
// the end. The client needs no credentials of its own.
//
// It calls POST /auth/1/oidc/attempt.
func (c *Client) BeginSignIn(ctx context.Context, next string) (SignInAttempt, error) {
	var out struct {
		URL     string `json:"url"`
		State   string `json:"state"`
		Attempt string `json:"attempt"`
	}
	err := c.do(ctx, call{method: http.MethodPost, path: "/auth/1/oidc/attempt", in: map[string]string{"next": next}, out: &out, repeatable: true})
	return SignInAttempt{URL: out.URL, State: out.State, Attempt: model.NewSecret(out.Attempt)}, err
}

// FinishSignIn exchanges the state and the code that the provider has sent back for a session token,
// as [Client.OpenSession] returns one. It also returns the destination given to [Client.BeginSignIn].
//
// It calls POST /auth/1/oidc/session.
func (c *Client) FinishSignIn(ctx context.Context, attempt model.Secret, state, code string) (token model.Secret, next string, err error) {
	var out struct {
		Token string `json:"token"`
		Next  string `json:"next"`
	}
	in := map[string]string{"attempt": attempt.Reveal(), "state": state, "code": code}
	err = c.do(ctx, call{method: http.MethodPost, path: "/auth/1/oidc/session", in: in, out: &out})
	return model.NewSecret(out.Token), out.Next, err
}
