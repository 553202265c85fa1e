// Package publish accepts events. [Publisher.Publish] enforces limits, matches the events with
// subscriptions, and returns once an event group has committed the resulting deliveries.
// Package dispatch delivers them. See DESIGN.md.
package publish
