package setup

import (
	"context"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// fieldUnused is the checkbox of a confirmation that also deletes objects that become unused.
const fieldUnused = "unused"

// leftovers holds the IDs of the profile and the authentication setting that a deletion leaves
// unused. Either may be empty.
type leftovers struct{ profile, auth string }

// lastUse returns the ID of p's authentication setting if no other profile uses it, and otherwise "".
func (r *reading) lastUse(p client.Profile) (string, error) {
	if authOf(p) == "" {
		return "", nil
	}
	users, err := r.profilesWith(client.ProfileFilter{AuthID: authOf(p)})
	if err != nil || users.Total > 1 {
		return "", err
	}
	return authOf(p), nil
}

func (l leftovers) String() string {
	var names []string
	if l.profile != "" {
		names = append(names, "profile "+l.profile)
	}
	if l.auth != "" {
		names = append(names, "authentication setting "+l.auth)
	}
	return strings.Join(names, " and ")
}

// offer returns the checkbox that deletes the leftovers. Its value holds their IDs, so that only
// the objects named in the confirmation are deleted.
func (l leftovers) offer() web.Option {
	if l == (leftovers{}) {
		return web.Option{}
	}
	return web.Option{Value: l.profile + "/" + l.auth, Label: "Also delete the unused " + l.String()}
}

// leftoversOf parses the submitted value of the checkbox from [leftovers.offer].
func leftoversOf(f *web.Form) (l leftovers) {
	l.profile, l.auth, _ = strings.Cut(f.Value(fieldUnused), "/")
	return l
}

// sweep deletes the leftovers and returns those that could not be deleted. The API refuses to
// delete one that has come into use in the meantime.
func sweep(v *web.Visit, l leftovers) (kept leftovers, err error) {
	del := func(id string, del func(context.Context, string) error) error {
		if id == "" {
			return nil
		}
		if err := del(v.Ctx(), id); model.CodeOf(err) != model.CodeNotFound {
			return err
		}
		return nil
	}
	if err := del(l.profile, v.API.DeleteProfile); err != nil {
		return l, err
	}
	if err := del(l.auth, v.API.DeleteSecurity); err != nil {
		return leftovers{auth: l.auth}, err
	}
	return leftovers{}, nil
}
