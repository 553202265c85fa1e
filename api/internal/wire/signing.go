package wire

const (
	// MemberSigningSecret is the signing secret of a profile in a MemberChange.
	MemberSigningSecret = "signing.secret"
	// WarningOtherSecret is about a profile that is created without the secret that it had elsewhere.
	WarningOtherSecret = "signing.secret has no value, so a new secret is generated and receivers that verify with the old one will reject requests"
)
