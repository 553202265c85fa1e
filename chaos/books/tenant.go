package books

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// firstLook and lastLook bound the pause between two looks at something that is awaited.
	firstLook = 50 * time.Millisecond
	lastLook  = time.Second
	// awaitFor is how long belfry has, without a fault, for anything that is awaited.
	awaitFor = 20 * time.Second
	// lateFor bounds the wait for the end of a fault that may hold a request back.
	lateFor = 30 * time.Second

	platform  = "books-platform" // an account, and the path of its webhook
	failing   = "destination.failing"
	recovered = "destination.recovered"
	died      = "delivery.dead"
)

// errAstray ends the use of an account that the model no longer describes: after a finding, or
// when a fault has cost some of its history.
var errAstray = errors.New("the model has lost track of the account")

// tenant is the client of an account whose webhooks are in the inbox.
type tenant struct {
	client

	world  *world
	inbox  *inbox
	name   string
	opened time.Time
}

// admin returns the same with the admin key.
func (t *tenant) admin() *tenant {
	a := *t
	a.key = t.o.AdminKey
	return &a
}

func (t *tenant) url(path string) string { return t.o.Webhooks + inboxPath + path }

// open makes the account, with a webhook of its name for notices: its own, or for the platform those of all.
func (t *tenant) open(ctx context.Context, name string) error {
	t.name, t.who, t.opened = name, name, time.Now()
	scopes := []string{"subscriptions:manage", "events:write", "events:read", "events:erase"}
	s := object{"subscriptionId": notices, "events": []string{failing, recovered}, "profile": object{
		"profileId": notices, "webhook": object{"notifyUrl": t.url(name)}, "ordering": "STRICT",
		"retry": object{"policy": "custom", "schedule": slices.Repeat([]int{2}, 20)},
	}}
	if name == platform {
		scopes, s["allAccounts"] = append(scopes, "admin:events"), true
	}
	if err := t.admin().create(ctx, post(accountsPath, object{"accountId": name, "name": name})); err != nil {
		return err
	}
	var key struct{ Key string }
	if err := t.admin().do(ctx, post(accountsPath+"/"+name+"/keys", object{"name": "books", "scopes": scopes}), &key); err != nil {
		return err
	}
	t.key = key.Key
	return t.change(ctx, post(subscriptionsPath+systemChannel, s))
}

// write is insist for a request that must not take effect after the next one. A try with an unknown
// outcome may be held up for as long as its fault lasts, so that is waited for.
func (t *tenant) write(ctx context.Context, r request) (a answer, unknown int) {
	for {
		if a = t.try(ctx, r); a.unknown() && !a.unsent {
			unknown++
			for t.world.lasts(a.answered) && time.Since(a.answered) < lateFor && ctx.Err() == nil {
				job.Sleep(ctx, retryPause)
			}
		}
		if !a.unavailable() || !job.Sleep(ctx, retryPause) {
			return a, unknown
		}
	}
}

// change writes to the configuration.
func (t *tenant) change(ctx context.Context, r request) error {
	a, unknown := t.write(ctx, r)
	if unknown > 0 && (a.status == http.StatusNotFound || a.exists()) {
		return nil
	}
	return a.into(nil)
}

func (t *tenant) changeAccount(ctx context.Context, fields object) error {
	return t.admin().change(ctx, put(accountsPath+"/"+t.name, fields))
}

func (t *tenant) rename(ctx context.Context) error {
	return t.changeAccount(ctx, object{"name": t.name + pick(t.rng, " Ltd", " Inc", " AG", " SA", " Oy")})
}

// disturbed reports whether there has been a fault since a time, or so shortly before that work may still be moving.
func (t *tenant) disturbed(since time.Time) bool {
	defer t.world.lock()()
	since = since.Add(-t.o.Durable)
	return t.world.disturbed(since, time.Now()) || since.Before(t.world.reached)
}

// hold makes a finding unless ok, and then returns errAstray.
func (t *tenant) hold(ok bool, rule Rule, format string, args ...any) error {
	defer t.world.lock()()
	t.world.judged++
	if ok {
		return nil
	}
	t.world.find(rule, t.name, format, args...)
	return errAstray
}

// await repeats look until that returns nothing amiss. If it goes on doing so, that is a finding.
func (t *tenant) await(ctx context.Context, rule Rule, look func() (amiss string, err error)) error {
	for began, wait := time.Now(), firstLook; ; wait = min(2*wait, lastLook) {
		amiss, err := look()
		if err != nil {
			return err
		}
		overdue := time.Since(began) > awaitFor && !t.disturbed(time.Now().Add(-awaitFor))
		if amiss == "" || overdue || !job.Sleep(ctx, wait) {
			return t.hold(amiss == "", rule, "after %v, %s", time.Since(began).Round(time.Second), amiss)
		}
	}
}

// list reads all pages of a list.
func (t *tenant) list(ctx context.Context, path, query string) (listing, error) {
	l, _, err := readPages(path, query, func(r request) answer {
		a, _ := t.insist(ctx, r)
		return a
	})
	return l, err
}

// inTurn runs steps until one fails.
func inTurn(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// unlessAstray drops errAstray, whose cause is reported or excused.
func unlessAstray(err error) error {
	if errors.Is(err, errAstray) {
		return nil
	}
	return err
}

func stopped(stop <-chan struct{}) bool {
	select {
	case <-stop:
		return true
	default:
		return false
	}
}
