package outbox

// uint24 is a number up to maxUint24 in three bytes.
type uint24 [3]byte

const maxUint24 = 1<<24 - 1

func toUint24(n int) uint24 {
	n = max(0, min(n, maxUint24))
	return uint24{byte(n >> 16), byte(n >> 8), byte(n)} //nolint:gosec // the parts are meant
}

func (u uint24) int() int { return int(u[0])<<16 | int(u[1])<<8 | int(u[2]) }
