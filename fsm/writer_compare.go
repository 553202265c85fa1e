package fsm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// maxAsked is for how many pairs of actor and setting a node remembers the last comparison.
const maxAsked = 20_000

// mayCompare returns nil once the actor may learn which secrets of the changes are the stored
// ones: the outcomes of Together tell that, and so do its refusals. CodeLimit: too many have
// differed lately. The changes are of one account.
//
// Matches go through the log too: a right guess among many parallel ones would otherwise be the
// one that is not refused.
func (w *Writer) mayCompare(ctx context.Context, by model.Actor, changes []model.ObjectChange) error {
	if limited, err := w.o.Store.limitsComparisons(by); !limited {
		return err
	}
	c := CompareSecrets{Header: w.head(by)}
	fresh := map[question]fingerprint{}
	for _, change := range changes {
		compare, id := w.compare, change.ID
		switch {
		case change.ProfilePatch != nil:
			compare, id = w.compareProfile, comparedProfile+id
		case change.SecurityPatch == nil:
			continue
		}
		given, differs, err := compare(change)
		if err != nil {
			return inside(change.At, err)
		}
		if q := (question{by.Name, change.Account, id}); given != (fingerprint{}) && !w.asked.repeats(q, given) {
			fresh[q] = given
			c.Account, c.Settings = change.Account, append(c.Settings, Comparison{id, differs})
		}
	}
	if len(fresh) == 0 {
		return nil
	}
	err := w.propose(ctx, c, nil)
	if model.CodeOf(err) == model.CodeUnknownOutcome { // of the count: the changes were not proposed
		return &model.Error{Code: model.CodeUnavailable, Message: "the secrets cannot be compared without a quorum, and nothing was changed: try again", RetryAfter: 1}
	}
	if err == nil {
		w.asked.remember(fresh)
	}
	return err
}

// fingerprint stands for the secrets that a change gives for stored ones; zero: it gives none.
type fingerprint [sha256.Size]byte

// compare reports whether a secret of a change would replace another one.
func (w *Writer) compare(c model.ObjectChange) (given fingerprint, differs bool, _ error) {
	old, err := w.o.Store.Security(c.Account, c.ID)
	if err != nil {
		return given, false, err
	}
	secrets := maps.Clone(c.SecurityPatch.Clear)
	maps.DeleteFunc(secrets, func(f model.SecretField, x model.Opt[model.Secret]) bool {
		_, stored := old.Secrets[f]
		return !stored || !x.Set || x.Null
	})
	if len(secrets) == 0 {
		return given, false, nil
	}
	h := sha256.New()
	for _, f := range slices.Sorted(maps.Keys(secrets)) {
		fmt.Fprintf(h, "%q%q", f, secrets[f].Value.Reveal())
	}
	if secrets, err = w.unspent(old, secrets); err != nil {
		return given, false, err
	}
	same, err := w.stored(old, secrets)
	return fingerprint(h.Sum(nil)), len(same) < len(secrets), err
}

// compareProfile is compare for the signing secret and the secret headers of a profile.
func (w *Writer) compareProfile(c model.ObjectChange) (given fingerprint, differs bool, _ error) {
	old, err := w.o.Store.Profile(c.Account, c.ID)
	if err != nil {
		return given, false, err
	}
	var asked []string
	if signing := c.ProfilePatch.SigningSecret; signing.Set {
		asked, differs = append(asked, signing.Value.Plain.Reveal()), !signsWith(w.o.Sealer, old, signing.Value.Plain)
	}
	headers := func(now, had, shown map[string]string) {
		for _, name := range slices.Sorted(maps.Keys(now)) {
			if shown[name] == model.SecretMask && now[name] != model.SecretMask {
				asked, differs = append(asked, name, now[name]), differs || now[name] != had[name]
			}
		}
	}
	masked := old.Masked()
	headers(c.ProfilePatch.Headers.Value, w.opened(old).Headers, masked.Headers)
	headers(c.ProfilePatch.ComputedHeaders.Value, old.ComputedHeaders, masked.ComputedHeaders)
	if len(asked) == 0 {
		return given, false, nil
	}
	return sha256.Sum256(fmt.Appendf(nil, "%q", asked)), differs, nil
}

// limitsComparisons is false for actors that may see the secrets anyway.
func (s *Store) limitsComparisons(by model.Actor) (bool, error) {
	return read(s, func(tx *bbolt.Tx) bool {
		t := txn{tx: tx, head: Header{By: by}}
		limited := !t.mayReveal()
		if id, ok := strings.CutPrefix(by.Name, actorPortal); ok && limited {
			l, _ := portalLink(tx, id)
			return !model.ScopeSecurityReveal.Allows(l.Scopes)
		}
		return limited
	})
}

// question is an actor's comparison with the secrets of a setting.
type question struct{ actor, account, setting string }

// lastAsked has the last comparison that each actor was allowed for each setting. Repeating it
// tells nothing new, so it is not counted or refused: the guesses of others do not stop a job
// that plans the same file again and again.
type lastAsked struct {
	*lru.Cache[question, fingerprint]
}

func newLastAsked() lastAsked {
	c, _ := lru.New[question, fingerprint](maxAsked) // fails only for a size below 1
	return lastAsked{c}
}

// repeats reports whether given is what was asked last. If not, that is forgotten.
func (a lastAsked) repeats(q question, given fingerprint) bool {
	last, _ := a.Get(q)
	if last != given {
		a.Remove(q)
	}
	return last == given
}

func (a lastAsked) remember(all map[question]fingerprint) {
	for q, given := range all {
		a.Add(q, given)
	}
}
