package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// change is an object of the source with its result.
type change struct {
	Object
	// wanted and current are its fields on the source and on the target.
	wanted, current map[string]any
	// whole is the object as a configuration has it.
	whole map[string]any
	// pending reports whether it is still to be written. State is then the one that it will have.
	pending bool
}

// writer makes changes on the target, or in a dry run has belfry check them. It sends belfry pages of
// objects, each as a configuration.
type writer struct {
	to     *server
	router *router
	dryRun bool
	quotas client.Quotas
	// planned and channels have the objects and the channel changes of a dry run.
	planned  configfile.Planned
	channels map[string]any
	// unchecked says why the target cannot check changes; a dry run sends no request then.
	unchecked string
}

func (w *writer) readQuotas(ctx context.Context) error {
	return w.to.read(ctx, func() (err error) {
		w.quotas, err = w.to.c.Quotas(ctx, w.to.me.AccountID, client.Read{})
		return err
	})
}

// write makes the pending changes of a list. A rejection becomes the result of its object; other errors end
// the import.
func (w *writer) write(ctx context.Context, l *list, changes []*change) error {
	var paged []*change
	for _, c := range changes {
		if !c.pending {
			continue
		}
		if w.fitsPage(l, c) {
			paged = append(paged, c)
		} else if err := w.writePages(ctx, l, []*change{c}); err != nil {
			return err
		}
	}
	return w.writePages(ctx, l, paged)
}

// fitsPage reports whether a configuration does to an object what a request of its own does. It counts new
// secrets of existing objects as guesses, and its certificates share the limit on work for passphrases.
func (w *writer) fitsPage(l *list, c *change) bool {
	return w.to.isBelfry() && l.kind != certificates && (w.dryRun || l.kind == subscriptions || c.State == StateCreated)
}

// writePages writes changes in their order. A page is written whole or not at all, so after a rejection it
// is sent again without the objects that the target named, or else in halves.
func (w *writer) writePages(ctx context.Context, l *list, todo []*change) error {
	for most := len(todo); len(todo) > 0; todo = slices.DeleteFunc(todo, func(c *change) bool { return !c.pending }) {
		page := w.admit(l, todo, most)
		if len(page) == 0 {
			continue
		}
		page, err := w.send(ctx, l, page)
		switch code := model.CodeOf(err); {
		case err == nil:
			w.accept(l, page)
		case w.refuseNamed(l, page, err):
		case len(page) > 1 && (isRejection(err) || code == model.CodeChanged):
			most = len(page) / 2
		case w.dryRun && (isUnknownPath(err) || code == model.CodeConflict) && len(violations(err)) == 0:
			w.unchecked = "belfry cannot compare configurations: " + errorText(err)
		case isRejection(err):
			w.refuse(l, page[0], StateRefused, errorText(err))
		default:
			return fmt.Errorf("%s %s: %w", l.name, page[0].ID, err)
		}
	}
	return nil
}

// admit returns up to most of the first changes, as far as the quota has room for them. It refuses those
// that the routing forbids, which can depend on the refusal of an older one.
func (w *writer) admit(l *list, todo []*change, most int) (page []*change) {
	quota, limited := w.quotas[model.Quota(l.list)]
	for _, c := range todo {
		grows := limited && c.State == StateCreated
		full := grows && quota.Used >= quota.Limit
		if len(page) == most || full && len(page) > 0 { // a refusal in the page would make room
			break
		}
		switch state, reason := w.router.checkWritable(l, c.ID); {
		case state != "":
			w.refuse(l, c, state, reason)
		case full:
			w.refuse(l, c, StateRefused, fmt.Sprintf("the account would exceed its %s quota of %d: ask an operator to raise it", l.list, quota.Limit))
		case grows:
			page, quota.Used = append(page, c), quota.Used+1
		default:
			page = append(page, c)
		}
	}
	return page
}

// send writes as many of the first changes as fit into a request, and returns those.
func (w *writer) send(ctx context.Context, l *list, page []*change) ([]*change, error) {
	var objects []map[string]any
	for _, c := range page {
		objects = append(objects, c.whole)
	}
	body, n := w.planned.Batch(l.list, objects)
	if channel := w.channels[l.channel]; channel != nil {
		body[configfile.Channels] = []any{channel}
	}
	switch c, path := page[0], l.path+l.channel; {
	case w.dryRun && w.unchecked != "":
		return page, nil
	case w.dryRun || n > 1 || c.whole[fieldAllowArchived] != nil:
		return page[:n], w.configure(ctx, body, page[:n])
	case c.State == StateCreated:
		return page[:1], w.to.write(ctx, http.MethodPost, path, l.body(c.wanted), nil)
	default:
		return page[:1], w.to.write(ctx, http.MethodPut, path+"/"+url.PathEscape(c.ID), l.change(c.wanted, c.current), nil)
	}
}

// configure has belfry compare a page, and then make exactly those changes. Without the comparison, it would
// replace an object that somebody has created since the list was read.
func (w *writer) configure(ctx context.Context, body map[string]any, page []*change) error {
	var tag string
	var plan struct{ Changes []client.ConfigurationChange }
	if err := w.to.write(client.KeepETag(ctx, &tag), http.MethodPut, configurationPath+"?dryRun=true", body, &plan); err != nil || w.dryRun {
		return err
	}
	updated := map[string]bool{}
	for _, c := range plan.Changes {
		updated[c.ID] = c.Action == "update"
	}
	if slices.ContainsFunc(page, func(c *change) bool { return c.State == StateCreated && updated[c.ID] }) {
		return model.Errorf(model.CodeExists, "it was created on the target during the import")
	}
	return w.to.write(client.IfMatch(ctx, tag), http.MethodPut, configurationPath, body, nil)
}

// refuseNamed refuses the objects of a page that an error names, and reports whether there are any. An
// exceeded quota names the first new object, which is not to blame.
func (w *writer) refuseNamed(l *list, page []*change, err error) bool {
	response, ok := errors.AsType[*client.StatusError](err)
	if code := model.CodeOf(err); !ok || code == model.CodeQuota || !isRejection(err) && code != model.CodeForbidden {
		return false
	}
	reasons := map[int][]string{}
	for _, v := range violations(err) {
		place, field, _ := strings.Cut(strings.TrimPrefix(v.Field, "/"+l.list+"/"), "/")
		if i, err := strconv.Atoi(place); err == nil && i >= 0 && i < len(page) {
			reasons[i] = append(reasons[i], strings.TrimSpace(strings.ReplaceAll(field, "/", ".")+" "+v.Message))
		}
	}
	for i, texts := range reasons {
		w.refuse(l, page[i], StateRefused, fmt.Sprintf("%d: %s", response.Status, strings.Join(texts, "; ")))
	}
	return len(reasons) > 0
}

// violations returns the fields that an error names by JSON pointers.
func violations(err error) []model.FieldError {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(e.Fields), func(f model.FieldError) bool { return !strings.HasPrefix(f.Field, "/") })
}

func (w *writer) refuse(l *list, c *change, state, reason string) {
	c.State, c.Reason, c.pending = state, reason, false
	delete(l.written, c.ID)
	w.router.noteRefused(l, c.ID)
}

func (w *writer) accept(l *list, page []*change) {
	for _, c := range page {
		c.pending = false
		if quota, limited := w.quotas[model.Quota(l.list)]; limited && c.State == StateCreated {
			quota.Used++
			w.quotas[model.Quota(l.list)] = quota
		}
		if w.dryRun {
			w.planned.Add(l.list, c.whole)
		}
	}
}
