package outbox

// doubts are the lanes that have got deliveries for which a subscription, profile or account may
// be gone already. They are local to the node.
type doubts struct {
	before uint64 // config index
	lanes  map[LaneKey]struct{}
}

// Doubt makes Doubted report the lanes that are joined from now on by a delivery which was
// matched before a config index.
func (s *Store) Doubt(configIndex uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.st.doubts.before = configIndex
}

// Doubted returns the lanes of watched partitions that have got such deliveries since the last
// call, or replayed ones, or were restored. Fresh announces them too.
func (s *Store) Doubted() map[LaneKey]struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	lanes := s.st.doubts.lanes
	s.st.doubts.lanes = nil
	return lanes
}

// matchedBefore reports whether a row may have been matched before a config index.
func (r *row) matchedBefore(configIndex uint64) bool {
	return r.flags&revived != 0 || r.ev.hot == nil || r.ev.hot.configIndex < configIndex
}

// doubt announces a lane of a watched partition as doubted.
func (st *state) doubt(l *lane) {
	if st.doubts.lanes == nil {
		st.doubts.lanes = map[LaneKey]struct{}{}
	}
	st.doubts.lanes[l.key] = struct{}{}
	st.announce(l)
}
