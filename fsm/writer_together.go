package fsm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"example.com/belfry/fsm/model"
)

// maxStepsSize leaves room in a command for its header, which differs between a dry run and
// the real one.
const maxStepsSize = MaxCommandSize - 4<<10

// Together makes several changes: all of them or none. Those that change nothing are
// left out, and the outcomes are of the others. agree, if it is not nil, sees them first,
// and its error is returned before anything is done. With dry the changes are only tried.
func (w *Writer) Together(ctx context.Context, by model.Actor, changes []model.ObjectChange, agree func([]model.ObjectOutcome) error, dry bool) ([]model.ObjectOutcome, error) {
	if err := w.mayCompare(ctx, by, changes); err != nil {
		return nil, err
	}
	var steps []preparedStep
	for _, c := range changes {
		s, err := w.prepare(ctx, c)
		if err != nil {
			return nil, inside(c.At, err)
		}
		if s.Command != nil {
			steps = append(steps, s)
		}
	}
	if len(steps) > MaxSteps {
		return nil, errManySteps(len(steps))
	}
	// What others refer to is made before them, and deleted behind them.
	slices.SortStableFunc(steps, func(a, b preparedStep) int { return cmp.Compare(stepOrder[a.tag()], stepOrder[b.tag()]) })
	if err := (Defaults{w}).foresee(steps); err != nil {
		return nil, err
	}
	c := Together{Header: w.head(by)}
	c.Endpoint = seenEndpoint(changes)
	var out []model.ObjectOutcome
	for _, s := range steps {
		c.Steps = append(c.Steps, Step{s.Command})
		out = append(out, s.outcome)
	}
	if size := len(encodeRow(c.Steps)); size > maxStepsSize {
		return nil, model.Errorf(model.CodeTooLarge, "these %s changes take %s bytes, and the limit for one request is %s", grouped(len(steps)), grouped(size), grouped(maxStepsSize))
	}
	if agree != nil {
		if err := agree(out); err != nil {
			return nil, err
		}
	}
	if len(c.Steps) == 0 {
		return nil, nil
	}
	var err error
	if !dry {
		err = w.propose(ctx, c, nil)
	} else if w.o.Store.try(inKeyOrder(c, steps)) != nil {
		err = w.o.Store.try(c) // for the errors in the order of the request
	}
	if err != nil {
		return nil, named(err, steps)
	}
	return out, nil
}

type preparedStep struct {
	Command // nil: there is nothing to do
	at      string
	outcome model.ObjectOutcome
}

var stepOrder = map[tag]int{
	tagCreateCertificate: 1, tagCreateSecurity: 2, tagUpdateSecurity: 3, tagCreateProfile: 4, tagUpdateProfile: 5, tagCreateSubscription: 6, tagReplaceSubscription: 7,
	tagDeleteSubscription: 8, tagDeleteProfile: 9, tagDeleteSecurity: 10, tagDeleteCertificate: 11,
	tagChangeChannel: 0, tagSetDefaults: 0, tagUpdateAccount: 0, tagDeleteChannel: 12, tagHideBuiltIn: 13,
}

// inside puts the fields of an error behind the place of their object.
func inside(place string, err error) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || place == "" {
		return err
	}
	c := *e
	c.Field, c.Fields = "", nil
	for _, v := range e.Violations() {
		c.Fields = append(c.Fields, model.FieldError{Field: at(place, v.Field), Message: v.Message})
	}
	if len(c.Fields) == 0 {
		c.Field = place
	}
	return &c
}

// named replaces the numbers of steps by the places of their objects.
func named(err error, steps []preparedStep) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	c := *e
	c.Fields = slices.Clone(e.Fields)
	for i, f := range c.Fields {
		if n, rest, ok := stepOf(f.Field); ok && n < len(steps) {
			place := steps[n].at
			if rest != "" {
				place = at(place, rest)
			}
			c.Fields[i].Field = place
		}
	}
	return &c
}

