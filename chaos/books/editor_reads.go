package books

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

// parcels returns the deliveries of the model that fit.
func (s *shop) parcels(fits func(*parcel) bool) (ds []*parcel) {
	for _, m := range s.messages {
		ds = append(ds, only(m.parcels, fits)...)
	}
	return ds
}

// queue notes that a delivery is about to become pending.
func (s *shop) queue(d *parcel) {
	if d.status == delivered {
		d.passOn()
	}
	d.lapsed = d.lapsed && !isEnd(d.status)
	d.status, d.since, d.stamp, d.before = pending, time.Now(), d.to.stamp, s.inbox.visitsOf(d.of.mark)[d.to.path]
}

// visits returns the requests since a delivery last became pending.
func (s *shop) visits(d *parcel) visits {
	v := s.inbox.visitsOf(d.of.mark)[d.to.path]
	return visits{v.taken - d.before.taken, v.refused - d.before.refused, v.stamp}
}

// settle returns when only outages hold deliveries back, and the model has the status of each.
// It asks for the retries that a repaired endpoint would else get in an hour.
func (s *shop) settle(ctx context.Context) error {
	job.Sleep(ctx, firstLook)
	return s.await(ctx, OneEnd, func() (string, error) {
		if err := s.poll(ctx); err != nil {
			return "", err
		}
		if amiss, err := s.look(ctx); amiss != "" || err != nil {
			return amiss, err
		}
		moving := s.parcels(func(d *parcel) bool {
			return d.doomed() || d.waits() && !d.to.down && !d.to.halted() || !isEnd(d.status) && s.visits(d).taken > 0 && !s.disturbed(d.since)
		})
		if len(moving) == 0 {
			return "", nil
		}
		for _, p := range s.endpoints {
			if !p.pulls && !p.down && !p.halted() && slices.ContainsFunc(moving, func(d *parcel) bool { return d.to == p }) {
				s.try(ctx, post(p.route("retry"), nil))
			}
		}
		return fmt.Sprintf("nothing holds back %v", moving), nil
	})
}

// poll fetches and confirms what waits for the pull endpoints that have no outage.
func (s *shop) poll(ctx context.Context) error {
	for _, p := range only(s.endpoints, func(p *endpoint) bool { return p.pulls && !p.down && !p.halted() }) {
		var page struct {
			Events []struct{ Payload marked }
			Cursor string
		}
		if err := s.do(ctx, get(p.route("poll?wait=0")), &page); err != nil {
			return err
		}
		if len(page.Events) == 0 {
			continue
		}
		for _, e := range page.Events {
			s.inbox.polled(p.path, e.Payload)
		}
		if err := s.do(ctx, post(p.route("confirm"), object{"cursor": page.Cursor}), nil); err != nil {
			return err
		}
	}
	return nil
}

// look lists all events, and gives each delivery of the model its status. It returns what is still to show.
func (s *shop) look(ctx context.Context) (amiss string, _ error) {
	l, err := s.list(ctx, eventsPath, "&channel=SMS")
	if err != nil {
		return "", err
	}
	if slices.Contains(l.Gaps, gap{"UNREACHABLE"}) {
		return "nodes are unreachable", nil
	}
	unclaimed := map[string][]delivery{}
	for _, r := range l.Events {
		unclaimed[r.EventID] = append(unclaimed[r.EventID], r.Deliveries...)
	}
	lost := func(what any) error {
		if l.Incomplete && s.disturbed(s.opened) {
			return errAstray
		}
		return s.hold(false, Found, "the list lacks %v, and has the gaps %v", what, l.Gaps)
	}
	for _, m := range s.messages {
		if _, listed := unclaimed[m.id]; listed {
			continue
		}
		if len(m.parcels) == 0 {
			return "", s.hold(false, Kept, "%s got 202 without deliveries, and is lost; the gaps are %v", m.id, l.Gaps)
		}
		return "", lost(m.id)
	}
	// Those with ids first: what is left over then is new.
	for _, d := range slices.Concat(s.parcels(func(d *parcel) bool { return d.id != "" }), s.parcels(func(d *parcel) bool { return d.id == "" })) {
		shown := only(unclaimed[d.of.id], func(x delivery) bool { return x.DeliveryID == d.id || d.id == "" && x.ProfileID == d.to.id })
		if len(shown) == 0 || shown[0].OutcomeUnknown {
			return "", lost(d)
		}
		d.id, d.status = shown[0].DeliveryID, shown[0].Status
		unclaimed[d.of.id] = only(unclaimed[d.of.id], func(x delivery) bool { return x.DeliveryID != d.id })
		if why := s.unexplained(d); why != "" {
			return "", s.hold(false, OneEnd, "%v is %s after %+v, but %s", d, d.status, s.visits(d), why)
		}
	}
	for _, m := range s.messages {
		strays := s.inbox.visitsOf(m.mark)
		for _, d := range m.parcels {
			delete(strays, d.to.path)
		}
		if len(strays)+len(unclaimed[m.id]) > 0 {
			return "", s.hold(false, Routed, "%s is for %v, and also has the requests %v and the deliveries %v", m.mark, m.parcels, strays, unclaimed[m.id])
		}
	}
	return "", nil
}

