package configfile

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// maxBody is the size up to which a body is sent whole, in bytes. A node takes 4 MiB, and its
// command is a little larger than the body.
const maxBody = 3 << 20

// Part is a body of PUT /accounts/1/configuration.
type Part struct {
	Body map[string]any
	// Kind is set if Body has only a batch of objects of that kind. Check is then the body for a dry run,
	// which also has what the objects need of earlier parts.
	Kind  string
	Check map[string]any
	// first is the index in the Set of the batch's first object.
	first int
	// places has the indexes in the Set of the body's channels; nil: they are the same.
	places []channelPlace
}

type channelPlace struct {
	channel int
	events  []int // nil: the same
}

var channelPointer = regexp.MustCompile(`^/` + Channels + `/(\d+)(?:/events/(\d+))?`)

// Pointer turns a JSON pointer into the part into one that Explain knows.
func (p Part) Pointer(pointer string) string {
	if rest, ok := strings.CutPrefix(pointer, "/"+p.Kind+"/"); ok {
		place, _, _ := strings.Cut(rest, "/")
		if i, err := strconv.Atoi(place); err == nil {
			return "/" + p.Kind + "/" + strconv.Itoa(p.first+i) + rest[len(place):]
		}
	}
	m := channelPointer.FindStringSubmatch(pointer)
	if m == nil {
		return pointer
	}
	i, err := strconv.Atoi(m[1])
	if err != nil || i >= len(p.places) {
		return pointer
	}
	at, place := "/"+Channels+"/"+strconv.Itoa(p.places[i].channel), p.places[i]
	if j, err := strconv.Atoi(m[2]); err == nil {
		if j < len(place.events) {
			j = place.events[j]
		}
		at += "/events/" + strconv.Itoa(j)
	}
	return at + pointer[len(m[0]):]
}

// Parts is Body for files whose channels may be larger than a request. Such channels are compared
// with what stored returns, which is a zero Channel if there is none, and only the differences are
// sent. If those are still too large, the first part has all but the descriptions, examples and
// schemas of event types, which follow in the other parts.
func (s *Set) Parts(prune bool, stored func(channel string) (client.Channel, error)) ([]Part, error) {
	first := Part{Body: s.Body(prune)}
	if len(s.objects[Channels]) == 0 || jsonSize(first.Body) <= maxBody {
		return []Part{first}, nil
	}
	var diffs []channelDiff
	for i, o := range s.objects[Channels] {
		d, err := o.diff(stored)
		if err != nil {
			return nil, err
		}
		d.index = i
		diffs = append(diffs, d)
	}
	fill := func(form func(channelDiff) (map[string]any, []int)) {
		var channels []any
		first.places = nil
		for _, d := range diffs {
			c, events := form(d)
			channels, first.places = append(channels, c), append(first.places, channelPlace{d.index, events})
		}
		first.Body[Channels] = channels
	}
	fill(channelDiff.whole)
	if jsonSize(first.Body) <= maxBody {
		return []Part{first}, nil
	}
	fill(channelDiff.outline)
	parts := []Part{first}
	for _, d := range diffs {
		parts = append(parts, d.details()...)
	}
	return parts, nil
}

// Split is Parts for files whose objects do not fit into one request. The first parts have everything else.
// The objects follow in batches, after those that they refer to and otherwise in the order of the files.
func (s *Set) Split(stored func(channel string) (client.Channel, error)) ([]Part, error) {
	rest := Set{objects: s.objects, named: map[string]bool{Channels: s.named[Channels]}}
	parts, err := rest.Parts(false, stored)
	if err != nil {
		return nil, err
	}
	planned := Planned{}
	for _, kind := range Kinds() {
		objects, err := s.distinct(kind)
		if err != nil {
			return nil, err
		}
		for first := 0; first < len(objects); {
			check, n := planned.Batch(kind, objects[first:])
			maps.Copy(check, parts[0].Body)
			parts = append(parts, Part{Body: map[string]any{kind: check[kind]}, Kind: kind, Check: check, first: first})
			first += n
		}
		planned.Add(kind, objects...)
	}
	return parts, nil
}

