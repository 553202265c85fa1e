package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"example.com/belfry/chaos/history"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// simGrown bounds the subscriptions of channelGrowing.
const simGrown = 12

// simResources is how many profiles the clients of resources share.
const simResources = 3

// resource is a request about one of them, whose value is its URL. The history
// of each must be one that a single copy could have.
func resource(kind string, i, value int) simRequest {
	id := fmt.Sprint("lin-", i)
	url := fmt.Sprintf("https://%s.example.org/%d", id, value)
	r := simRequest{kind: kind, key: id, in: history.Config{Account: "acme", Group: id}}
	switch kind {
	case history.ProfileCreate:
		r.in.Profile = &history.Profile{URL: url}
		r.do = func(ctx context.Context, n *simNode) error {
			p := simProfile("acme", id)
			p.URL = url
			_, err := n.writer.CreateProfile(ctx, job.System, model.ProfileDraft{Profile: p})
			return err
		}
	case history.ProfilePut:
		r.in.Profile = &history.Profile{URL: url, Set: []string{"url"}}
		r.do = func(ctx context.Context, n *simNode) error {
			_, err := n.writer.UpdateProfile(ctx, job.System, "acme", id, model.ProfilePatch{URL: model.Some(url)})
			return err
		}
	case history.ProfileDelete:
		r.do = func(ctx context.Context, n *simNode) error {
			_, err := n.writer.DeleteProfile(ctx, job.System, "acme", id)
			return err
		}
	default:
		r.do = linearize
		r.read = func(n *simNode) (history.State, error) {
			p, err := n.store.Profile("acme", id)
			if model.CodeOf(err) == model.CodeNotFound {
				return history.State{Absent: true}, nil
			}
			return history.State{Profile: &history.Profile{URL: p.URL}}, err
		}
	}
	return r
}

func linearize(ctx context.Context, n *simNode) error {
	return n.cluster.Group(groupConfig).Linearize(ctx)
}

// share is a client that creates, changes, reads and deletes resources, each at
// any node.
func (l *simLoad) share(process string, rng *rand.Rand) {
	for l.sleep(l.s.knobs.between(rng, 50, 350)) {
		kind := []string{
			history.ProfileCreate, history.ProfilePut, history.ProfilePut, history.ProfileGet, history.ProfileGet, history.ProfileGet, history.ProfileDelete,
		}[rng.IntN(7)]
		_ = l.s.ask(process, l.s.anyNode(rng), resource(kind, rng.IntN(simResources), int(l.value.Add(1))), false) // the history has it
	}
}

// grow makes one subscription after another, each with a profile of its own.
func (l *simLoad) grow(process string, rng *rand.Rand) {
	for ; l.grown < simGrown && l.sleep(time.Duration(200+rng.IntN(2500))*time.Millisecond); l.grown++ {
		for _, account := range simAccounts {
			r := subscribing(account, channelGrowing, "DELIVERY", fmt.Sprint("grown-", l.grown), fmt.Sprint("ok-grown-", l.grown), true)
			if done, _ := l.insist(process, rng, r); !done {
				return
			}
		}
	}
}

// pass makes and deletes a subscription whose webhook fails, again and again:
// what it is owed by then is dropped.
func (l *simLoad) pass(process string, rng *rand.Rand) {
	for l.sleep(time.Duration(100+rng.IntN(1000)) * time.Millisecond) {
		done, _ := l.insist(process, rng, subscribing("acme", channelPassing, "DELIVERY", "passing", "dead-1", false))
		if !done || !l.sleep(time.Duration(rng.IntN(3000))*time.Millisecond) {
			return
		}
		if done, _ = l.insist(process, rng, simRequest{
			kind: history.SubscriptionDelete, key: "passing", in: history.Config{Account: "acme", Channel: channelPassing}, done: model.CodeNotFound,
			do: func(ctx context.Context, n *simNode) error {
				_, err := n.writer.DeleteSubscription(ctx, job.System, "acme", channelPassing, "passing")
				return err
			},
		}); !done {
			return
		}
	}
}

// revive enables the profiles that 410 has disabled, again and again.
func (l *simLoad) revive(process string, rng *rand.Rand) {
	for l.sleep(time.Duration(1000+rng.IntN(4000)) * time.Millisecond) {
		for _, account := range simAccounts {
			_ = l.s.ask(process, l.s.anyNode(rng), enabling(account, "gone-1", true), false) // tried again soon
		}
	}
}

// enabling enables or disables a profile.
func enabling(account, profile string, on bool) simRequest {
	in := history.Config{Account: account, Profile: &history.Profile{Set: []string{"enabled"}}}
	if !on {
		in.Revocations = []history.Revocation{{Dest: profile, All: true}}
	}
	return simRequest{kind: history.ProfilePut, key: profile, in: in, do: func(ctx context.Context, n *simNode) error {
		_, err := n.writer.UpdateProfile(ctx, job.System, account, profile, model.ProfilePatch{Enabled: model.Some(on)})
		return err
	}}
}

// channelTangled has the subscriptions of tangle.
const channelTangled = "WEB_PUSH"

// tangle makes and deletes objects that refer to each other. There are so few
// names that most of it meets what others do; whether the hierarchy is whole is
// seen in the state (I5).
func (l *simLoad) tangle(_ string, rng *rand.Rand) {
	for l.sleep(l.s.knobs.between(rng, 50, 450)) {
		n := l.s.anyNode(rng)
		err := n.at(l.s.t.Context(), func(ctx context.Context) error { return n.tangle(ctx, rng) })
		switch model.CodeOf(err) { //nolint:exhaustive // nothing else may come
		case "", model.CodeExists, model.CodeNotFound, model.CodeInUse, model.CodeUnavailable, model.CodeUnknownOutcome,
			model.CodeInvalid: // the object that is referred to does not exist
		default:
			l.s.t.Errorf("hierarchy at %s: %v", n.id, err)
		}
	}
}

func (n *simNode) tangle(ctx context.Context, rng *rand.Rand) (err error) {
	const account = "bolt"
	security, profile, sub := fmt.Sprint("t-sec-", rng.IntN(2)), fmt.Sprint("t-prof-", rng.IntN(3)), fmt.Sprint("t-sub-", rng.IntN(2))
	credentials := model.SecurityDraft{
		Security: model.Security{Account: account, ID: security, Type: model.CredentialsBasic, Username: "u"},
		Clear:    map[model.SecretField]model.Secret{model.FieldPassword: model.NewSecret("p")},
	}
	referring := simProfile(account, profile)
	switch rng.IntN(9) {
	case 0:
		_, err = n.writer.CreateSecurity(ctx, job.System, credentials)
	case 1:
		_, err = n.writer.CreateProfile(ctx, job.System, model.ProfileDraft{Profile: referring, Security: &credentials})
	case 2:
		referring.SecurityID = security
		_, err = n.writer.CreateProfile(ctx, job.System, model.ProfileDraft{Profile: referring})
	case 3:
		_, err = n.writer.UpdateProfile(ctx, job.System, account, profile, model.ProfilePatch{SecurityID: model.Some(security)})
	case 4:
		err = subscribing(account, channelTangled, "DELIVERY", sub, profile, false).do(ctx, n)
	case 5:
		err = subscribing(account, channelTangled, "DELIVERY", sub, profile, true).do(ctx, n)
	case 6:
		_, err = n.writer.DeleteSecurity(ctx, job.System, account, security)
	case 7:
		_, err = n.writer.DeleteProfile(ctx, job.System, account, profile)
	case 8:
		_, err = n.writer.DeleteSubscription(ctx, job.System, account, channelTangled, sub)
	}
	return err
}
