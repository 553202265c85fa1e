package event

import "time"

// BlockReason says why nothing is sent to a destination.
type BlockReason string

// The reasons, in the order in which they are looked for.
const (
	BlockedAccountDisabled BlockReason = "account-disabled" // the account is

	BlockedDisabled     BlockReason = "disabled"        // the profile is
	BlockedPaused       BlockReason = "paused"          // the profile is
	BlockedPlainHTTP    BlockReason = "plain-http"      // the profile uses an http URL, and HTTPS is required
	BlockedAwaitingPoll BlockReason = "awaiting-poll"   // the receiver has to poll and confirm
	BlockedGone         BlockReason = "gone"            // the webhook answered 410
	BlockedRetryAfter   BlockReason = "retry-after"     // the webhook asked for a pause
	BlockedUnauthorized BlockReason = "unauthorized"    // the webhook refuses every access token
	BlockedProxy        BlockReason = "proxy-down"      // the node's egress proxy cannot be used
	BlockedCircuitOpen  BlockReason = "circuit-open"    // too many attempts failed
	BlockedWindowFull   BlockReason = "window-full"     // as many requests are in flight as the webhook may have
	BlockedNoSlot       BlockReason = "no-slot"         // the node has no slot left for a request of this kind
	BlockedRetryLater   BlockReason = "retry-scheduled" // everything pending waits for its next attempt
	BlockedOtherGroup   BlockReason = "other-group"     // ordered deliveries wait for those in another event group
	BlockedConfigOld    BlockReason = "config-behind"   // the node has not seen the configuration that the events were matched with
	BlockedFirstTries   BlockReason = "first-requests"  // requests to webhooks that have not answered yet are spread out
	BlockedRateLimit    BlockReason = "rate-limit"      // of the profile
	BlockedStorage      BlockReason = "storage-failure" // the pending deliveries cannot be read
)

// Blocked is why nothing is sent to a destination now.
type Blocked struct {
	Reason BlockReason `json:"reason"`
	// Since is when it began, as far as this node knows.
	Since time.Time `json:"since"`
	// Until is when the next request starts: once the reason has ended and a delivery is due. It is nil
	// if no time is known.
	Until *time.Time `json:"until,omitempty"`
}
