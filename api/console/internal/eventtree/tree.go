package eventtree

import (
	"cmp"
	"slices"
	"strings"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// separators end the parts of a name.
	separators = "./:"
	// summaryMost is how many characters of a description a row has.
	summaryMost = 140
)

// Type is an event type in a list.
type Type struct {
	Channel, Name string
	// Summary is the beginning of its description.
	Summary string
}

// notices describes the system events.
var notices = map[string]string{
	event.NoticeFailing:     "An endpoint keeps failing. Sent once, until it has recovered.",
	event.NoticeRecovered:   "An endpoint works again.",
	event.NoticeDead:        "A delivery has failed and is no longer retried.",
	event.NoticeDisabled:    "An endpoint was disabled automatically. Its new events are kept for recovery.",
	event.NoticeFilling:     "Failed deliveries of an endpoint are filling their storage. Sent once a day.",
	event.NoticeCertificate: "A certificate expires in 30, 7 or 1 days.",
}

// Types lists the types of c that are not archived, in alphabetical order.
func Types(c model.Channel) (out []Type) {
	out = slices.Grow(out, len(c.Events))
	for _, name := range c.Events {
		if !c.Archived(name) {
			t, _ := c.Type(name)
			if t.Description == "" && c.Name == event.ChannelOperator {
				t.Description = notices[name]
			}
			out = append(out, Type{c.Name, name, format.Summary(t.Description, summaryMost)})
		}
	}
	return out
}

// Matches reports whether every word of query is in the name, the summary or the title of
// the channel. Case does not count.
func (t Type) Matches(query, title string) bool {
	for word := range strings.FieldsSeq(strings.ToLower(query)) {
		if !strings.Contains(strings.ToLower(title+" "+t.Name+" "+t.Summary), word) {
			return false
		}
	}
	return true
}

// Ordered puts the platform's own channels first and the reserved one last.
func Ordered(channels []model.Channel) []model.Channel {
	rank := func(c model.Channel) int {
		switch {
		case c.Own:
			return 0
		case c.Reserved:
			return 2
		}
		return 1
	}
	return slices.SortedStableFunc(slices.Values(channels), func(a, b model.Channel) int { return cmp.Compare(rank(a), rank(b)) })
}

// Node is a checkbox: of an event type, or of a group of them.
type Node struct {
	Value, Label, Summary string
	// Code says that Label is a name or a pattern, and Channel that it is a channel's title.
	Code, Channel bool
	Checked       bool
	// Types counts the types of a group, also those that a search omits. A type has 0.
	Types    int
	Children []Node
	// Open groups show their children at first.
	Open bool
}

// Options of Build.
type Options struct {
	Channels []model.Channel
	Selected Selection
	// Query omits the types that neither match it nor are selected.
	Query string
	// Title returns what people call a channel.
	Title func(channel string) string
	// Bare values lack the channel, for a tree of a single one.
	Bare bool
}

// Build makes the tree. Several channels stand below a node for all events, the reserved
// one beside it. Only own channels have groups, because only they take patterns. Every selected
// entry of the channels has a checkbox, so that saving the form keeps it.
func Build(o Options) []Node {
	root := Node{Value: All, Label: "All events", Open: true}
	var beside []Node
	for _, c := range Ordered(o.Channels) {
		n := o.channel(c)
		switch {
		case len(n.Children) == 0 && !n.Checked:
		case c.Reserved:
			beside = append(beside, n)
		default:
			n.Open = n.Open || c.Own && len(root.Children) == 0
			root.Children = append(root.Children, n)
		}
		if !c.Reserved {
			root.Types += n.Types
		}
	}
	top := root.Children
	if len(top) > 1 {
		top = []Node{root}
	}
	if top = append(top, beside...); len(top) > 0 {
		top[0].Open = true
	}
	return top
}

// builder makes the nodes of one channel.
type builder struct {
	Options
	name, title string
	grouped     bool
	// left are the selected entries that have no checkbox yet.
	left entrySet
}

func (o Options) channel(c model.Channel) Node {
	b := builder{Options: o, name: c.Name, title: o.Title(c.Name), grouped: c.Own, left: setOf(o.Selected[c.Name])}
	n := b.group("", Types(c))
	n.Label, n.Code, n.Channel, n.Summary = b.title, false, true, format.Summary(c.Declared.Description, summaryMost)
	for _, entry := range o.Selected[c.Name] {
		if b.left[entry] {
			extra := b.node(entry)
			if c.Archived(entry) {
				extra.Summary = "Archived. It is no longer sent."
			}
			n.Children, n.Open = append(n.Children, extra), true
		}
	}
	return n
}

func (b builder) node(entry string) Node {
	n := Node{Value: Value(b.name, entry), Label: entry, Code: true, Checked: b.left[entry]}
	if b.Bare {
		n.Value = entry
	}
	delete(b.left, entry)
	return n
}

// group is the node of types, which are sorted and all begin with prefix.
func (b builder) group(prefix string, types []Type) Node {
	g := b.node(prefix + All)
	g.Types, g.Open = len(types), b.Query != ""
	for len(types) > 0 {
		var child Node
		inner, n := b.firstGroup(prefix, types)
		if n > 1 {
			child = b.group(inner, types[:n])
		} else {
			child = b.node(types[0].Name)
			child.Summary = types[0].Summary
		}
		if child.Checked || len(child.Children) > 0 || n == 1 && types[0].Matches(b.Query, b.title) {
			g.Children = append(g.Children, child)
			g.Open = g.Open || child.Checked || child.Open
		}
		types = types[n:]
	}
	return g
}

// firstGroup returns how many of the first types share the part that follows prefix, and their prefix with it.
func (b builder) firstGroup(prefix string, types []Type) (inner string, n int) {
	end := strings.IndexAny(types[0].Name[len(prefix):], separators)
	if end < 0 || !b.grouped {
		return "", 1
	}
	inner = types[0].Name[:len(prefix)+end+1]
	for n < len(types) && strings.HasPrefix(types[n].Name, inner) {
		n++
	}
	return inner, n
}
