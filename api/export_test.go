package api

// What the tests in package api_test need of the inside.

const (
	CheckTimeout = checkTimeout
	MaxScrapes   = maxScrapes
)

type ReadyOut = readyOut

var ErrDraining = errDraining
