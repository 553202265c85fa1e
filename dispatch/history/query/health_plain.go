package query

import "example.com/belfry/dispatch/event"

// PlainHTTP knows the profiles that cannot deliver, because they use plain HTTP where HTTPS is required. Accounts are
// given by their EventName.
type PlainHTTP interface {
	// Profiles returns those of an account, or of all for "", each with its Account, ProfileID and Remedy.
	Profiles(account string) []event.WebhookHealth
	// Changes returns a number that grows whenever they change.
	Changes() uint64
}
