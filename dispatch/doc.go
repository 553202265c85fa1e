// Package dispatch delivers the pending deliveries of a node's partitions to webhooks,
// retries failures, and commits the outcomes to the event groups.
//
// [NewDispatcher] returns the [Dispatcher] that does this. A [Puller] serves the polls of pull
// profiles, and [Upkeep] runs dead letter replays and retention on an event group's leader.
//
// Events are accepted by dispatch/publish, stored by dispatch/outbox and sent by dispatch/webhook;
// dispatch/partition assigns the partitions. This package has no durable state. See DESIGN.md.
package dispatch