// distinct returns the objects of a kind. It rejects duplicates, which a node sees only within one request.
func (s *Set) distinct(kind string) (objects []map[string]any, _ error) {
	places := map[string]int{}
	for i, o := range s.objects[kind] {
		key := fmt.Sprint(o.wire["channel"], " ", o.wire[idMember[kind]])
		if first, twice := places[key]; twice && o.wire[idMember[kind]] != nil {
			return nil, model.Invalid(fmt.Sprintf("/%s/%d/%s", kind, i, idMember[kind]), "is a duplicate of %s[%d]", kind, first)
		}
		objects, places[key] = append(objects, o.wire), i
	}
	return objects, nil
}

func jsonSize(v any) int {
	b, _ := json.Marshal(v) // sending it has the error
	return len(b)
}

// channelDiff is a channel of a file as a change of the stored one.
type channelDiff struct {
	index   int
	channel map[string]any // with merge, without events
	changed []changedType
}

type changedType struct {
	index int
	wire  any
	// outline is what subscriptions and events need of it first; nil: the stored type will do.
	outline any
}

func (o object) diff(stored func(string) (client.Channel, error)) (d channelDiff, _ error) {
	d.channel = maps.Clone(o.wire)
	name, _ := o.wire["name"].(string)
	events, ok := o.wire["events"].([]any)
	if !ok || model.CheckChannelName(name) != "" {
		return d, nil
	}
	c, err := stored(name)
	if err != nil {
		return d, err
	}
	others := map[string]model.EventType{}
	for _, t := range c.Spec().Events {
		others[t.Name] = t
	}
	seen := map[string]bool{}
	for i, e := range events {
		var t client.EventType
		if decode(e, &t) != nil || seen[t.Name] { // the node says what is wrong
			d.changed = append(d.changed, changedType{i, e, e})
			continue
		}
		old, exists := others[t.Name]
		seen[t.Name] = true
		delete(others, t.Name)
		switch {
		case t.BuiltIn, exists && sameType(old, t.EventType):
		case exists && old.Archived == t.Archived:
			d.changed = append(d.changed, changedType{i, e, nil})
		default:
			d.changed = append(d.changed, changedType{i, e, model.EventType{Name: t.Name, Batched: t.Batched, Archived: t.Archived}})
		}
	}
	if d.channel["merge"] != true {
		d.channel = map[string]any{"description": "", "hidden": false, "archived": false}
		maps.Copy(d.channel, o.wire)
		d.channel["merge"] = true
		if len(others) > 0 {
			d.channel["remove"] = slices.Sorted(maps.Keys(others))
		}
	}
	delete(d.channel, "events")
	return d, nil
}

// sameType ignores how examples and schemas are written.
func sameType(a, b model.EventType) bool {
	equal := func(x, y json.RawMessage) bool { return strictjson.Equal(strictjson.Encode(x), strictjson.Encode(y)) } // none is null
	same := equal(a.Example, b.Example) && equal(a.Schema, b.Schema)
	a.Example, a.Schema, b.Example, b.Schema = nil, nil, nil, nil
	return same && reflect.DeepEqual(a, b)
}

// withEvents is a channel with a form of each type that has one, and the indexes of those.
func withEvents(channel map[string]any, types []changedType, form func(changedType) any) (_ map[string]any, places []int) {
	var events []any
	for _, t := range types {
		if e := form(t); e != nil {
			events, places = append(events, e), append(places, t.index)
		}
	}
	channel = maps.Clone(channel)
	if events != nil {
		channel["events"] = events
	}
	return channel, places
}

func (d channelDiff) whole() (map[string]any, []int) {
	return withEvents(d.channel, d.changed, func(t changedType) any { return t.wire })
}

func (d channelDiff) outline() (map[string]any, []int) {
	return withEvents(d.channel, d.changed, func(t changedType) any { return t.outline })
}

// details are the parts with all of the changed types.
func (d channelDiff) details() (parts []Part) {
	for rest := d.changed; len(rest) > 0; {
		n := 1
		for sum := jsonSize(rest[0].wire); n < len(rest); n++ {
			if sum += jsonSize(rest[n].wire); sum > maxBody/2 {
				break
			}
		}
		c, places := channelDiff{channel: map[string]any{"name": d.channel["name"], "merge": true}, changed: rest[:n]}.whole()
		parts, rest = append(parts, Part{Body: map[string]any{Channels: []any{c}}, places: []channelPlace{{d.index, places}}}), rest[n:]
	}
	return parts
}
