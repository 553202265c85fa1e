package fsm

import "testing"

// TestIsUpkeep: what decides about matching or credentials waits for all nodes; what a
// failover or a delivery waits for does not.
func TestIsUpkeep(t *testing.T) {
	t.Parallel()
	for _, c := range []Command{
		CreateSubscription{},
		ReplaceSubscription{},
		DeleteSubscription{},
		CreateProfile{},
		UpdateProfile{},
		DeleteProfile{},
		Together{},
		CreateAccount{},
		UpdateAccount{},
		DeleteAccount{},
		CreateKey{},
		UpdateKey{},
		CreateUser{},
		RevokeToken{},
	} {
		if IsUpkeep([]byte{commandFormat, byte(c.tag())}) {
			t.Errorf("%T is upkeep", c)
		}
	}
	for _, c := range []Command{SetPartitions{}, RenewToken{}} {
		if !IsUpkeep([]byte{commandFormat, byte(c.tag())}) {
			t.Errorf("%T is no upkeep", c)
		}
	}
	if IsUpkeep(nil) {
		t.Error("nothing is upkeep")
	}
}
