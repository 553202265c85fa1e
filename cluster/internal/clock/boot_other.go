//go:build !linux

package clock

// MachineBoot returns the zero Boot.
func MachineBoot() Boot { return Boot{} }
