package model

import "time"

// MaxClockLead is how far a stored time can be ahead of the cluster's time unless that has gone back:
// two clocks may each be a minute off. It is part of the replicated rules.
const MaxClockLead = 2 * time.Minute
