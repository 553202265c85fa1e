package catalogue

const (
	FieldPacked = fieldPacked
	MaxDocument = maxDocument
)
