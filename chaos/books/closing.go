package books

import (
	"context"
	"fmt"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// drainPause is between two looks at the work that is left.
	drainPause = time.Second
	// settleFor is how long nodes may take to learn each other's figures and to make up for a killed one.
	settleFor = 5 * time.Second
)

// close audits the account twice: with some deliveries pending, and after jobs whose results follow
// from the first audit and a replay of the dead letters that are left.
func (c *customer) close(ctx context.Context) error {
	c.webhooks.set(&c.webhooks.mended, true)
	if c.leaves {
		return c.closeDeleted(ctx)
	}
	for _, step := range []func(context.Context) error{
		c.unsubscribeDoomed, c.drain, c.togglePause, func(ctx context.Context) error { return c.postFor(ctx, paused, paused) },
	} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	before, err := c.audit(ctx, false)
	if err != nil {
		return err
	}
	began, ids := time.Now(), make([]string, 4)
	for i, f := range [][2]string{{gone, dead}, {flaky, dead}, {plain, delivered}, {late}} {
		switch {
		case c.recovers && f[0] != plain:
			ids[i], err = c.recoverCounted(ctx, f[0])
		case f[0] == late:
			ids[i], err = c.startCatchUp(ctx)
		default:
			ids[i], err = c.startReplay(ctx, f[0], f[1])
		}
		if err != nil {
			return err
		}
	}
	if err := c.drain(ctx); err != nil {
		return err
	}
	jobs := &audit{}
	if err := c.readWork(ctx, jobs); err != nil {
		return err
	}
	for _, id := range ids {
		c.model.jobEnded(before, jobs.job(id), began)
	}
	return c.replayAll(ctx)
}

// replayAll has every webhook get what it still lacks.
func (c *customer) replayAll(ctx context.Context) error {
	if err := c.do(ctx, post(replaysPath, object{"filter": object{"status": dead}}), nil); err != nil {
		return err
	}
	if err := c.drain(ctx); err != nil {
		return err
	}
	_, err := c.audit(ctx, true)
	if err == nil {
		c.model.allReplayed()
	}
	return err
}

// closeDeleted audits an account of which only usage and archive are left.
func (c *customer) closeDeleted(ctx context.Context) (err error) {
	if !c.left {
		err = c.leave(ctx)
	}
	for waiting := 1; waiting > 0 && err == nil; {
		waiting, err = runningErasures(ctx, &c.admin) // its erasure is listed in the account default
		job.Sleep(ctx, drainPause)
	}
	if err != nil {
		return err
	}
	job.Sleep(ctx, 2*settleFor)
	a := &audit{deleted: true}
	if err = c.readUsage(ctx, a); err == nil {
		c.model.audited(a)
	}
	return err
}

func runningErasures(ctx context.Context, c *client) (running int, err error) {
	var page struct{ Results []struct{ State string } }
	err = c.do(ctx, get(erasuresPath+"?size=100"), &page)
	for _, e := range page.Results {
		if e.State != "DONE" {
			running++
		}
	}
	return running, err
}

// work is what an account has under way.
type work struct{ deliveries, jobs, erasures int }

// drain returns when the account has had nothing under way twice in a row.
func (c *customer) drain(ctx context.Context) error {
	for idle := 0; idle < 2; {
		w, err := c.finishWork(ctx)
		if err != nil {
			return err
		}
		idle++
		if w != (work{}) {
			idle = 0
		}
		if !job.Sleep(ctx, drainPause) {
			return fmt.Errorf("work does not end: %+v", w)
		}
	}
	c.model.erasuresDone(time.Now())
	return nil
}

// finishWork removes what holds deliveries back. That is done every time, because a 410 or a pause
// with an unknown outcome can take effect late.
func (c *customer) finishWork(ctx context.Context) (w work, err error) {
	for _, step := range []func(context.Context) error{c.enable, func(ctx context.Context) error { return c.setPaused(ctx, false) }, c.poll, c.hurryOwnURLs} {
		if err := step(ctx); err != nil {
			return w, err
		}
	}
	a := &audit{}
	if err := c.readWork(ctx, a); err != nil {
		return w, err
	}
	for _, j := range a.jobs {
		if j.State == "RUNNING" {
			w.jobs++
		}
	}
	w.deliveries = a.backlog
	w.erasures, err = runningErasures(ctx, &c.client)
	return w, err
}

// hurryOwnURLs asks for their retries, which by the default policy take minutes.
func (c *customer) hurryOwnURLs(ctx context.Context) error {
	l, _, err := c.list(ctx, "", eventsPath, "&channel=SMS&status="+retrying)
	for _, r := range l.Events {
		for _, d := range r.Deliveries {
			if err == nil && d.ProfileID == ownURL && d.Status == retrying {
				err = c.resendOne(ctx, resendee{d, r.EventID})
			}
		}
	}
	return err
}

// readWork reads the jobs, and then the backlog.
func (c *customer) readWork(ctx context.Context, a *audit) error {
	var list struct{ Replays []replayJob }
	if err := c.do(ctx, get(replaysPath), &list); err != nil {
		return err
	}
	var stats struct{ Total struct{ Backlog int } }
	err := c.do(ctx, get("/events/1/stats?window=1h"), &stats)
	a.jobs, a.backlog = list.Replays, stats.Total.Backlog
	return err
}

func (c *customer) readUsage(ctx context.Context, a *audit) error {
	for _, node := range c.o.Nodes() {
		got, _ := c.admin.insist(ctx, get(usagePath+"?allAccounts=true").at(node))
		if err := got.into(nil); err != nil {
			return err
		}
		u, err := sumUsage(got.text, c.name)
		if err != nil {
			return err
		}
		a.usage = append(a.usage, u)
	}
	return nil
}

// audit reads all that the API says of the account, and has the model judge it. Each event is looked
// up at one node, or at every node.
func (c *customer) audit(ctx context.Context, everyNode bool) (*audit, error) {
	job.Sleep(ctx, settleFor)
	a := &audit{records: map[string][]record{}, byStatus: map[string]listing{}}
	for _, node := range c.o.Nodes() {
		l, err := c.listEvents(ctx, node, "")
		if err != nil {
			return nil, err
		}
		a.lists = append(a.lists, l)
	}
	nodes := []string{""}
	if everyNode {
		nodes = c.o.Nodes()
	}
	for _, id := range c.model.eventIDs() {
		for _, node := range nodes {
			r, err := c.lookUpAt(ctx, node, id)
			if err != nil {
				return nil, err
			}
			a.records[id] = append(a.records[id], r)
		}
	}
	if err := c.readLists(ctx, a); err != nil {
		return nil, err
	}
	if err := c.readWork(ctx, a); err != nil {
		return nil, err
	}
	if err := c.readUsage(ctx, a); err != nil {
		return nil, err
	}
	c.model.audited(a)
	return a, nil
}

// readLists reads the lists by phone number and by status, and the dead letters.
func (c *customer) readLists(ctx context.Context, a *audit) (err error) {
	for person := range people {
		if _, err = c.listEvents(ctx, "", phone(person)); err != nil {
			return err
		}
	}
	for _, status := range []string{pending, delivered, dead, dropped, unmatched} {
		if a.byStatus[status], _, err = c.list(ctx, "", eventsPath, "&status="+status); err != nil {
			return err
		}
	}
	l, _, err := c.list(ctx, "", deadLettersPath, "")
	a.deadLetters = l.DeadLetters
	return err
}
