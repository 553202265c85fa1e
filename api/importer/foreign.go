package importer

import (
	"context"
	"maps"
	"slices"

	"example.com/belfry/fsm/model"
)

// identify sets r.me if the server is belfry. It first asks for the reserved channel that only belfry has.
// That is not enough, because another server may list any channel, as empty.
func (r *server) identify(ctx context.Context) error {
	channels := model.Channels()
	reserved := channels[slices.IndexFunc(channels, func(c model.Channel) bool { return c.Reserved })]
	_, err := r.page(ctx, subscriptions.path+reserved.Name, 0)
	if err == nil {
		err = r.read(ctx, func() (err error) {
			r.me, err = r.c.Session(ctx)
			return err
		})
	}
	if isUnknownPath(err) {
		return nil
	}
	return err
}

func (r *server) isBelfry() bool { return r.me.AccountID != "" }

// defaults are the values of the contract's fields that were never set.
var defaults = map[string]any{
	"webhook.contentType": model.DefaultContentType, "maxBucketSize": model.DefaultMaxBucketSize, "windowSize": model.DefaultWindowSize,
	"connectTimeout": model.DefaultConnectTimeoutMs, "readTimeout": model.DefaultReadTimeoutMs,
}

// forContract removes the fields that a server with only the contract does not have, and
// returns them. needed is one of them without which the endpoint would get unwanted requests.
func (k *kind) forContract(wanted, current map[string]any) (left []string, needed string) {
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		value := wanted[name]
		switch t, _, _ := k.find(name); {
		case t&belfryOnly != 0:
			delete(wanted, name)
			left = append(left, name)
			if name == "filter" || name == "transform" || name == "delivery" && value == "PULL" || name == "enabled" && value == false || name == "paused" && value == true {
				needed = name
			}
		case len(current) == 0, current[name] != nil:
		case t&masked != 0:
			current[name] = model.SecretMask // it leaves secrets out
		case defaults[name] != nil && canonical(value, false) == canonical(defaults[name], false):
			current[name] = value
		}
	}
	return left, needed
}

// maskedFields are the fields whose values are masks, which only belfry resolves to the stored
// secrets.
func (k *kind) maskedFields(fields map[string]any) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if t, _, _ := k.find(name); t&sensitive != 0 && isMask(fields[name]) {
			names = append(names, name)
		}
	}
	return names
}
