package outbox

import (
	"time"

	"example.com/belfry/dispatch/codec"
)

// Stamp returns the proposer's time in an encoded command, if it has one. Log
// time follows it, so the leader checks it first.
func Stamp(cmd []byte) (at time.Time, ok bool) {
	if len(cmd) < 2 || cmd[0] != format {
		return at, false
	}
	switch cmd[1] {
	case tagAccept, tagOverflow, tagKept, tagMakeUp, tagSettle, tagBundle, tagRetain, tagRevive, tagStart, tagCancel, tagRemember, tagPurge, tagHasten, tagResend:
	case tagResendThree, tagStartThree, tagErase, tagTally, tagOutages, tagUndecided, tagDiscard:
	default:
		return at, false
	}
	r := codec.NewReader(cmd[2:])
	at = r.Time()
	return at, !r.Failed() && !at.IsZero()
}

// CanWait reports whether only its proposer needs to apply an encoded command at once, because it gives other
// nodes nothing to do.
func CanWait(cmd []byte) bool { return len(cmd) >= 2 && cmd[0] == format && cmd[1] == tagSettle }
