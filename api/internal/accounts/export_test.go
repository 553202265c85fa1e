package accounts

// What the tests in package accounts_test need of the inside.

const (
	MaxCIDRs            = maxCIDRs
	MaxPasswordLength   = maxPasswordLength
	MaxReturnURL        = maxReturnURL
	MinPasswordLength   = minPasswordLength
	OAuthGrantType      = oauthGrantType
	OAuthInvalidClient  = oauthInvalidClient
	OAuthInvalidRequest = oauthInvalidRequest
	OAuthInvalidScope   = oauthInvalidScope
)

type (
	KeyCreatedOut = keyCreatedOut
	TokenOut      = tokenOut
	SessionOut    = sessionOut
	KeyPatchIn    = keyPatchIn
	OAuthError    = oauthError
	PortalLinkOut = portalLinkOut
	RenewedOut    = renewedOut
)

const MaxWarnedKeys = maxWarnedKeys
