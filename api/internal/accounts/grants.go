package accounts

import (
	"fmt"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// grant refuses scopes that are not known and scopes that the caller may not
// give: nobody can make credentials that can do more than the caller.
//
// INV api-no-escalation: no credentials are made or changed to reach further than those of
// the caller: by scopes, addresses or dates.
func grant(c *rest.Caller, in []string, v *model.Violations) ([]model.Scope, error) {
	out := make([]model.Scope, 0, len(in))
	seen := map[string]bool{}
	var lacking error
	for i, name := range in {
		sc := model.Scope(name)
		switch {
		case !sc.Known():
			v.Add(rest.ItemPath("scopes", i), "is not a valid scope")
		case seen[name]:
			v.Add(rest.ItemPath("scopes", i), "is given twice")
		case !sc.MayGrant(c.Scopes):
			lacking = &model.Error{Code: model.CodeForbidden, Field: rest.ItemPath("scopes", i), Message: "cannot be granted, because the caller does not have this scope"}
		}
		seen[name] = true
		out = append(out, sc)
	}
	if !v.Empty() {
		return nil, v.Err()
	}
	return out, lacking
}

// holds refuses to touch credentials that can do more than the caller: who
// sets the password of a stronger user becomes that user.
func holds(c *rest.Caller, scopes []model.Scope) error {
	for _, sc := range scopes {
		if !sc.MayGrant(c.Scopes) {
			return model.Errorf(model.CodeForbidden, "these credentials have the scope %s, which the caller does not have: the caller can only disable or delete them", sc)
		}
	}
	return nil
}

// reachOf is what the credentials of the caller open, as far as this node knows. The
// state machine looks again when the change is made.
func reachOf(c *rest.Caller, config rest.ConfigReader) (model.Reach, error) {
	if c.KeyID != "" {
		k, err := config.Key(c.KeyID)
		if err != nil {
			return model.Reach{}, rest.UnauthorizedUnlessUnavailable(err)
		}
		return k.Reach(), nil
	}
	u, err := config.User(c.Username)
	if err != nil {
		return model.Reach{}, rest.UnauthorizedUnlessUnavailable(err)
	}
	return u.Reach(), nil
}

// gives refuses credentials that would reach further than those of the caller.
// before is what they could do already, which is left to them; nil: nothing, as
// they are new.
func gives(by model.Reach, before *model.Reach, after model.Reach) error {
	if before != nil && !after.Widens(*before) {
		return nil
	}
	refuse := func(field, format string, args ...any) error {
		return &model.Error{Code: model.CodeForbidden, Field: field, Message: fmt.Sprintf(format, args...)}
	}
	switch by.Denies(after) {
	case model.ReachScopes:
		return refuse("scopes", "must not contain a scope that the caller does not have")
	case model.ReachCIDRs:
		return refuse("cidrs", "must be within the address ranges of the caller's own key")
	case model.ReachExpiresAt:
		return refuse("expiresAt", "must not be later than the expiry of the caller's own key, %s", by.ExpiresAt.UTC().Format(time.RFC3339))
	}
	return nil
}

// givesUser is gives for a user, who signs in from any address and has no end.
func givesUser(by model.Reach, before *model.Reach, after model.Reach) error {
	err := gives(by, before, after)
	if err == nil || by.Denies(after) == model.ReachScopes {
		return err
	}
	return model.Errorf(model.CodeForbidden, "users can sign in from any address and do not expire, so a key with address ranges or an expiry date cannot create or change them: use a key that has neither")
}
