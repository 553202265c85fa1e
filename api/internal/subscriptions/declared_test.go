package subscriptions

import (
	"reflect"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// A member that is added to profiles or credentials has its default in files that do not
// name it, too.
func TestConfiguration_everyMember(t *testing.T) {
	t.Parallel()
	kept := map[string]bool{ // secrets, and what belongs to them
		"Password": true, "SecretKey": true, "PreviousSecretKey": true, "PreviousUntil": true, "ClientSecret": true, "RefreshToken": true, "credentialsIn.Headers": true,
	}
	for _, whole := range []any{wholeProfile(profileIn{}, model.Profile{Disabled: true}), wholeCredentials(credentialsIn{})} {
		v := reflect.ValueOf(whole)
		for _, f := range reflect.VisibleFields(v.Type()) {
			if strings.HasPrefix(f.Type.Name(), "Opt[") && !kept[f.Name] && !kept[v.Type().Name()+"."+f.Name] && !v.FieldByIndex(f.Index).FieldByName("Set").Bool() {
				t.Errorf("%s.%s stays as it is stored when a file does not name it", v.Type().Name(), f.Name)
			}
		}
	}
}
