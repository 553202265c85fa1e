package setup

import (
	"testing"

	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

// Lines join every pair that belongs together, and no boxes overlap.
func TestPicture_layout(t *testing.T) {
	t.Parallel()
	a := fakeapi.Shop()
	users := map[string]beginning[ChannelSubscription]{}
	for ch, list := range a.Subs {
		for _, s := range list {
			b := users[s.Profile.ProfileID]
			users[s.Profile.ProfileID] = beginning[ChannelSubscription]{append(b.Rows, ChannelSubscription{ch, s}), b.Total + 1}
		}
	}
	p := draw(scene{profiles: a.Profiles, users: users, loose: []node{{Kind: kindAuthentication, ID: "loose"}}, about: focus{kindProfile, "crm"}})
	if want := 4 /* settings and certificates */ + 5; len(p.Edges) != want {
		t.Errorf("%d lines, want %d", len(p.Edges), want)
	}
	focused := 0
	for i, x := range p.Nodes {
		if x.Focus {
			focused++
		}
		if x.Y < pictureTop || x.Y+nodeHeight > p.Height || x.X+nodeWidth > p.Width {
			t.Errorf("%s is outside of the picture", x.ID)
		}
		for _, y := range p.Nodes[:i] {
			if x.X == y.X && max(x.Y, y.Y)-min(x.Y, y.Y) < nodeHeight {
				t.Errorf("%s and %s overlap", x.ID, y.ID)
			}
		}
	}
	if focused != 1 {
		t.Errorf("%d boxes have the focus", focused)
	}
	if draw(scene{}) != nil {
		t.Error("there is a picture of nothing")
	}
}

func TestWaitText(t *testing.T) {
	t.Parallel()
	f := web.NewForm()
	for seconds, want := range map[int64]string{5: "5s", 60: "1m", 90: "1m30s", 3600: "1h", 5400: "1h30m", 86400: "24h", 3601: "1h0m1s", 600: "10m"} {
		got := waitText(seconds)
		if got != want || secondsOf(f, "x", got) != seconds {
			t.Errorf("%d is %q, want %q", seconds, got, want)
		}
	}
}