// unexplained returns why a delivery cannot have its status, or nothing.
func (s *shop) unexplained(d *parcel) string {
	v, calm := s.visits(d), !s.disturbed(d.since)
	switch {
	case d.status == dropped && !d.to.deleted:
		return "its endpoint is still there"
	case d.status == delivered && v.taken == 0 && (calm || d.before.taken == 0):
		return "its webhook has not taken it"
	case d.status == delivered && v.taken > 1 && calm:
		return "it was to be sent once"
	case v.taken > 0 && v.stamp < d.stamp && calm:
		return fmt.Sprintf("the transform already had the stamp %d", d.stamp)
	case d.status == dead && calm && !d.lapsed && !d.to.brittle && (!d.to.ages || v.refused == 0 && time.Since(d.since) < maxAge):
		return "it has attempts, time and a subscription left"
	}
	return ""
}

// checkList compares the events of a list with those whose deliveries fit. Pending ones may end meanwhile.
func (s *shop) checkList(ctx context.Context, path, query string, fits func(*parcel) bool) error {
	l, err := s.list(ctx, path, "&channel=SMS"+query)
	if err != nil || l.Incomplete && s.disturbed(s.opened) {
		return err
	}
	var got, must, may []string
	for _, r := range l.Events {
		got = append(got, r.EventID)
	}
	for _, d := range l.DeadLetters {
		id := d.DeliveryID
		if known := s.parcels(func(x *parcel) bool { return x.id == id }); len(known) > 0 {
			id = known[0].of.id
		}
		got = append(got, id)
	}
	for _, d := range s.parcels(func(d *parcel) bool { return fits(d) || !isEnd(d.status) }) {
		may = append(may, d.of.id)
		if isEnd(d.status) {
			must = append(must, d.of.id)
		}
	}
	missing, extra := lacking(got, must), lacking(may, got)
	return s.hold(len(missing)+len(extra) == 0, Agree, "%s?%s lacks %v, and should not have %v", path, query, missing, extra)
}

// browse judges the lists of dead events and of an endpoint, and a search.
func (s *shop) browse(ctx context.Context) error {
	if err := s.settle(ctx); err != nil {
		return err
	}
	p := pick(s.rng, s.endpoints...)
	isDead := func(d *parcel) bool { return d.status == dead }
	if err := s.checkList(ctx, eventsPath, "&status=DEAD", isDead); err != nil {
		return err
	}
	if err := s.checkList(ctx, deadLettersPath, "", isDead); err != nil {
		return err
	}
	if err := s.checkList(ctx, deadLettersPath, "&profileId="+p.id, func(d *parcel) bool { return d.to == p && isDead(d) }); err != nil {
		return err
	}
	if err := s.checkList(ctx, eventsPath, "&profileId="+p.id, func(d *parcel) bool { return d.to == p }); err != nil || len(s.messages) == 0 {
		return err
	}
	return s.search(pick(s.rng, s.messages...))(ctx)
}

