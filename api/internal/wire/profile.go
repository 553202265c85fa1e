package wire

import (
	"reflect"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// PlainField is a number or text of a profile that has the same JSON name in [client.Profile]
// and [client.ProfileUpdate].
type PlainField struct {
	model.ProfileField
	shown, update int
}

// PlainFields lists the fields that [model.ProfileFields] marks as Plain.
var PlainFields = plainFields()

// Shown returns the field of p: an int or a string.
func (f PlainField) Shown(p *client.Profile) reflect.Value {
	return reflect.ValueOf(p).Elem().Field(f.shown)
}

// Update returns the field of u, which is a model.Opt.
func (f PlainField) Update(u *client.ProfileUpdate) reflect.Value {
	return reflect.ValueOf(u).Elem().Field(f.update)
}

func plainFields() (all []PlainField) {
	for _, f := range model.ProfileFields() {
		if f.Plain {
			all = append(all, PlainField{f, fieldIndex[client.Profile](f.Name), fieldIndex[client.ProfileUpdate](f.Name)})
		}
	}
	return all
}

// fieldIndex finds a field by its JSON name. A missing one is a programming error.
func fieldIndex[T any](name string) int {
	t := reflect.TypeFor[T]()
	for f := range t.Fields() {
		if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name {
			return f.Index[0]
		}
	}
	panic("wire: " + t.Name() + " lacks the field " + name)
}
