package rest

import (
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// MaxLeaderless is how long after its last contact with a leader a node trusts its copy of the
// credentials with payloads and secrets.
const MaxLeaderless = time.Minute

// confidentialScopes open payloads, the bodies of requests and responses, or secrets.
var confidentialScopes = []model.Scope{model.ScopeEventsRead, model.ScopeEventsTest, model.ScopeSigningReveal}

// Confidential reports whether the route is closed on a node without a recent leader. Routes of other
// scopes return a secret only after a write, which needs a leader anyway.
func (rt *Route) Confidential() bool {
	return slices.Contains(confidentialScopes, rt.Scope) && !rt.NoPayloads
}

// Leaderless reports whether this node may have missed a revocation for more than MaxLeaderless.
// Before its first leader, it may have been away for any time.
func (r *Request) Leaderless() bool {
	age, known := r.router.o.Cluster.StateAge()
	return !known || age > MaxLeaderless
}

// requireLeader refuses a confidential route unless this node has had a leader lately, or reaches one now.
//
// INV api-leaderless-shows-nothing: a node that has had no leader for MaxLeaderless serves no
// payloads or secrets.
func (r *Request) requireLeader() error {
	if r.Route.Confidential() && r.Leaderless() && r.CatchUp() != nil {
		return errLeaderless
	}
	return nil
}

var errLeaderless = model.Errorf(model.CodeUnavailable, "this node has had no leader for over a minute, or none since it started, "+
	"so it cannot tell whether your credentials were revoked and shows no payloads or secrets: use another node, or restore the quorum")

// MayReveal reports whether a read of the configuration may include its secrets.
func (r *Request) MayReveal() bool {
	if !model.ScopeSecurityReveal.Allows(r.Caller.Scopes) {
		return false
	}
	return !r.Leaderless() || r.Query.Get(ParamConsistency) != "stale" && r.Recheck(model.ScopeSecurityReveal) == nil
}
