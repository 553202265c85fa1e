// Package client is the Go client for the HTTP API of belfry, a service that delivers events to
// webhooks. It has a method for each API operation. It does not deliver webhooks itself, and does
// not link the server.
//
// # Getting started
//
// Create a [Client] with the addresses of the cluster's nodes and an API key:
//
//	c, err := client.New(client.Options{
//		BaseURLs: []string{"http://127.0.0.1:8600"},
//		Key:      client.Secret(os.Getenv("BELFRY_API_KEY")),
//	})
//
// A [Subscription] selects events of one channel, and its [Profile] says where and how to deliver
// them; [Client.CreateSubscription] creates both. To post events, use a [Publisher], which batches
// and retries, or [Client.Publish] for a single request. [Client.SearchEvents] and
// [Client.DeadLetters] show how the deliveries went.
//
// Calls apply to the account of the credentials, unless they name an account or the client comes
// from [Client.AsAccount] or [Client.ForAccount]. Each method's comment names the scope that the
// credentials need, if any.
//
// # Errors
//
// An error response or a failed connection is returned as a [*model.Error]. Branch on its code,
// which [model.CodeOf] returns, and not on its text. Its Fields name the invalid fields of the
// request. Two codes concern failover:
//
//   - [model.CodeUnavailable] means that the call had no effect and can be repeated.
//   - [model.CodeUnknownOutcome] means that the call may have taken effect, for example because
//     the response was lost.
//
// A successful response that does not come from a belfry node is an error too; see [ErrNotBelfry].
//
// # Failover and retries
//
// A call goes first to the node that responded last, and moves on to the next node if that one is
// unavailable. After an unknown outcome it moves on only if it is safe to repeat: GET, PUT and
// DELETE requests without [IfMatch], events that all have an ID, and idempotent calls such as
// [Client.Confirm]. A repeated deletion may then fail with [model.CodeNotFound]. By default each
// node is tried once; see [Retry].
//
// # Lists and updates
//
// Methods that list objects return one [Page], which a [Read] selects, and [All] iterates over all
// pages. Lists of events and dead letters are paged with a [Part].
//
// Update types such as [ProfileUpdate] change only the fields that are set:
//
//	_, err = c.UpdateProfile(ctx, "orders", client.ProfileUpdate{
//		Paused:    model.Some(true),
//		RateLimit: model.Null[int](), // back to the default
//	})
//
// Use [KeepETag] and [IfMatch] to avoid overwriting a concurrent change.
package client