// prepare makes the command of a change and seals its secrets.
func (w *Writer) prepare(ctx context.Context, c model.ObjectChange) (preparedStep, error) {
	s := preparedStep{at: c.At, outcome: model.ObjectOutcome{Entity: c.Entity, Account: c.Account, Channel: c.Channel, ID: c.ID}}
	h, o := Header{Seen: c.Seen, AllowArchived: c.AllowArchived}, &s.outcome
	var err error
	switch {
	case c.Endpoint: // see seenEndpoint
	case c.Routing != "":
		old, err := w.o.Store.Account(c.ID)
		return s.unless(UpdateAccount{ID: c.ID, Patch: model.AccountPatch{Routing: model.Some(c.Routing)}}, cmp.Or(old.Routing, model.RoutingAll), c.Routing, err)
	case c.Entity == model.EntityChannel:
		return Channels{w}.step(s, h, c)
	case c.Defaults != nil:
		return Defaults{w}.step(s, *c.Defaults)
	case c.Certificate != nil:
		x := c.Certificate.Certificate
		if x.Secrets, err = w.sealKey(ctx, x, c.Certificate.Key); err != nil {
			return s, err
		}
		s.Command, o.After = CreateCertificate{Certificate: x}, x
	case c.Security != nil:
		x, err := w.sealSecurity(ctx, *c.Security, "")
		if err != nil {
			return s, err
		}
		s.Command, o.After = CreateSecurity{Security: x}, x
	case c.Profile != nil:
		if err := w.allowsProfile(c.Profile, ""); err != nil {
			return s, err
		}
		x, err := w.sealProfile(ctx, *c.Profile, "")
		if err != nil {
			return s, err
		}
		s.Command, o.After = CreateProfile{NewProfile: NewProfile{Profile: x}}, *c.Profile
	case c.Subscription != nil && c.Seen == 0:
		s.Command, o.After = CreateSubscription{Header: h, Subscription: *c.Subscription}, *c.Subscription
	case c.Subscription != nil:
		old, err := w.o.Store.Subscription(c.Account, c.Channel, c.ID)
		now := *c.Subscription
		now.Meta = old.Meta
		return s.unless(ReplaceSubscription{Header: h, Subscription: *c.Subscription}, old, now, err)
	case c.ProfilePatch != nil:
		patch, err := w.sealProfilePatch(ctx, c.Account, c.ID, *c.ProfilePatch)
		if err != nil {
			return s, err
		}
		if patch.SigningSecret.Value.CurrentAt(c.Seen) { // at any other version the step is rejected
			patch.SigningSecret = model.Opt[model.SuppliedSecret]{}
		}
		if err := w.allowsProfilePatch(&patch); err != nil {
			return s, err
		}
		old, err := w.o.Store.Profile(c.Account, c.ID)
		return s.unless(UpdateProfile{Header: h, Account: c.Account, ID: c.ID, Patch: patch}, w.opened(old), w.opened(patch.Apply(old)), err)
	case c.SecurityPatch != nil:
		return w.prepareSecurity(s, h, c)
	default:
		s.Command, o.Before, err = w.deletion(h, c)
	}
	return s, err
}

// unless is the step of a change, unless that leaves the object as it is.
func (s preparedStep) unless(c Command, old, now any, err error) (preparedStep, error) {
	if err == nil && !bytes.Equal(encodeRow(old), encodeRow(now)) {
		s.Command, s.outcome.Before, s.outcome.After = c, old, now
	}
	return s, err
}

func (w *Writer) deletion(h Header, c model.ObjectChange) (Command, any, error) {
	switch c.Entity { //nolint:exhaustive // the others are no part of it
	case model.EntitySubscription:
		old, err := w.o.Store.Subscription(c.Account, c.Channel, c.ID)
		return DeleteSubscription{Header: h, Account: c.Account, Channel: c.Channel, ID: c.ID}, old, err
	case model.EntityProfile:
		old, err := w.o.Store.Profile(c.Account, c.ID)
		return DeleteProfile{Header: h, Account: c.Account, ID: c.ID}, old, err
	case model.EntitySecurity:
		old, err := w.o.Store.Security(c.Account, c.ID)
		return DeleteSecurity{Header: h, Account: c.Account, ID: c.ID}, old, err
	case model.EntityCertificate:
		old, err := w.o.Store.Certificate(c.Account, c.ID)
		return DeleteCertificate{Header: h, Account: c.Account, ID: c.ID}, old, err
	}
	return nil, nil, model.Errorf(model.CodeInternal, "a %s cannot be changed together with others", c.Entity)
}

// prepareSecurity leaves out the secrets that are stored already: they are sealed in
// another way each time, so the state machine could not tell that nothing changes.
func (w *Writer) prepareSecurity(s preparedStep, h Header, c model.ObjectChange) (preparedStep, error) {
	old, err := w.o.Store.Security(c.Account, c.ID)
	if err != nil {
		return s, err
	}
	p := *c.SecurityPatch
	if p.Clear, err = w.unspent(old, p.Clear); err != nil {
		return s, err
	}
	p.Sealed = nil
	plain := patchSecurity(old, p, &model.Violations{})
	same, err := w.stored(old, p.Clear)
	if err != nil {
		return s, err
	}
	// A setting that is bound to other hosts needs all of its secrets again.
	if plain.Type == old.Type && plain.TokenURL == old.TokenURL && slices.Equal(plain.Hosts, old.Hosts) {
		for _, f := range same {
			delete(p.Clear, f)
		}
	}
	if p.Sealed, err = w.sealPatch(c.Account, c.ID, p.Clear); err != nil {
		return s, err
	}
	p.Clear = nil
	u := UpdateSecurity{Header: h, Account: c.Account, ID: c.ID}
	if replacesKey(p) {
		if err := w.keepKey(old, p.Sealed); err != nil {
			return s, err
		}
		u.IfUpdatedIndex = old.UpdatedIndex
	}
	u.Patch = p
	var v model.Violations
	now := patchSecurity(old, p, &v)
	for _, f := range same { // sealed in another way, it would pass for another one
		if _, ok := now.Secrets[f]; ok {
			now.Secrets[f] = old.Secrets[f]
		}
	}
	return s.unless(u, old, now, v.Err())
}

// stored finds the secrets that a setting has already.
func (w *Writer) stored(old model.Security, secrets map[model.SecretField]model.Opt[model.Secret]) (same []model.SecretField, err error) {
	for _, f := range slices.Sorted(maps.Keys(secrets)) {
		sealed, stored := old.Secrets[f]
		if x := secrets[f]; !stored || !x.Set || x.Null {
			continue
		}
		has, err := w.o.Sealer.Open(old.Account, model.EntitySecurity, old.ID, f, sealed)
		if err != nil {
			return nil, sealError(err)
		}
		if has == secrets[f].Value {
			same = append(same, f)
		}
	}
	return same, nil
}
