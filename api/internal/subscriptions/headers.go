package subscriptions

import (
	"maps"
	"slices"

	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// hasMasks reports whether a header of the request stands for the stored one.
func (p *profileIn) hasMasks() bool {
	values := slices.AppendSeq(slices.Collect(maps.Values(p.Headers.Value)), maps.Values(p.ComputedHeaders.Value))
	return slices.Contains(values, model.SecretMask)
}

// unmasked replaces each mask among the given headers by what is stored under its name. For a sealed
// header that is the mask again, which the writer resolves.
//
// INV api-mask-is-no-value: a mask keeps the stored header, and is refused where there is none.
func unmasked(given model.Opt[map[string]string], stored map[string]string, at string, v *model.Violations) model.Opt[map[string]string] {
	given.Value = maps.Clone(given.Value)
	for _, name := range slices.Sorted(maps.Keys(given.Value)) {
		if given.Value[name] != model.SecretMask {
			continue
		}
		if value, ok := stored[name]; ok {
			given.Value[name] = value
		} else {
			v.Add(strictjson.Join(at, name), model.MsgMaskedHeader)
		}
	}
	return given
}
