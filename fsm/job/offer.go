package job

// Offer sends v unless the channel is full. With room for one value, it wakes a job once however
// often it is called meanwhile.
func Offer[T any](ch chan<- T, v T) {
	select {
	case ch <- v:
	default:
	}
}
