package expr

import (
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
	"github.com/tidwall/gjson"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Input is an event as expressions see it. All filters of an event share one, so that its
// payload is parsed once, and not at all if none reads it. It belongs to one goroutine.
type Input struct {
	source         event.Event
	payload, event ref.Val
	cost           uint64
	work           *Work

	revision   int
	stack      []ref.Val // arguments of the calls under way
	firstStack [4]ref.Val
	reached    uint64   // steps of the evaluation under way that work knows of
	blamed     []string // names of the null members that something in it has failed for
	hidden     []string // those that it takes for missing
}

// Cost is how many steps the expressions have taken so far.
func (in *Input) Cost() uint64 { return in.cost }

// The revisions number the changes in the results of expressions from one release to the next.
const (
	keptDigits   = 2 // release 0.2 rounded numbers that it copied, and let null through orValue
	plainNumbers = 3 // release 0.3 wrote numbers with an exponent
)

// Revision returns the latest revision that may have made a result for this input differ from that of an
// earlier release, or 0 if none has.
func (in *Input) Revision() int { return in.revision }

func (in *Input) revise(revision int) { in.revision = max(in.revision, revision) }

// reach notes how far the evaluation under way has come, and reports whether it may go on.
func (in *Input) reach(steps uint64) bool {
	steps, in.reached = steps-in.reached, steps
	return in.work.spend(steps)
}

func (in *Input) variable(name string) ref.Val {
	switch name {
	case varPayload:
		if in.payload == nil {
			in.work.spend(uint64(len(in.source.Payload)) / parsedPerStep)
			in.payload = in.decode(gjson.ParseBytes(in.source.Payload), "")
		}
		return in.payload
	case varEvent:
		if in.event == nil {
			in.event = envelope(&in.source)
		}
		return in.event
	}
	return nil
}

// show is the value of a member for people.
func (in *Input) show(path []string) string {
	v := in.variable(path[0])
	for _, name := range path[1:] {
		o, found := v.(traits.Mapper)
		if found {
			v, found = o.Find(types.String(name))
		}
		if !found {
			return "missing"
		}
	}
	b, err := in.encode(v)
	if err != nil {
		return "too large to show"
	}
	return model.Shorten(string(b), maxShownValue)
}

// variables is an Input as an interpreter.Activation.
type variables Input

func (*variables) Parent() interpreter.Activation { return nil }

func (v *variables) ResolveName(name string) (any, bool) {
	if name == varInput {
		return (*Input)(v), true
	}
	value := (*Input)(v).variable(name)
	return value, value != nil
}

// eventMembers are those of the variable event, named as they are posted.
var eventMembers = []string{
	"eventId", "channel", "event", "format", "applicationId", "entityId", "callsConfigurationId", "resource", "user", "orderingKey", "occurredAt", "receivedAt",
}

// envelope is the variable event. A string that was not posted is empty, a time is missing.
func envelope(e *event.Event) ref.Val {
	var b objectBuilder
	for i, v := range []any{
		e.ID, e.Channel, e.Name, e.Format, e.ApplicationID, e.EntityID, e.CallsConfigurationID, e.Resource, e.User, e.OrderingKey, e.OccurredAt.UTC(), e.ReceivedAt.UTC(),
	} {
		if t, ok := v.(time.Time); !ok || !t.IsZero() {
			b.set(types.String(eventMembers[i]), types.DefaultTypeAdapter.NativeToValue(v))
		}
	}
	return b.object("")
}

// decode turns JSON, which was validated when the event was accepted, into values. member
// is its name, if it is one.
func (in *Input) decode(v gjson.Result, member string) ref.Val {
	switch {
	case v.IsObject():
		var b objectBuilder
		for name, value := range v.ForEach {
			b.set(types.String(name.Str), in.decode(value, name.Str))
		}
		return b.object(v.Raw)
	case v.IsArray():
		var items []ref.Val
		for _, item := range v.ForEach {
			items = append(items, in.decode(item, ""))
		}
		return newList(items)
	case v.IsBool():
		return types.Bool(v.Bool())
	case v.Type == gjson.String:
		return types.String(v.Str)
	case v.Type == gjson.Number:
		return decodeNumber(v)
	}
	return &null{types.NullValue, member, in}
}
