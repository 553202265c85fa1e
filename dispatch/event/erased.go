package event

// Erase removes the payload and every member that a search looks at, except the id.
func (e *Event) Erase() {
	*e = Event{
		Account: e.Account, ID: e.ID, GivenID: e.GivenID, Channel: e.Channel, Name: e.Name, Format: e.Format,
		OccurredAt: e.OccurredAt, ReceivedAt: e.ReceivedAt, Counted: e.Counted, Declared: e.Declared, Batched: e.Batched, RevisedXML: e.RevisedXML,
		ConfigIndex: e.ConfigIndex, Erased: true,
	}
}

// Erase removes the texts that may repeat a payload. Times and outcome stay.
func (a *Attempt) Erase() {
	a.Error, a.Response, a.RequestHeaders, a.ResponseHeaders, a.HeadersCut = "", "", nil, nil, false
}
