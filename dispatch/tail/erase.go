package tail

// Erase removes the searchable members and the responses from all entries of an account. They have
// no payloads, by which those of an erasure could be told from the others.
func (r *Ring) Erase(account string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.of(account)
	if a == nil {
		return
	}
	for i := range a.entries {
		e := &a.entries[i]
		e.Resource, e.ApplicationID, e.EntityID, e.User, e.OrderingKey = "", "", "", "", ""
		if e.Attempt != nil {
			erased := *e.Attempt // readers share it
			erased.Erase()
			e.Attempt = &erased
		}
	}
}