// search returns the step that must find an event by its mark, and read it if its id is reused.
func (s *shop) search(m *message) func(context.Context) error {
	return func(ctx context.Context) error {
		l, err := s.list(ctx, eventsPath, "&search="+m.mark)
		if err != nil || l.Incomplete && s.disturbed(s.opened) {
			return err
		}
		found := only(l.Events, func(r record) bool { return r.EventID == m.id })
		if err := s.hold(len(found) > 0, Found, "a search for %s does not find its event %s", m.mark, m.id); err != nil || !found[0].IDReused {
			return err
		}
		var read struct{ Payload marked }
		if err := s.do(ctx, get(eventsPath+"/"+m.id+"?acceptedAt="+url.QueryEscape(found[0].AcceptedAt)), &read); err != nil {
			return err
		}
		return s.hold(read.Payload.Mark == m.mark, Whole, "the event that a search for %s finds has the payload of %q", m.mark, read.Payload.Mark)
	}
}

// checkEmpty judges an endpoint that has just been made.
func (s *shop) checkEmpty(ctx context.Context, p *endpoint) error {
	began := time.Now()
	l, err := s.list(ctx, eventsPath, "&profileId="+p.id)
	if err != nil {
		return err
	}
	var stats struct{ Profiles []figures }
	if err := s.do(ctx, get("/events/1/stats?window=1h"), &stats); err != nil || s.disturbed(began) {
		return err
	}
	rows := only(stats.Profiles, func(f figures) bool { return f.ProfileID == p.id && f != figures{ProfileID: p.id} })
	return s.hold(len(l.Events)+len(rows) == 0, Fresh, "%s begins with %d events and the statistics %+v", p.path, len(l.Events), rows)
}

// checkUsage: the usage has each posted event once.
func (s *shop) checkUsage(ctx context.Context) error {
	return s.await(ctx, Counted, func() (string, error) {
		a, _ := s.insist(ctx, get(usagePath))
		if err := a.into(nil); err != nil {
			return "", err
		}
		u, err := sumUsage(a.text, s.name)
		if n := u.Accepted - u.SystemEvents; !u.incomplete && n != s.accepted {
			return fmt.Sprintf("the usage has %d accepted events, want %v", n, s.accepted), err
		}
		return "", err
	})
}

// missNothing posts events while all endpoints work, and removes their payloads. None of them is then
// beyond recovery. The model knows nothing of removed payloads, so this comes last.
func (s *shop) missNothing(ctx context.Context) error {
	job.Sleep(ctx, retryPause+s.o.Transit)
	from := time.Now()
	job.Sleep(ctx, retryPause)
	if err := inTurn(ctx, s.postNew, s.postNew, s.settle, s.rename, s.removePayloads); err != nil {
		return err
	}
	for _, p := range s.endpoints {
		var c count
		if err := s.do(ctx, post(p.route("recover/count"), object{"from": from}), &c); err != nil || s.disturbed(s.opened) {
			return err
		}
		if err := s.hold(c.Count+c.Unrecoverable == 0, Resent, "%s has missed nothing, and its recovery counts %+v", p.path, c); err != nil {
			return err
		}
	}
	return nil
}

// removePayloads does so by the retention, or by an erasure, whose dry run must count what it then hides.
func (s *shop) removePayloads(ctx context.Context) error {
	if s.rng.IntN(4) > 0 || len(s.messages) == 0 {
		return s.changeAccount(ctx, object{"payloadRetentionSeconds": 0})
	}
	var marks, want, got []string
	for i, m := range s.messages {
		if i == len(s.messages)-1 || s.rng.IntN(2) == 0 {
			marks, want = append(marks, m.mark), append(want, m.id)
		}
	}
	var dry struct{ Events int }
	if err := s.do(ctx, post(erasuresPath+"?dryRun=true", object{"values": marks}), &dry); err != nil {
		return err
	}
	if err := s.do(ctx, post(erasuresPath, object{"values": marks}), nil); err != nil {
		return err
	}
	l, err := s.list(ctx, eventsPath, "&channel=SMS")
	if err != nil || s.disturbed(s.opened) {
		return err
	}
	for _, r := range only(l.Events, func(r record) bool { return r.Erased }) {
		got = append(got, r.EventID)
	}
	return s.hold(dry.Events == len(want) && sameSet(got, want), Foretold, "the erasure of %v counted %d, and erased %v", want, dry.Events, got)
}
