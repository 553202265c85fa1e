package setup

import (
	"context"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// fieldUnused is the box of a confirmation that deletes what would be left unused.
const fieldUnused = "unused"

// leftovers are the objects that only a deleted one used. Either may be empty.
type leftovers struct{ profile, auth string }

// lastUse is the authentication setting of p if no other profile uses it.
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

// offer is the box that deletes them. Its value names them, so that nothing is deleted
// but what the question showed.
func (l leftovers) offer() web.Option {
	if l == (leftovers{}) {
		return web.Option{}
	}
	return web.Option{Value: l.profile + "/" + l.auth, Label: "Also delete the unused " + l.String()}
}

// leftoversOf reads the box of offer.
func leftoversOf(f *web.Form) (l leftovers) {
	l.profile, l.auth, _ = strings.Cut(f.Value(fieldUnused), "/")
	return l
}

// sweep deletes the leftovers and returns those that stay. The API refuses to delete
// one that has found a user meanwhile.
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
