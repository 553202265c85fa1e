package rest

import (
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// ProviderSteps is how often a minute one network may begin or finish a sign-in at the identity
// provider, on one node. Both need no credentials, and can cause requests to the provider.
const ProviderSteps = 240

// AllowProviderStep counts a request against ProviderSteps.
func (a *Authenticator) AllowProviderStep(r *Request) error {
	if wait := a.providerSteps.Take(fairshare.Network(r.Caller.Remote).String()); wait > 0 {
		return tooMany(wait, "too many sign-ins from this address: try again later")
	}
	return nil
}

// TakesPassword reports whether u may sign in with a password.
//
// INV api-oidc-only: with ProviderOnly, no password and no session of one opens the account default
// or an admin: scope.
func (a *Authenticator) TakesPassword(u model.User) bool {
	staff := u.Account == model.DefaultAccount || u.Reach().Administers()
	return u.Issuer == "" && (!staff || !a.providerOnly)
}

// admits reports whether the way in which u signs in is still open.
func (a *Authenticator) admits(u model.User) bool {
	return a.TakesPassword(u) || u.Issuer != "" && u.Issuer == a.issuer
}
