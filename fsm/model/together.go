package model

// ObjectChange is one of several changes that are made together. Without any of the
// objects and patches it deletes.
type ObjectChange struct {
	// At is where the object is in the request. The fields of errors begin with it.
	At          string
	Entity      Entity
	Account     string
	Channel, ID string
	// Seen is the version of the object that is changed or deleted; 0: it is new.
	Seen uint64

	Certificate   *CertificateDraft
	Security      *SecurityDraft
	SecurityPatch *SecurityPatch
	Profile       *Profile
	ProfilePatch  *ProfilePatch
	Subscription  *Subscription // new, or in the place of the one there is
	// ChannelChange is for EntityChannel, whose ID is the name of the channel.
	ChannelChange *ChannelChange
	// Defaults are for EntityDefaults, and replace the platform's.
	Defaults *ProfileDefaults
	// Routing is for EntityAccount. It is also the Before and After of its outcome.
	Routing Routing
	// AllowArchived lets Subscription use an archived channel or event type.
	AllowArchived bool
	// HideBuiltIn is for EntityChannel: whether built-in channels are hidden unless they are shown
	// one by one. It is also the After of its outcome.
	HideBuiltIn *bool
	// Endpoint marks an entry that changes nothing but is a precondition of the others: the profile
	// with this ID and its subscriptions must have the EndpointVersion in Seen.
	Endpoint bool
}

// CertificateDraft is a new certificate with its private key (PKCS#8 DER).
type CertificateDraft struct {
	Certificate
	Key Secret
}

// ObjectOutcome is what came, or would come, of an ObjectChange.
type ObjectOutcome struct {
	Entity      Entity
	Account     string
	Channel, ID string
	// Before and After are the object: a Certificate, Security, Profile, Subscription or
	// ChannelSpec, or nil where it does not exist.
	Before, After any
}
