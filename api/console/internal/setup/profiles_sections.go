package setup

import (
	"cmp"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// usualValues returns a form with the values that a profile shows if nobody has set them: the
// platform's defaults, and else the built-in ones.
func usualValues(d client.ProfileDefaults) *web.Form {
	f := web.NewForm()
	for _, field := range wire.PlainFields {
		f.SetNumber(field.Name, field.Default)
	}
	fillDefaults(f, "", d)
	for name, value := range map[string]string{
		"delivery": string(model.DeliveryPush), "securityMode": modeNone, "webhook.contentType": model.DefaultContentType, "envelope": model.EnvelopeResults,
		"ordering": string(model.OrderingNone), "retry.policy": string(model.RetryInfobip), fieldScheme: scheme.Standard,
	} {
		f.Set(name, cmp.Or(f.Value(name), value))
	}
	return f
}

// Set reports whether one of the named fields has an error, or a value that is not the default. The
// form then neither folds nor hides them (INV console-set-values-shown).
func (p profileFields) Set(names ...string) bool {
	return p.OfDefaults || slices.ContainsFunc(names, func(name string) bool {
		value := p.Form.Value(p.N(name))
		return value != "" && value != p.usual.Value(name) || len(p.Form.Errors(p.N(name))) > 0
	})
}
