package openapi

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// maxPerKind is how many warnings of one kind are spelled out.
	maxPerKind = 10
	// maxTypes and maxPlaces are how many event types and places a warning lists.
	maxTypes, maxPlaces = 10, 3
)

// loss records that a part of the document was left out or loosened in the import. Losses become
// warnings.
type loss struct {
	at *node
	// kind is the format string of text, by which similar losses are grouped.
	kind, text string
}

func lost(at *node, format string, args ...any) loss {
	return loss{at, format, fmt.Sprintf(format, args...)}
}

// warning is a message with all the event types and places that it applies to.
type warning struct {
	text  string
	types orderedSet[string]
	at    orderedSet[*node]
}

// orderedSet is a set that keeps the order of insertion.
type orderedSet[T comparable] struct {
	list []T
	has  map[T]bool
}

func (d *orderedSet[T]) add(v T) {
	if d.has == nil {
		d.has = map[T]bool{}
	}
	if !d.has[v] {
		d.has[v], d.list = true, append(d.list, v)
	}
}

// report groups losses into warnings. Each distinct text gets one warning. Beyond maxPerKind texts of
// one kind, the remaining texts share a warning.
type report struct {
	kinds  orderedSet[string]
	byKind map[string][]*warning
}

func (r *report) add(eventType string, losses []loss) {
	if r.byKind == nil {
		r.byKind = map[string][]*warning{}
	}
	for _, l := range losses {
		sameKind := r.byKind[l.kind]
		i := slices.IndexFunc(sameKind, func(w *warning) bool { return w.text == l.text })
		if i < 0 {
			if len(sameKind) <= maxPerKind {
				sameKind = append(sameKind, &warning{text: l.text})
			} else {
				sameKind[maxPerKind].text = "more of the same kind as the previous warning"
			}
			i, r.byKind[l.kind] = len(sameKind)-1, sameKind
		}
		r.kinds.add(l.kind)
		sameKind[i].types.add(eventType)
		sameKind[i].at.add(l.at)
	}
}

func (r *report) lines() (all []string) {
	for _, kind := range r.kinds.list {
		for _, w := range r.byKind[kind] {
			label := "event type"
			if len(w.types.list) > 1 {
				label += "s"
			}
			types := firstOf(w.types.list, maxTypes, func(name string) string { return name })
			places := firstOf(w.at.list, maxPlaces, func(n *node) string { return "#" + n.pointer() })
			all = append(all, fmt.Sprintf("%s %s: %s (at %s)", label, types, w.text, places))
		}
	}
	return all
}

func firstOf[T any](all []T, most int, text func(T) string) string {
	var texts []string
	for _, v := range all[:min(len(all), most)] {
		texts = append(texts, text(v))
	}
	if len(all) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(texts, ", "), len(all)-most)
	}
	return strings.Join(texts, ", ")
}
