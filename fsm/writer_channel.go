package fsm

import (
	"context"
	"errors"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// maxNamedUsers is how many subscriptions an error about the catalogue names.
const maxNamedUsers = 10

// Channels changes the catalogue.
type Channels struct{ Writer *Writer }

// Change declares a channel or changes a part of it.
func (c Channels) Change(ctx context.Context, by model.Actor, change model.ChannelChange) error {
	cmd, old, err := c.command(c.Writer.edit(ctx, by), change)
	if err != nil {
		return err
	}
	err = c.Writer.propose(ctx, cmd, nil)
	if model.CodeOf(err) != model.CodeInUse {
		return err
	}
	now := model.Channel{Declared: change.Apply(old.Declared)}
	return c.withUsers(err, old, func(event string) bool {
		_, had := old.Type(event)
		_, has := now.Type(event)
		return had && !has
	})
}

// Delete deletes an own channel, or all that was declared of a built-in one.
func (c Channels) Delete(ctx context.Context, by model.Actor, name string) error {
	err := c.Writer.propose(ctx, DeleteChannel{Header: c.Writer.edit(ctx, by), Name: name}, nil)
	switch old, exists := c.Writer.o.Store.Catalogue().Channel(name); {
	case model.CodeOf(err) == model.CodeNotFound && exists && !old.Own:
		return nil // nothing was declared of it
	case model.CodeOf(err) != model.CodeInUse:
		return err
	case old.Own:
		return c.withUsers(err, old, nil)
	default:
		return c.withUsers(err, old, func(event string) bool { return !old.BuiltIn(event) })
	}
}

// command checks a change against the built-in channels, which Apply does not.
func (c Channels) command(h Header, change model.ChannelChange) (ChangeChannel, model.Channel, error) {
	catalogue := c.Writer.o.Store.Catalogue()
	old, exists := catalogue.Channel(change.Name)
	var v model.Violations
	catalogue.CheckChange(change, &v)
	if !old.Replaceable() {
		change.BuiltIn = model.Opt[bool]{} // only a replaceable name can mean two channels
	}
	return ChangeChannel{Header: h, Change: change, Own: !exists || old.Own || old.TakenOverBy(change)}, old, v.Err()
}

// step makes the step of a change among others.
func (c Channels) step(s preparedStep, h Header, x model.ObjectChange) (preparedStep, error) {
	if x.HideBuiltIn != nil {
		return s.unless(HideBuiltIn{Hide: *x.HideBuiltIn}, c.Writer.o.Store.Catalogue().HidesBuiltIn(), *x.HideBuiltIn, nil)
	}
	if x.ChannelChange == nil {
		old, exists := c.Writer.o.Store.Catalogue().Channel(x.ID)
		if !exists {
			return s, errNoChannel(x.ID)
		}
		if d := old.Declared; old.Own || d.Description != "" || d.Hidden || len(d.Events) > 0 {
			s.Command, s.outcome.Before = DeleteChannel{Header: h, Name: x.ID}, d
		}
		return s, nil
	}
	cmd, old, err := c.command(h, *x.ChannelChange)
	if cmd.Own && !old.Own {
		s.Command, s.outcome.After = cmd, cmd.Change.Apply(model.ChannelSpec{Own: true})
		return s, err
	}
	old.Declared.Name = old.Name
	return s.unless(cmd, old.Declared, cmd.Change.Apply(old.Declared), err)
}

// withUsers adds to a refusal some subscriptions of the channel that name a wanted event, or
// with nil any. Apply has only counters, because looking for them would hold it up.
func (c Channels) withUsers(refusal error, ch model.Channel, wanted func(event string) bool) error {
	users, err := read(c.Writer.o.Store, func(tx *bbolt.Tx) (users []string) {
		for account := range scan(tx, bAccount, nil) {
			for s := range subscriptions.all(tx, prefix(string(account), ch.Name)) {
				if wanted != nil && !slices.ContainsFunc(s.Events, func(e model.EventRef) bool { return wanted(e.Event) }) {
					continue
				}
				if len(users) == maxNamedUsers {
					return append(users, "and more")
				}
				users = append(users, s.ID+" (account "+s.Account+")")
			}
		}
		return users
	})
	e, ok := errors.AsType[*model.Error](refusal)
	if err != nil || !ok || len(users) == 0 {
		return refusal
	}
	return model.Errorf(e.Code, "%s. Subscriptions: %s", e.Message, strings.Join(users, ", "))
}
