package fsm

import (
	"slices"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// SeenEndpoint names an endpoint, which is a profile with its subscriptions, and the
// model.EndpointVersion that a caller has read.
type SeenEndpoint struct {
	Account   string `json:"account"`
	ProfileID string `json:"profileId"`
	Version   uint64 `json:"version"`
}

// check refuses changes that were planned for another state of the endpoint. The versions of the
// steps would miss a subscription that was added meanwhile.
//
// INV fsm-endpoint-seen: of two changes that were made for one version of an endpoint, one is refused.
func (e SeenEndpoint) check(tx *bbolt.Tx) error {
	if e == (SeenEndpoint{}) {
		return nil
	}
	p, err := profiles.need(tx, e.Account, e.ProfileID)
	if err != nil {
		return err
	}
	var subs []model.Subscription
	for row := range subscriptions.referring(tx, refProfile, e.Account, e.ProfileID) {
		if subs = append(subs, decodeRow[model.Subscription](subscriptions.rows, row)); len(subs) > model.MaxEndpointSubscriptions {
			break // more than anybody has read
		}
	}
	if model.EndpointVersion(p, subs) != e.Version {
		return model.Errorf(model.CodeChanged, "the endpoint %s was changed since you read it: fetch it again, review the changes and retry", e.ProfileID)
	}
	return nil
}

// seenEndpoint returns the endpoint version that the changes require, or zero.
func seenEndpoint(changes []model.ObjectChange) SeenEndpoint {
	i := slices.IndexFunc(changes, func(c model.ObjectChange) bool { return c.Endpoint })
	if i < 0 {
		return SeenEndpoint{}
	}
	return SeenEndpoint{changes[i].Account, changes[i].ID, changes[i].Seen}
}
