package portal

const (
	FieldAttempted     = fieldAttempted
	SubscriptionsShown = subscriptionsShown
	MaxSearches        = maxSearches
	MaxFailedCounted   = maxFailedCounted
)
