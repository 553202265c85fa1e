package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/chaos/history"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Credentials of a simulation are user names with a number. A profile gets
// higher ones all the time: those of its setting change, or it gets another
// setting and the one before is deleted, or none for a while.

// sharedAuth is the setting of the profiles that share one; it only changes.
const sharedAuth = "shared"

var (
	sharingProfiles = []string{"slow-1", "ok-1", "flaky-1"}
	owningProfiles  = []string{"slow-2", "busy-1"}
)

// userName is a version of a credential of a profile. It says whose it is, so
// that it is not taken for that of another.
func userName(account, profile string, version int) string {
	if slices.Contains(sharingProfiles, profile) {
		profile = sharedAuth
	}
	return fmt.Sprintf("%s.%s.%d", account, profile, version)
}

// versionOf is the version in a user name; -1: it is no credential of the profile.
func versionOf(name, account, profile string) int {
	v, err := strconv.Atoi(name[strings.LastIndexByte(name, '.')+1:])
	if err != nil || name != userName(account, profile, v) {
		return -1
	}
	return v
}

// secure gives the profiles their first credentials.
func (s *sim) secure(account string) {
	s.t.Helper()
	for _, r := range newRotators(account) {
		s.config(r.create())
		for _, p := range r.profiles {
			s.config(r.point(p, r.auth))
		}
	}
}

// rotator changes the credentials of one setting or of one profile.
type rotator struct {
	l        *simLoad
	account  string
	profiles []string
	auth     string
	own      bool // the setting may be replaced
	version  int
	settings int
	lost     bool // the profile may have this setting or that, or none
}

func newRotators(account string) []*rotator {
	all := []*rotator{{account: account, profiles: sharingProfiles, auth: sharedAuth, version: 1}}
	for _, p := range owningProfiles {
		all = append(all, &rotator{account: account, profiles: []string{p}, auth: p + "-0", own: true, version: 1})
	}
	return all
}

func (l *simLoad) newRotators() (all []*rotator) {
	for _, account := range simAccounts {
		all = append(all, newRotators(account)...)
	}
	for _, r := range all {
		r.l = l
	}
	return all
}

func (r *rotator) run(process string, rng *rand.Rand) {
	for !r.lost && r.l.sleep(r.l.s.knobs.between(rng, 200, 1500)) {
		if !r.own || rng.IntN(3) > 0 {
			r.version++
			r.l.insist(process, rng, r.change())
		} else {
			r.lost = !r.replace(process, rng)
		}
	}
}

func (r *rotator) security() *history.Security {
	return &history.Security{ID: r.auth, Type: string(model.CredentialsBasic), Version: r.version}
}

// create makes the setting.
func (r *rotator) create() simRequest {
	draft := model.SecurityDraft{
		Security: model.Security{Account: r.account, ID: r.auth, Type: model.CredentialsBasic, Username: userName(r.account, r.profiles[0], r.version)},
		Clear:    map[model.SecretField]model.Secret{model.FieldPassword: model.NewSecret("p")},
	}
	return simRequest{
		kind: history.SecurityCreate, key: r.auth, in: history.Config{Account: r.account, Security: r.security()}, done: model.CodeExists,
		do: func(ctx context.Context, n *simNode) error {
			_, err := n.writer.CreateSecurity(ctx, job.System, draft)
			return err
		},
	}
}

// change gives the setting its version.
func (r *rotator) change() simRequest {
	in := history.Config{Account: r.account, Security: r.security()}
	for _, p := range r.profiles {
		in.Revocations = append(in.Revocations, history.Revocation{Dest: p, Below: r.version})
	}
	name := userName(r.account, r.profiles[0], r.version)
	return simRequest{kind: history.SecurityPut, key: r.auth, in: in, do: func(ctx context.Context, n *simNode) error {
		_, err := n.writer.UpdateSecurity(ctx, job.System, r.account, r.auth, model.SecurityPatch{Username: model.Some(name)})
		return err
	}}
}

// point gives a profile the setting of that name, or none.
func (r *rotator) point(profile, auth string) simRequest {
	in := history.Config{Account: r.account, Profile: &history.Profile{Auth: auth, Set: []string{"auth"}}}
	revokes := history.Revocation{Dest: profile, Below: r.version + 1}
	if auth != "" {
		in.Security = r.security()
		revokes.Below, revokes.Bare = r.version, true
	}
	in.Revocations = []history.Revocation{revokes}
	return simRequest{kind: history.ProfilePut, key: profile, in: in, do: func(ctx context.Context, n *simNode) error {
		_, err := n.writer.UpdateProfile(ctx, job.System, r.account, profile, model.ProfilePatch{SecurityID: model.Some(auth)})
		return err
	}}
}

// replace takes the setting from the profile, deletes it, and gives the profile
// another. false: from some step on nobody knows what the profile has.
func (r *rotator) replace(process string, rng *rand.Rand) bool {
	if done, known := r.l.insist(process, rng, r.point(r.profiles[0], "")); !done || !known {
		return false
	}
	auth := r.auth
	if done, _ := r.l.insist(process, rng, simRequest{
		kind: history.SecurityDelete, key: auth, in: history.Config{Account: r.account}, done: model.CodeNotFound,
		do: func(ctx context.Context, n *simNode) error {
			_, err := n.writer.DeleteSecurity(ctx, job.System, r.account, auth)
			return err
		},
	}); !done || !r.l.sleep(r.l.s.knobs.between(rng, 100, 1000)) {
		return false
	}
	r.renew()
	for _, request := range []simRequest{r.create(), r.point(r.profiles[0], r.auth)} {
		if done, known := r.l.insist(process, rng, request); !done || !known {
			return false
		}
	}
	return true
}

// renew names a setting that the profile never had.
func (r *rotator) renew() {
	r.version++
	r.settings++
	r.auth = fmt.Sprintf("%s-%d", r.profiles[0], r.settings)
}

// resume makes clear again what a profile has, when the cluster is whole and
// nothing is under way.
func (r *rotator) resume() {
	if r.lost {
		r.renew()
		r.l.s.config(r.create())
		r.l.s.config(r.point(r.profiles[0], r.auth))
		r.lost = false
	}
}

// TestSim_cutOff: a node that hears nothing of the others starts nothing when
// its lease has run out, though much is owed by what it knows; nor does one that
// goes on after a pause, until it has heard of them again. What it has not
// heard of meanwhile is that others own its partitions, and that its credentials
// are not in force any more.
//
//test:long
func TestSim_cutOff(t *testing.T) {
	t.Parallel()
	simulate(t, 3, []uint64{1}, func(s *sim) {
		s.knobs.calm = 1
		s.setUp()
		l := s.newLoad(simClients)
		for round, id := range s.ids {
			l.begin(round)
			time.Sleep(5 * time.Second)
			pause, end := round == 1, s.fault(id+" is cut off or paused", false)
			if pause {
				s.node(id).pause()
			} else {
				s.Net.Isolate(id, s.ids...)
			}
			time.Sleep(8 * s.knobs.lease)
			if pause { // it goes on before it can hear anybody
				s.node(id).goOn()
				time.Sleep(s.knobs.lease)
			}
			healed := s.heal()
			end()
			time.Sleep(2 * time.Second)
			l.end()
			s.check(l, round, healed)
		}
	})
}
