package publish

import (
	"testing"
	"time"

	"github.com/google/uuid"
)

func TestNewDeliveryID_timeOfItsEvent(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{0, 3 * time.Second, -15 * 24 * time.Hour} {
		received := time.Now().Add(off)
		id := uuid.MustParse(newDeliveryID(received))
		if got := time.Unix(id.Time().UnixTime()); id.Version() != 7 || got.Sub(received).Abs() > time.Second/2 {
			t.Errorf("%s has the time %v, want %v", id, got, received)
		}
	}
}
