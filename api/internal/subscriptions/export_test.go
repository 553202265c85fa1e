package subscriptions

// What the tests in package subscriptions_test need of the inside.

const (
	MaxApplyTries      = maxApplyTries
	MaxChannelBody     = maxChannelBody
	MaxRenewalTests    = maxRenewalTests
	MaxTestCandidates  = maxTestCandidates
	MaxTestedSetups    = maxTestedSetups
	RenewalTestTime    = renewalTestTime
	RenewalTestsAtOnce = renewalTestsAtOnce
	RenewalsOfAccount  = renewalsOfAccount
	ResultSuccess      = resultSuccess
	ResultUntested     = resultUntested
)

type (
	CertificateIn  = certificateIn
	ProfileIn      = profileIn
	SecurityIn     = securityIn
	SubscriptionIn = subscriptionIn
)
