package rest

import (
	"context"
	"errors"
	"time"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

const (
	// subjectLooks is how often a second this node is brought up to date for
	// one key or user that it does not know, and nodeLooks for all of them
	// together: who sends invented keys must not keep the leader busy. Beyond
	// that what this node has decides, if it is fresh.
	subjectLooks = 1
	nodeLooks    = 20
	// lookTimeout is how long it may take; followers lag by milliseconds.
	lookTimeout = 500 * time.Millisecond
)

// StateIsFresh reports whether the local state has every change that was acknowledged on any node.
func (r *Request) StateIsFresh() bool { return r.router.Auth.newcomers.cluster.Fresh() }

// Refresh brings a node that changes have passed over up to date, and checks the
// credentials again, which one of them may have revoked.
func (r *Request) Refresh() error {
	if r.router.o.Cluster.Fresh() {
		return nil
	}
	ctx, err := r.router.o.Cluster.Refresh(r.Context())
	if err != nil {
		return err
	}
	r.HTTP = r.HTTP.WithContext(ctx)
	acting := r.Caller // maybe in another account
	err = r.router.Auth.authenticate(r)
	r.Caller = acting
	return err
}

// errCannotTell is the answer to credentials that may be valid in a state that this node
// does not have.
func errCannotTell() error {
	e := &model.Error{
		Code: model.CodeUnavailable, Message: "this node cannot verify the credentials because it cannot reach the leader right now: try again, or use another node", RetryAfter: 1,
	}
	return e.WithCause(errNotKnown)
}

// errNotKnown is what a check of proven returns for a password or token that fits nothing here.
var errNotKnown = errors.New("the credentials are not known")

// newcomers finds keys and users that were made on another node just now.
type newcomers struct {
	reader    ConfigReader
	cluster   Cluster
	each, all *fairshare.Buckets
}

func newNewcomers(o Options) *newcomers {
	return &newcomers{
		reader: o.Reader, cluster: o.Cluster,
		each: fairshare.NewBuckets(fairshare.BucketOptions{Quota: subjectLooks, Seconds: 1, Size: maxRateBuckets, Now: o.Now}),
		all:  fairshare.NewBuckets(fairshare.BucketOptions{Quota: nodeLooks, Seconds: 1, Size: 1, Now: o.Now}),
	}
}

func (n *newcomers) key(ctx context.Context, id string) (model.Key, error) {
	return known(ctx, n, "key:"+id, func() (model.Key, error) { return n.reader.Key(id) })
}

// user finds a user as of the change at index since, or a later one. When this
// node cannot get that far, what it has decides.
func (n *newcomers) user(ctx context.Context, name string, since uint64) (model.User, error) {
	u, err := known(ctx, n, "user:"+name, func() (model.User, error) {
		u, err := n.reader.User(name)
		if err == nil && u.UpdatedIndex < since {
			err = model.Errorf(model.CodeNotFound, "this node has an earlier state of the user")
		}
		return u, err
	})
	if err != nil && u.Username != "" {
		return u, nil
	}
	return u, err
}

// known looks a subject up, and once more after this node was brought up to
// date when it does not know it. CodeUnavailable: it could not be, so the
// subject may be one that was made elsewhere.
//
// INV api-unknown-keys-bounded: credentials that are not known cost the leader no more than nodeLooks
// rounds a second and node.
func known[T any](ctx context.Context, n *newcomers, subject string, look func() (T, error)) (T, error) {
	got, err := look()
	//mutant:newcomers-refused
	if model.CodeOf(err) != model.CodeNotFound {
		return got, err
	}
	switch asked, current := n.catchUp(ctx, subject); {
	case current:
		return look()
	case asked || !n.cluster.Fresh():
		return got, errCannotTell()
	}
	return look() // it may have become fresh since the first look
}

// proven runs a check of credentials, and once more after a node that is not fresh was
// brought up to date: they may have been enabled or changed elsewhere. If it cannot be, a
// refusal stands, except errNotKnown on a node that has not caught up since its start.
//
// INV api-401-only-when-known: a node that has not caught up refuses only credentials that it knows.
func proven[T any](ctx context.Context, n *newcomers, subject func() string, check func() (T, error)) (T, error) {
	got, err := check()
	if code := model.CodeOf(err); code == model.CodeUnavailable || code != model.CodeUnauthorized && !errors.Is(err, errNotKnown) {
		return got, err
	}
	if !n.cluster.Fresh() {
		if _, current := n.catchUp(ctx, "refused:"+subject()); current {
			got, err = check()
		} else if errors.Is(err, errNotKnown) && !n.caughtUp() {
			return got, errCannotTell()
		}
	}
	if errors.Is(err, errNotKnown) {
		return got, Unauthorized()
	}
	return got, err
}

// catchUp asks the leader for the sake of a subject, unless that was done too often.
func (n *newcomers) catchUp(ctx context.Context, subject string) (asked, current bool) {
	if n.each.Take(subject) > 0 || n.all.Take("") > 0 {
		return false, false
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	return true, n.cluster.Linearize(ctx) == nil
}

// caughtUp reports whether this node has caught up with a leader since its start.
func (n *newcomers) caughtUp() bool {
	_, known := n.cluster.StateAge()
	return known
}
