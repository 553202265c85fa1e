package portal

const (
	FieldAttempted     = fieldAttempted
	SubscriptionsShown = subscriptionsShown
	MaxFailedCounted   = maxFailedCounted
)
