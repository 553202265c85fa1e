package events

const (
	EraseWord = eraseWord
	Masked    = masked
	TailPath  = tailPath
)
