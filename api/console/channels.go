package console

import (
	"slices"
	"sync"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// pageCatalogue is the catalogue as one request has read it.
type pageCatalogue struct {
	once sync.Once
	read *model.Catalogue
	err  error
}

// catalogue returns the cluster's channels, without examples and schemas. It asks
// this node alone, once in a request. An API without a catalogue has the built-in channels.
func (v *visit) catalogue() (*model.Catalogue, error) {
	c := &v.pageCatalogue
	c.once.Do(func() {
		if c.read, c.err = v.api.Catalogue().Load(v.ctx(), client.Read{Stale: true}); model.CodeOf(c.err) == model.CodeNotFound {
			c.err = nil
		}
	})
	return c.read, c.err
}

// offeredChannels are the channels that are neither hidden nor archived, and those named in keep.
func offeredChannels(cat *model.Catalogue, keep ...string) []model.Channel {
	return slices.DeleteFunc(slices.Clone(cat.Channels()), func(c model.Channel) bool {
		return (c.Declared.Hidden || c.Declared.Archived) && !slices.Contains(keep, c.Name)
	})
}

// offeredEvents are the events of c that are not archived, and those named in keep.
func offeredEvents(c model.Channel, keep ...string) []string {
	return slices.DeleteFunc(slices.Clone(c.Events), func(e string) bool { return c.Archived(e) && !slices.Contains(keep, e) })
}
