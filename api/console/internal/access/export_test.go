package access

const (
	DeletionTime   = deletionTime
	FormTime       = formTime
	RetentionField = retentionField
)
