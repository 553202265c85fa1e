package api

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

func TestSignOutFile(t *testing.T) {
	t.Parallel()
	f := SignOutsIn(t.TempDir())
	want := func(all []rest.SignOut) {
		t.Helper()
		if got, err := f.Load(); err != nil || !cmp.Equal(got, all) {
			t.Errorf("kept %+v, %v; want %+v", got, err, all)
		}
	}
	want(nil)
	one := rest.SignOut{Token: model.RevokedToken{ID: "t1", Until: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}, Actor: model.Actor{Name: "user:ana", From: "192.0.2.1"}, Account: "acme"}
	for _, all := range [][]rest.SignOut{{one}, {one, {Token: model.RevokedToken{ID: "t2"}}}, nil, nil} {
		if err := f.Save(all); err != nil {
			t.Fatal(err)
		}
		want(all)
	}
	for content, reason := range map[string]string{`{"format":1,"signOuts":[{"tok`: "damaged", `{"format":2}`: "format 2"} {
		if err := os.WriteFile(string(f), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := f.Load(); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: %v", content, err)
		}
	}
}
