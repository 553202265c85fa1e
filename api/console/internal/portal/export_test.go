package portal

const (
	FieldAttempted   = fieldAttempted
	MaxSearches      = maxSearches
	MaxFailedCounted = maxFailedCounted
)
