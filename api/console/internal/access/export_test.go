package access

const (
	DeletionTime   = deletionTime
	RetentionField = retentionField
)
