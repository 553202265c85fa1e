package flow

// ShareFactor is how much an account may hold for each part that is free: alone it gets
// four fifths, and whatever the others do, some is left for one that comes now.
const ShareFactor = 4

// Room is how much more of limit an account may take that holds own of what is
// used: before the last part it has less than ShareFactor times what is free. This is the dynamic
// threshold algorithm of shared switch buffers.
func Room(own, used, limit int) int {
	return max(0, (ShareFactor*(limit-used)-own+ShareFactor)/(ShareFactor+1))
}
