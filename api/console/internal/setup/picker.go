package setup

import (
	"net/url"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func pickerScreens() []web.Screen {
	const read = model.ScopeSubscriptionsRead
	return []web.Screen{
		{Path: "/pick/profiles", Scope: read, Get: picker(web.ProfileOption, func(v *web.Visit, q string, r client.Read) (client.Page[client.Profile], error) {
			return v.API.Profiles(v.Ctx(), client.ProfileFilter{Search: q}, r)
		})},
		{Path: "/pick/authentication", Scope: read, Get: picker(securityOption, func(v *web.Visit, q string, r client.Read) (client.Page[client.Security], error) {
			return v.API.SecuritySettings(v.Ctx(), client.SecurityFilter{Search: q}, r)
		})},
		{Path: "/pick/certificates", Scope: read, Get: picker(certificateOption, func(v *web.Visit, q string, r client.Read) (client.Page[client.Certificate], error) {
			return v.API.Certificates(v.Ctx(), url.Values{"search": {q}}, r)
		})},
	}
}

// suggestions are the options that the kit's js/picker.js shows below a field.
type suggestions struct {
	Options []web.Option
	Total   int
}

// picker returns a handler that searches a whole list for the typed text and answers with suggestions.
func picker[T any](of func(T) web.Option, search func(*web.Visit, string, client.Read) (client.Page[T], error)) func(*web.Visit) (*web.Answer, error) {
	return func(v *web.Visit) (*web.Answer, error) {
		p, err := search(v, v.Query("q"), client.Read{Size: web.MaxChoices})
		if err != nil {
			return nil, err
		}
		return v.JSON(suggestions{choiceOf(p, "", of).Options, p.Paging.TotalResults}), nil
	}
}

func securityOption(s client.Security) web.Option {
	return web.Option{Value: s.AuthID, Label: s.AuthID + " · " + s.Type}
}

func certificateOption(c client.Certificate) web.Option {
	return web.Option{Value: c.CertificateID, Label: c.CertificateID + " · " + c.Status}
}

// choice holds the options of a field that selects an object.
type choice struct {
	Options []web.Option
	// Typed reports whether there are more objects than Options, in which case the field is a
	// picker that searches for the ID.
	Typed bool
}

// Asking returns the options of a select that has no default. If there are several, it puts an
// empty option labelled text first, because a browser submits the first option when the user has
// chosen none.
func (c choice) Asking(text string) []web.Option {
	if len(c.Options) < 2 {
		return c.Options
	}
	return append([]web.Option{{Value: "", Label: text}}, c.Options...)
}

// choiceOf returns a choice of the first page of a list, plus the value that is already chosen.
func choiceOf[T any](p client.Page[T], chosen string, of func(T) web.Option) choice {
	var c choice
	for _, it := range p.Results {
		c.Options = append(c.Options, of(it))
	}
	c.Typed = p.Paging.TotalResults > len(p.Results)
	if chosen != "" && !web.HasOption(c.Options, chosen) {
		c.Options = append(c.Options, web.Option{Value: chosen, Label: chosen})
	}
	return c
}
