package fsm

import (
	"encoding/json"
	"iter"
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// The catalogue's keys in bCluster, from feature level three on.
const (
	kChannel   = "channel"   // channel 0 name -> channelRow
	kEventType = "eventtype" // eventtype 0 channel 0 name -> model.EventType
	kDeclared  = "declared"  // is there once a channel has been declared
	kHiding    = "hiding"    // is there while built-in channels without a row are hidden; from feature level four on
)

// catalogueLimits are the limits that hold for more than one command.
type catalogueLimits struct{ channels, channelEvents, events, channelSize, size int }

// channelRow is a channel without its event types.
type channelRow struct {
	Own         bool   `json:"own,omitempty"`
	Description string `json:"description,omitempty"`
	Hidden      bool   `json:"hidden,omitempty"`
	Archived    bool   `json:"archived,omitempty"`
	// Events counts its event types, and Size the bytes of their rows.
	Events  int    `json:"events,omitempty"`
	Size    int    `json:"size,omitempty"`
	Version uint64 `json:"version"`
}

func (r channelRow) spec(name string) model.ChannelSpec {
	return model.ChannelSpec{Name: name, Description: r.Description, Hidden: r.Hidden, Archived: r.Archived, Own: r.Own, Version: r.Version}
}

func channelAt(tx *bbolt.Tx, name string) (channelRow, bool) {
	return rowAt[channelRow](tx, bCluster, key(kChannel, name))
}

func channelsIn(tx *bbolt.Tx) iter.Seq2[string, channelRow] {
	return func(yield func(string, channelRow) bool) {
		pre := prefix(kChannel)
		for k, row := range scan(tx, bCluster, pre) {
			if !yield(string(k[len(pre):]), decodeRow[channelRow](bCluster, row)) {
				return
			}
		}
	}
}

// typesOf runs over the names and rows of a channel's event types.
func typesOf(tx *bbolt.Tx, channel string) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		pre := prefix(kEventType, channel)
		for k, row := range scan(tx, bCluster, pre) {
			if !yield(string(k[len(pre):]), row) {
				return
			}
		}
	}
}

// Catalogue returns the channels as of the last applied change. It is the same pointer until the
// catalogue changes, and has the built-in names of the feature level. It is nil only if no channel
// was ever declared, see model.Catalogue.Undeclared. Observers may call it.
func (s *Store) Catalogue() *model.Catalogue { return s.catalogue.Load() }

// redeclared has the channels that a batch has written, with their event types that it has.
type redeclared map[string]map[string]bool

func (r *redeclared) note(channel string, rows map[string][]byte) {
	if *r == nil {
		*r = redeclared{}
	}
	if (*r)[channel] == nil {
		(*r)[channel] = map[string]bool{}
	}
	for name := range rows {
		(*r)[channel][name] = true
	}
}

// readCatalogue returns the catalogue of tx. It decodes only the event types that were written
// since old, or that old does not have.
func readCatalogue(tx *bbolt.Tx, old *model.Catalogue, written redeclared) *model.Catalogue {
	if tx.Bucket(bCluster).Get(key(kDeclared)) == nil {
		return model.BuiltInAt(levelIn(tx))
	}
	var specs []model.ChannelSpec
	for name, row := range channelsIn(tx) {
		was, _ := old.Channel(name)
		spec := row.spec(name)
		if old != nil && written[name] == nil {
			spec.Events = was.Declared.Events
		} else {
			for event, raw := range typesOf(tx, name) {
				t, ok := was.Type(event)
				if !ok || written[name][event] {
					t = decodeRow[model.EventType](bCluster, raw)
					t.Example, t.Schema = unescaped(t.Example), unescaped(t.Schema)
				}
				spec.Events = append(spec.Events, t)
			}
		}
		specs = append(specs, spec)
	}
	if hidesBuiltIn(tx) {
		return model.NewCatalogueAt(levelIn(tx), specs).Hiding()
	}
	return model.NewCatalogueAt(levelIn(tx), specs)
}

var htmlEscapes = strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&")

// unescaped takes back the escapes for HTML that encoding a command adds.
func unescaped(raw json.RawMessage) json.RawMessage {
	if raw == nil {
		return nil
	}
	return json.RawMessage(htmlEscapes.Replace(string(raw)))
}
