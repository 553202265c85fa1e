package query

import (
	"example.com/belfry/dispatch/event"
)

// hide erases the contents of a record if a running erasure selects its event. Both the node that has the record
// and the node that asks for it call hide, because either may be behind.
//
// INV query-erased-not-shown: such an event is shown as erased, and judge hides its dead letters.
func (s *Service) hide(rec *event.Record) error {
	if rec.Channel == "" {
		return nil
	}
	hidden, err := s.o.Outbox.Hidden(&rec.Event, rec.AcceptedAt)
	if hidden {
		erase(rec)
	}
	return err
}

func erase(rec *event.Record) {
	rec.Erase()
	rec.Outlived = false
	for i := range rec.Deliveries {
		if rec.Deliveries[i].ProfileID == "" {
			rec.Deliveries[i].URL = "" // it came with the event
		}
		for j := range rec.Deliveries[i].Attempts {
			rec.Deliveries[i].Attempts[j].Erase()
		}
	}
}
