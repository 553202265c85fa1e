package webhook

import (
	"context"

	"example.com/belfry/fsm/model"
)

// TestToken asks for the access token that a delivery to d would need, and keeps it for that. It
// succeeds without asking if d needs none, or if asking would use up a refresh token.
func (s *Sender) TestToken(ctx context.Context, d *Destination) ConnectionTest {
	if d.Auth == nil || d.Auth.Type != model.CredentialsOAuth || d.Auth.GrantType == model.GrantRefreshToken {
		return ConnectionTest{Success: true}
	}
	if s.opts.Drill() {
		return testFailed(errDrill.text, errDrill.hint)
	}
	switch _, f := s.tokens.get(ctx, d); {
	case f == errProxyDown:
		return testFailed(f.text, f.hint)
	case f != nil:
		return testFailed(f.text, "The certificate is also sent to the token endpoint. If the endpoint identifies the client by its certificate, register the new one there.")
	}
	return ConnectionTest{Success: true}
}
