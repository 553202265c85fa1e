// Package drill acts out operator mistakes and machine failures on real processes, while a
// client keeps posting events.
//
// A drill is a test with the build tag "drill", in its own file. It starts nodes of the built
// binary with the documented flags, has a [Load] post 20 events a second with retries, and
// performs its mistake. It ends with [Load.Settled], which checks that every accepted event has
// arrived at its own webhook and at no other.
//
//	func TestDrill_lostNode(t *testing.T) {
//		s := drill.New(t)
//		ns := s.Cluster(3)
//		hook := s.Webhook()
//		s.Subscribe("reports", hook.URL())
//		load := s.Load("reports", ns...)
//		ns[0].Kill()
//		…
//		load.Settled(hook)
//	}
//
// make drills runs them all; DRILL=name selects one.
package drill
