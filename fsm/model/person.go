package model

import "slices"

// ProviderUserPrefix begins the name of every user of the identity provider. No other user's name
// has a colon, so the two cannot collide.
const ProviderUserPrefix = "oidc:"

// Person is somebody whom the identity provider has signed in.
type Person struct {
	// Username is ProviderUserPrefix and a hash of the issuer and the subject.
	Username string `json:"username"`
	// Issuer is the URL that identifies the provider.
	Issuer string `json:"issuer"`
	// DisplayName is the verified email address or the name. It identifies nobody.
	DisplayName string `json:"displayName"`
	// Scopes are those of the matching rules, sorted. Without any, the person may not sign in.
	Scopes []Scope `json:"scopes"`
}

// Is reports whether the stored user u is up to date with p.
func (p Person) Is(u User) bool {
	return u.Username == p.Username && u.Issuer == p.Issuer && u.DisplayName == p.DisplayName && slices.Equal(u.Scopes, p.Scopes)
}
