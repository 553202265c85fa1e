package tail

import (
	"net/http"
	"testing"

	"example.com/belfry/dispatch/event"
)

func TestRing_Erase(t *testing.T) {
	t.Parallel()
	r, e := New(), entry("e")
	e.User, e.Attempt = "385911234567", &event.Attempt{StatusCode: 400, Response: "385911234567"}
	readers := []*reader{{t: t, r: r, account: "acme"}, {t: t, r: r, account: "bank"}}
	for _, x := range readers {
		x.want(0)
		r.Append(x.account, e)
	}
	r.Erase("acme")
	r.Erase("nobody")
	for _, x := range readers {
		got, _, _, err := r.Poll(t.Context(), x.account, event.TailFilter{}, x.since, 1, 0)
		if err != nil || len(got) != 1 {
			t.Fatal(got, err)
		}
		if erased := x.account == "acme"; (got[0].User == "") != erased || (got[0].Attempt.Response == "") != erased || got[0].Attempt.StatusCode != http.StatusBadRequest {
			t.Errorf("%s: %+v", x.account, got[0])
		}
	}
}
