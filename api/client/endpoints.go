package client

import (
	"context"
	"net/http"
	"net/url"
)

const endpointsPath = "/subscriptions/1/endpoints"

// Endpoint is a profile together with the subscriptions that use it.
type Endpoint struct {
	// Profile is the profile, as Client.Profile returns it.
	Profile Profile `json:"profile"`
	// Subscriptions lists up to 1,000 of the profile's subscriptions, newest first.
	Subscriptions []ChannelSubscription `json:"subscriptions"`
	// TotalSubscriptions also counts those that are not listed. An endpoint with more than 1,000
	// cannot be updated or deleted as one.
	TotalSubscriptions int `json:"totalSubscriptions"`
}

// EndpointUpdate is a change of an [Endpoint]. Whatever it does not name stays as it is.
type EndpointUpdate struct {
	// Profile changes the fields of the profile that are set, as in Client.UpdateProfile.
	Profile ProfileUpdate `json:"profile,omitzero"`
	// Subscriptions lists subscriptions to create or to replace. Each must name the endpoint's
	// profile by its ProfileID, and none may exist with another profile.
	Subscriptions []ChannelSubscription `json:"subscriptions,omitempty"`
	// Remove lists subscriptions to delete, as [Client.DeleteSubscription] does. Those that do not
	// exist are ignored.
	Remove []SubscriptionRef `json:"remove,omitempty"`
}

// SubscriptionRef identifies a subscription within its account.
type SubscriptionRef struct {
	// Channel is the name of the subscription's channel.
	Channel string `json:"channel"`
	// SubscriptionID is the ID of the subscription.
	SubscriptionID string `json:"subscriptionId"`
}

// Endpoint returns a profile with its subscriptions. The ETag of the response (see [KeepETag])
// changes with any of them, and when a subscription is added or removed. Only r.Stale is used.
//
// It calls GET /subscriptions/1/endpoints/{profileId} and requires the scope subscriptions:read.
func (c *Client) Endpoint(ctx context.Context, profileID string, r Read) (Endpoint, error) {
	return get[Endpoint](ctx, c, path(endpointsPath, profileID), Read{Stale: r.Stale}.query())
}

// UpdateEndpoint changes a profile and its subscriptions, and returns the changes. Either all are
// made or none. With [IfMatch] and the ETag of [Client.Endpoint], it fails if somebody else has
// changed the endpoint since.
//
// It calls PATCH /subscriptions/1/endpoints/{profileId} and requires the scope
// subscriptions:manage.
func (c *Client) UpdateEndpoint(ctx context.Context, profileID string, u EndpointUpdate) ([]ConfigurationChange, error) {
	u.Subscriptions = allListed(u.Subscriptions)
	return c.changes(ctx, call{method: http.MethodPatch, path: path(endpointsPath, profileID), in: u, repeatable: true})
}

// CompareEndpoint returns the changes that [Client.UpdateEndpoint] would make, with the pending
// deliveries that they would stop, without making them. It requires the scope
// subscriptions:manage.
func (c *Client) CompareEndpoint(ctx context.Context, profileID string, u EndpointUpdate) ([]ConfigurationChange, error) {
	u.Subscriptions = allListed(u.Subscriptions)
	return c.changes(ctx, call{method: http.MethodPatch, path: path(endpointsPath, profileID), query: url.Values{"dryRun": {"true"}}, in: u, repeatable: true})
}

// DeleteEndpoint deletes a profile with its subscriptions, all or none, and returns the changes.
// Pending deliveries are dropped. [IfMatch] works as with [Client.UpdateEndpoint].
//
// It calls DELETE /subscriptions/1/endpoints/{profileId} and requires the scope
// subscriptions:manage.
func (c *Client) DeleteEndpoint(ctx context.Context, profileID string) ([]ConfigurationChange, error) {
	return c.changes(ctx, call{method: http.MethodDelete, path: path(endpointsPath, profileID)})
}
