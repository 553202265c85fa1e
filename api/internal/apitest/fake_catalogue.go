package apitest

import (
	"context"
	"sync/atomic"

	"example.com/belfry/fsm/model"
)

// The paths of the channel BILLING, which tests declare.
const (
	BillingPath = ChannelsPath + "/BILLING"
	SubsBilling = ContractPrefix + "/subscription/BILLING"
)

// fakeChannels changes the catalogue of a FakeConfig, without the rules of the hierarchy.
type fakeChannels struct{ f *FakeConfig }

func (c fakeChannels) Change(_ context.Context, by model.Actor, change model.ChannelChange) error {
	return c.f.change(by, model.DefaultAccount, "channel.update", change.Name, func(m model.Meta) error {
		old, _ := c.f.Catalogue.Load().Channel(change.Name)
		spec := change.Apply(old.Declared)
		spec.Version = m.UpdatedIndex
		c.replace(change.Name, spec)
		return nil
	})
}

func (c fakeChannels) Delete(_ context.Context, by model.Actor, name string) error {
	return c.f.change(by, model.DefaultAccount, "channel.delete", name, func(model.Meta) error {
		c.replace(name)
		return nil
	})
}

func (c fakeChannels) replace(name string, specs ...model.ChannelSpec) {
	for _, ch := range c.f.Catalogue.Load().Channels() {
		if ch.Declared.Name != "" && ch.Name != name {
			specs = append(specs, ch.Declared)
		}
	}
	c.f.Catalogue.Store(model.NewCatalogueAt(model.FeatureLevel, specs))
}

func (f *FakeConfig) validateSubscription(s model.Subscription, v *model.Violations) {
	c, _ := f.Catalogue.Load().Channel(s.Channel)
	model.ValidateSubscriptionOn(c, len(c.Declared.Events), s, "", v)
}

type fakeDefaults struct {
	now atomic.Pointer[model.ProfileDefaults]
}

func (f *fakeDefaults) Get() (d model.ProfileDefaults, _ error) {
	if p := f.now.Load(); p != nil {
		d = *p
	}
	return d, nil
}

func (f *fakeDefaults) Set(_ context.Context, _ model.Actor, to model.ProfileDefaults) error {
	f.now.Store(&to)
	return nil
}
