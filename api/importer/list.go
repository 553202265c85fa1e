package importer

import (
	"context"
	"maps"
	"slices"

	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// list holds the objects of one kind, or one channel's subscriptions, as the source and the target have
// them.
type list struct {
	*kind
	channel string
	// source and target have the newest first. source is nil if it was not read.
	source, target []map[string]any
	// current has the objects of target, and written the fields that this run has sent or is about to, by id.
	current, written map[string]map[string]any
}

func (k *kind) idOf(object map[string]any) string {
	id, _ := object[k.id].(string)
	return id
}

// newList reads the target's objects of one kind, and returns them in a list together with the source's.
func (m *importer) newList(ctx context.Context, k *kind, channel string, source []map[string]any) (l *list, err error) {
	l = &list{kind: k, channel: channel, source: source, current: map[string]map[string]any{}, written: map[string]map[string]any{}}
	m.lists[k] = l
	if source == nil && channel != "" && m.report.Foreign {
		return l, nil
	}
	l.target, err = m.to.all(ctx, k.path+channel, k.id)
	switch {
	case !isUnknownPath(err), channel == "" && !m.report.Foreign:
	case m.catalogues.planned[channel] != nil:
		return l, nil
	default:
		m.refuseAll(k, channel, source, "the target has no such list: "+errorText(err))
		l.source, err = nil, nil
	}
	for _, it := range l.target {
		l.current[k.idOf(it)] = it
	}
	return l, err
}

// has reports whether an object is on the target, or in a dry run would be.
func (l *list) has(id string) bool { return l.current[id] != nil || l.written[id] != nil }

// copyList imports the source's objects for which chosen returns true, oldest first. chosen is told whether
// the object exists on the target.
func (m *importer) copyList(ctx context.Context, l *list, chosen func(exists bool) bool) error {
	objects := slices.DeleteFunc(slices.Clone(l.source), func(it map[string]any) bool { return !chosen(l.current[l.idOf(it)] != nil) })
	slices.Reverse(objects)
	for page := range slices.Chunk(objects, configfile.MaxBatch) {
		if err := m.copyPage(ctx, l, page); err != nil {
			return err
		}
	}
	return nil
}

// copyPage imports some objects of a list. After an error, the report has those that are done.
func (m *importer) copyPage(ctx context.Context, l *list, page []map[string]any) error {
	if l.kind == profiles {
		if err := m.readSigning(ctx, l, page); err != nil {
			return err
		}
	}
	var changes []*change
	for _, it := range page {
		id := l.idOf(it)
		unused := m.used[l.kind] != nil && !m.used[l.kind][id]
		if c := m.decide(l, Object{Kind: l.name, Channel: l.channel, ID: id, Unused: unused}, it); c != nil {
			changes = append(changes, c)
		}
	}
	err := m.writer.write(ctx, l, changes)
	if m.dryRun && len(l.written) > 0 {
		m.report.Unchecked = m.writer.unchecked
	}
	for _, c := range changes {
		if !c.pending {
			m.report.add(l.kind, c.Object)
		}
	}
	return err
}

// finishList reports the objects that only the target has. It also reads written subscriptions back, because
// servers accept fields and events that they do not know, and then drop them.
func (m *importer) finishList(ctx context.Context, l *list) error {
	if l.source == nil {
		return nil
	}
	others := maps.Clone(l.current)
	for _, it := range l.source {
		delete(others, l.idOf(it))
	}
	for _, id := range slices.Sorted(maps.Keys(others)) {
		it := Object{Kind: l.name, Channel: l.channel, ID: id, State: StateOnlyHere}
		if l.kind == subscriptions {
			it.Reason = "it sends events to profile " + parseSubscription(l.channel, others[id]).ProfileID
			if m.fromBelfry || l.channel != model.ChannelNotices { // no other source has such events
				m.report.addDiverging(it)
			}
		}
		m.report.add(l.kind, it)
	}
	if m.dryRun || len(l.written) == 0 || l.kind != subscriptions {
		return nil
	}
	stored, err := m.to.all(ctx, l.path+l.channel, l.id)
	dropped := map[string][]string{}
	for _, it := range stored {
		id := l.idOf(it)
		if l.written[id] == nil {
			continue
		}
		has, _ := l.flatten(it)
		for _, name := range l.differences(l.written[id], has) {
			if l.written[id][name] != nil && (name == fieldEvents || has[name] == nil) {
				dropped[id] = append(dropped[id], name)
			}
		}
	}
	m.report.markNotStored(l.kind, l.channel, dropped)
	return err
}
