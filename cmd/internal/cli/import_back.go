package cli

import (
	"context"
	"maps"
	"slices"

	"example.com/belfry/fsm/model"
)

// isBelfry tells belfry from other servers of the contract by the channel that only it has.
func (r *contractReader) isBelfry(ctx context.Context) (bool, error) {
	channels := model.Channels()
	reserved := channels[slices.IndexFunc(channels, func(c model.Channel) bool { return c.Reserved })]
	_, err := r.page(ctx, importSubscriptions.path+reserved.Name, 0)
	if isUnknownPath(err) {
		return false, nil
	}
	return err == nil, err
}

// usualValues are what belfry shows for members that nobody has set.
var usualValues = map[string]any{
	"webhook.contentType": model.DefaultContentType, "maxBucketSize": model.DefaultMaxBucketSize, "windowSize": model.DefaultWindowSize,
	"connectTimeout": model.DefaultConnectTimeoutMs, "readTimeout": model.DefaultReadTimeoutMs,
}

// forContract makes an object one for a server that has only the contract. It returns the
// members that such a server does not have, and one of them without which the receiver would
// get what it must not.
func (k *importKind) forContract(wanted, current map[string]any) (left []string, needed string) {
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		value := wanted[name]
		switch t, _, _ := k.find(name); {
		case t&own != 0:
			delete(wanted, name)
			left = append(left, name)
			if name == "filter" || name == "transform" || name == "delivery" && value == "PULL" || name == "enabled" && value == false || name == "paused" && value == true {
				needed = name
			}
		case len(current) == 0, current[name] != nil:
		case t&masked != 0:
			current[name] = model.SecretMask // it leaves secrets out
		case usualValues[name] != nil && canonical(value, false) == canonical(usualValues[name], false):
			current[name] = value
		}
	}
	return left, needed
}

// maskedMembers are the members whose values are masks, which only belfry takes for the secrets
// that it has.
func (k *importKind) maskedMembers(members map[string]any) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if t, _, _ := k.find(name); t&concealed != 0 && isMask(members[name]) {
			names = append(names, name)
		}
	}
	return names
}
