package advice

import (
	"context"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// Unfinished is the last warning of a review that has run out of time.
const Unfinished = "not all objects were checked for warnings, because that takes too long: see their pages in the console"

// Config reads the stored configuration. What cannot be read was deleted meanwhile, and gets no warning.
type Config interface {
	Account(id string) (model.Account, error)
	Certificate(account, id string) (model.Certificate, error)
	Profile(account, id string) (model.Profile, error)
	Subscription(account, channel, id string) (model.Subscription, error)
	ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error)
}

// Ref names an object of the account. One with model.EntityAccount stands for a new routing.
type Ref struct {
	Entity      model.Entity
	Channel, ID string
}

// Review finds the warnings of one request.
type Review struct {
	Config    Config
	Account   string
	Catalogue *model.Catalogue
	Now       time.Time
	// Warn takes a warning, which may repeat an earlier one.
	Warn func(string)

	planned map[Ref]any // nil for a deleted object
}

// Run reviews changes, which need not be stored yet, and then the stored objects in named. It
// stops when ctx ends. Since a response has room for few warnings, those that are often meant come last.
func (v *Review) Run(ctx context.Context, changes []model.ObjectOutcome, named []Ref) {
	v.planned = map[Ref]any{}
	var refs []Ref
	for _, o := range changes {
		ref := Ref{o.Entity, o.Channel, o.ID}
		refs, v.planned[ref] = append(refs, ref), o.After
	}
	for _, ref := range named {
		if _, changed := v.planned[ref]; !changed {
			refs = append(refs, ref)
		}
	}
	var subs []model.Subscription
	var profiles []model.Profile
	rerouted, seen := false, map[string]bool{}
	for i := 0; i < len(refs) && ctx.Err() == nil; i++ {
		switch x := v.object(refs[i]).(type) {
		case model.Routing:
			rerouted = x == model.RoutingBest
		case model.Subscription:
			v.subscription(x)
			subs, refs = append(subs, x), append(refs, Ref{Entity: model.EntityProfile, ID: x.ProfileID})
		case model.Profile:
			if !seen[x.ID] {
				v.warn("profile "+x.ID, model.ResponseRegexWarning(x.ResponseRegex))
				v.certificates(x)
				profiles, seen[x.ID] = append(profiles, x), true
			}
		}
	}
	v.warnOfShadowed(ctx, subs, rerouted)
	for _, p := range profiles {
		if word, effect := Halt(p.Disabled, p.DisabledReason != "", p.Paused, p.KeptUntil); word != "" {
			v.warn("profile "+p.ID, "it is "+word+". "+effect)
		}
	}
	if ctx.Err() != nil {
		v.Warn(Unfinished)
	}
}

// object returns an object as it is after the changes, or nil.
func (v *Review) object(ref Ref) any {
	x, changed := v.planned[ref]
	var err error
	switch {
	case changed, ref.ID == "":
	case ref.Entity == model.EntitySubscription:
		x, err = v.Config.Subscription(v.Account, ref.Channel, ref.ID)
	case ref.Entity == model.EntityProfile:
		x, err = v.Config.Profile(v.Account, ref.ID)
	case ref.Entity == model.EntityCertificate:
		x, err = v.Config.Certificate(v.Account, ref.ID)
	case ref.Entity == model.EntityAccount:
		var a model.Account
		a, err = v.Config.Account(v.Account)
		x = a.Routing
	}
	if err != nil {
		return nil
	}
	return x
}

func (v *Review) warn(subject, text string) {
	if text != "" {
		v.Warn(subject + ": " + strings.ToLower(text[:1]) + text[1:])
	}
}

func subjectOf(s *model.Subscription) string { return "subscription " + s.Channel + "/" + s.ID }

func (v *Review) subscription(s model.Subscription) {
	v.warn(subjectOf(&s), NeverMatches(s.Keywords))
	c, _ := v.Catalogue.Channel(s.Channel)
	if c.Declared.Archived {
		v.warn("channel "+c.Name, "it is archived, so its subscriptions get no new events")
		return
	}
	for _, e := range s.Events {
		if c.Archived(e.Event) {
			v.warn("channel "+c.Name, "the event type "+e.Event+" is archived, so subscriptions that name it no longer get it")
			return
		}
	}
}

func (v *Review) certificates(p model.Profile) {
	if p.Pulls() {
		return
	}
	subject, soon := "profile "+p.ID, v.Now.Add(ExpiringWithin)
	if c, ok := v.object(Ref{Entity: model.EntityCertificate, ID: p.CertificateID}).(model.Certificate); ok {
		if problem := p.CertificateProblem(c, v.Now); problem != "" {
			v.warn(subject, problem.Text(c.ID))
		} else if c.ValidUntil.Before(soon) {
			v.warn("certificate "+c.ID, "it expires on "+c.ValidUntil.UTC().Format(time.DateOnly)+": renew it")
		}
	}
	for _, ca := range p.CACertificates {
		if ca.ValidUntil.Before(soon) {
			v.warn(subject, "caCertificates has a certificate with the expiry date "+ca.ValidUntil.UTC().Format(time.DateOnly)+": replace it")
			return
		}
	}
}
