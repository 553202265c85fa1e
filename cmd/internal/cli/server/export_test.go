package server

// Private constants that the tests of whole commands use.
const (
	FastStop  = fastStop
	MaxAnswer = maxAnswer
)
