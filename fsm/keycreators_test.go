package fsm

import (
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestStore_KeysCreatedBy(t *testing.T) {
	t.Parallel()
	s, h, ana := staffStore(t), head(epoch), headOf("user:oidc:ana")
	want := func(username, account string, ids ...string) {
		t.Helper()
		p, err := s.KeysCreatedBy(username, account, 0, 10)
		var got []string
		for _, k := range p.Items {
			got = append(got, k.ID)
		}
		if err != nil || !slices.Equal(got, ids) || p.Total != len(ids) {
			t.Errorf("%q in %q: %v of %d (%v), want %v", username, account, got, p.Total, err, ids)
		}
	}
	forged := testKey("a", "forged")
	forged.CreatedBy = "user:oidc:ana"
	mustDo(t, s, CreateAccount{h, testAccount("a")}, CreateKey{ana, testKey("default", "own")}, CreateKey{ana, testKey("a", "theirs")}, CreateKey{ana, testKey("a", "gone")},
		CreateKey{h, forged}, DeleteKey{h, "a", "gone"}, UpdateKey{h, "default", "own", model.KeyPatch{Name: model.Some("renamed")}},
		DeleteUser{h, "default", "oidc:ana"})
	want("oidc:ana", "", "theirs", "own")
	want("oidc:ana", "default", "own")
	want("oidc:an", "")
	want("oidc:ana\x00a", "")
	if k, err := s.Key("own"); err != nil || k.CreatedBy != "user:oidc:ana" || k.CreatedByName != "ana@example.com" {
		t.Errorf("the key was created by %q, %q (%v)", k.CreatedBy, k.CreatedByName, err)
	}
	mustDo(t, s, DeleteAccount{h, "a"})
	want("oidc:ana", "", "own")
}
