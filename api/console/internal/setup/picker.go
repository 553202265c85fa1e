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

// suggestions are what js/picker.js shows below a field.
type suggestions struct {
	Options []web.Option
	Total   int
}

// picker makes the screen that searches a whole list for what was typed.
func picker[T any](of func(T) web.Option, search func(*web.Visit, string, client.Read) (client.Page[T], error)) func(*web.Visit) (*web.Answer, error) {
	return func(v *web.Visit) (*web.Answer, error) {
		p, err := search(v, v.Query("q"), client.Read{Size: web.PickedMost})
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

// choice is what there is to choose from.
type choice struct {
	Options []web.Option
	// Typed: there are more than Options, so that a picker searches for the id.
	Typed bool
}

// Asking are the options of a select that has no default. Where there are several, the first
// asks for a choice: a browser sends it when nobody has made one.
func (c choice) Asking(text string) []web.Option {
	if len(c.Options) < 2 {
		return c.Options
	}
	return append([]web.Option{{Value: "", Label: text}}, c.Options...)
}

// choiceOf offers the first page of a list, and what is chosen already.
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
