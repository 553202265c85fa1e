package wire

import (
	"cmp"

	"example.com/belfry/fsm/model"
)

// Explicit returns p, which is a response, with the built-in values spelled out where a platform
// can have defaults. A profile that is created from it behaves like p, whatever the defaults are.
func (p Profile) Explicit() Profile {
	signing := *cmp.Or(p.Signing, &ProfileSigning{})
	e := model.Profile{Signature: model.SigningScheme{Scheme: signing.Scheme, Header: signing.Header}, UserAgent: p.UserAgent, HeaderPrefix: p.HeaderPrefix}.Explicit()
	signing.Scheme, signing.Header = e.Signature.Scheme, e.Signature.Header
	p.Signing, p.UserAgent, p.HeaderPrefix = &signing, e.UserAgent, e.HeaderPrefix
	p.Retry = cmp.Or(p.Retry, &RetryPolicy{Policy: string(e.Retry.Policy)})
	return p
}
