package events

// What the tests in package events_test need of the inside.

const (
	CertificateWarning = certificateWarning
	CursorDead         = cursorDead
	CursorEvents       = cursorEvents
	CursorHead         = cursorHead
	MaxCursor          = maxCursor
	MaxErasureBody     = maxErasureBody
)

type ResultsOut = resultsOut

var (
	DeliveryStates = deliveryStates
	ReadCursor     = readCursor
	WriteCursor    = writeCursor
)
