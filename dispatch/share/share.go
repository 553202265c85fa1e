// Package share divides a limit, such as request slots or events in progress, among accounts.
// [Room] implements the dynamic threshold algorithm of shared switch buffers: an account may
// hold only a multiple of the free amount, so some always remains for a newcomer.
package share

// Factor is how much an account may hold for each part that is free: alone it gets
// four fifths, and whatever the others do, some is left for one that comes now.
const Factor = 4

// Room is how much more of limit an account may take that holds own of what is
// used: before the last part it has less than Factor times what is free.
func Room(own, used, limit int) int {
	return max(0, (Factor*(limit-used)-own+Factor)/(Factor+1))
}
