package intake

const (
	// littleUse is the most that an account may have used lately for its posts to overtake.
	littleUse = 512
	// Such accounts overtake while they have used at most 1/overtakingPart of the total.
	overtakingPart = 4
)

// usage is what accounts have used lately: the costs of their posts, and their deliveries.
//
// INV intake-overtaking: accounts that use little do not wait for what the others have caused. When
// they are the load themselves, they wait like all.
type usage struct {
	of     map[string]int
	total  int
	little int // the part of total that accounts used before they were above littleUse
}

// add counts a use. When the total reaches the window, all that is past counts half.
func (u *usage) add(account string, n, window int) {
	u.of[account] += n
	u.total += n
	if u.of[account] <= littleUse {
		u.little += n
	}
	for u.total >= window {
		u.total, u.little = u.total/2, u.little/2
		for account := range u.of {
			if u.of[account] /= 2; u.of[account] == 0 {
				delete(u.of, account)
			}
		}
	}
}

// overtakes reports whether a post may start although the gate is closed.
func (u *usage) overtakes(account string, cost int) bool {
	return u.of[account]+cost <= littleUse && (u.little+cost)*overtakingPart <= u.total
}
