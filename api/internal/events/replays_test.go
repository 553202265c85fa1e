package events_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// A job is made with an id of ours, the caller's account and name, and shown,
// listed and cancelled.
func TestReplays(t *testing.T) {
	t.Parallel()
	h, archive, _ := apitest.WatchHarness(t)
	archive.Dead[apitest.Acme] = []event.DeadLetter{apitest.SampleDead()}
	const body = `{"filter":{"profileId":"p","channel":"SMS","event":"CLICK","eventId":"e","from":"2026-11-23T10:00:00+01:00","to":"2026-11-24T00:00:00Z"},"rate":10000}`
	res := h.Do(t, apitest.Scenario{Method: "POST", URL: apitest.ReplaysPath, Key: apitest.KeyFull, Body: body})
	var job event.ReplayJob
	if err := json.Unmarshal(res.Body.Bytes(), &job); err != nil || res.Code != 202 {
		t.Fatalf("%d %v\n%s", res.Code, err, res.Body)
	}
	id, err := uuid.Parse(job.ID)
	if err != nil || id.Version() != 7 || res.Header().Get("Location") != apitest.ReplaysPath+"/"+job.ID {
		t.Errorf("id %s, Location %s", job.ID, res.Header().Get("Location"))
	}
	keyID, _ := api.HashKey(apitest.KeyFull)
	want := event.ReplayJob{
		Account: apitest.Acme, ID: job.ID, Rate: event.MaxReplayRate, State: event.ReplayRunning, CreatedAt: time.Unix(0, 0).UTC(), CreatedBy: "key:" + keyID, Total: 7,
		Filter: event.DeadFilter{ProfileID: "p", Channel: "SMS", Name: "CLICK", EventID: "e", From: time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC), To: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)},
	}
	if d := cmp.Diff([]event.ReplayJob{want}, archive.Jobs[apitest.Acme]); d != "" {
		t.Errorf("(-want +made):\n%s", d)
	}
	if d := cmp.Diff(res.Body.String(), h.Must(t, "GET", apitest.ReplaysPath+"/"+job.ID, apitest.KeyFull, "", 200)); d != "" {
		t.Errorf("shown (-made +shown):\n%s", d)
	}
	if got := h.Must(t, "GET", apitest.ReplaysPath, apitest.KeyFull, "", 200); got != `{"replays":[`+res.Body.String()+`]}` {
		t.Errorf("listed: %s", got)
	}
	for _, body := range []string{"", "{}"} {
		apitest.Scenario{Method: "POST", URL: apitest.ReplaysPath + "/" + job.ID + "/cancel", Key: apitest.KeyFull, Body: body, Status: 200, Has: []string{`"state":"CANCELLED"`, `"finishedAt":"1970-01-01T00:00:01Z"`}}.On(t, h)
	}
	h.Must(t, "POST", apitest.ReplaysPath+"/"+job.ID+"/cancel", apitest.KeyFull, `{"now":true}`, 400)

	h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, `{"all":true,"filter":{},"rate":null}`, 202)
	if all := archive.Jobs[apitest.Acme][0]; all.Rate != event.DefaultReplayRate || all.Filter != (event.DeadFilter{}) {
		t.Errorf("every dead letter: %+v", all)
	}
	h.AddKey(t, "key-of-the-other-account", model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeEventsWrite}})
	none := apitest.WithoutID(t, h.Must(t, "GET", apitest.ReplaysPath+"/none", apitest.KeyFull, "", 404))
	for _, row := range []struct{ method, url, key string }{
		{"GET", apitest.ReplaysPath + "/" + job.ID, "key-of-the-other-account"}, {"POST", apitest.ReplaysPath + "/" + job.ID + "/cancel", "key-of-the-other-account"}, {"GET", apitest.ReplaysPath + "/a%20b", apitest.KeyFull}, {"POST", apitest.ReplaysPath + "/..%2F/cancel", apitest.KeyFull},
	} {
		if got := apitest.WithoutID(t, h.Must(t, row.method, row.url, row.key, "", 404)); got != none {
			t.Errorf("%s %s: %s", row.method, row.url, got)
		}
	}
	if got := h.Must(t, "GET", apitest.ReplaysPath, "key-of-the-other-account", "", 200); got != `{"replays":[]}` {
		t.Errorf("another account lists %s", got)
	}
	archive.Fail = model.Errorf(model.CodeQuota, "10 replays of this account run already")
	apitest.Scenario{Method: "POST", URL: apitest.ReplaysPath, Key: apitest.KeyFull, Body: `{"all":true}`, Status: 400, Has: []string{"10 replays", `"code":"quota"`}, Headers: map[string]string{"Location": ""}}.On(t, h)
}

// sparseArchive has pages of dead letters of which only the last has one of the profile "deleted".
type sparseArchive struct {
	*apitest.FakeArchive
	pages int64
}

func (a *sparseArchive) DeadLetters(_ context.Context, _ string, f event.DeadFilter, before time.Time, _ int) (page event.DeadPage, _ error) {
	left := a.pages
	if !before.IsZero() {
		left = before.Unix()
	}
	if left > 1 {
		page.Next = time.Unix(left-1, 0)
	} else if f.ProfileID == "deleted" {
		page.DeadLetters = []event.DeadLetter{apitest.SampleDead()}
	}
	return page, nil
}

func TestReplays_unknownProfile(t *testing.T) {
	t.Parallel()
	archive := &sparseArchive{FakeArchive: apitest.NewFakeArchive()}
	h := apitest.New(t, func(o *api.Options) { o.Archive = archive })
	for _, tt := range []struct {
		filter string
		pages  int64
		status int
	}{
		{`"profileId":"misspelt"`, 1, 400},
		{`"profileId":"misspelt","status":"DEAD"`, 1, 400},
		{`"profileId":"misspelt"`, 2, 202}, // the search was cut off
		{`"profileId":"deleted"`, 1, 202},
		{`"profileId":"deleted","status":"DELIVERED","from":"2026-01-01T00:00:00Z"`, 1, 400},
	} {
		archive.pages = tt.pages
		got := h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, `{"filter":{`+tt.filter+`}}`, tt.status)
		if tt.status == 400 && !strings.Contains(got, "check the spelling") {
			t.Errorf("%s: %s", tt.filter, got)
		}
	}
}

func TestReplays_profileFromAnotherNode(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Archive = apitest.NewFakeArchive() })
	h.Cluster.OnCatchUp = func() {
		p := model.Profile{Account: apitest.Acme, ID: "new", URL: "https://hooks.acme.example/in"}
		if _, err := h.Config.CreateProfile(t.Context(), model.Actor{Name: "system"}, model.ProfileDraft{Profile: p}); err != nil {
			t.Error(err)
		}
	}
	h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, `{"filter":{"profileId":"new"}}`, 202)

	// Only a profile that this node lacks needs the leader.
	h.Cluster.Err = model.Errorf(model.CodeUnavailable, "there is no leader")
	h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, `{"filter":{"profileId":"new"}}`, 202)
	h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, `{"filter":{"profileId":"newer"}}`, 503)
}

// What is wrong with a job is named, and no job is made.
func TestReplays_refused(t *testing.T) {
	t.Parallel()
	h, archive, _ := apitest.WatchHarness(t)
	long := strings.Repeat("x", event.MaxFieldLength+1)
	for body, want := range map[string]string{
		`{}`: "/filter", `{"filter":null}`: "/filter", `{"filter":{}}`: "/filter", `{"filter":{"channel":null}}`: "/filter/channel", `{"all":false}`: "/filter", `{"filter":{"profileId":""}}`: "/filter/profileId",
		`{"all":true,"filter":{"channel":"SMS"}}`: "/all", `{"filters":{"channel":"SMS"},"all":true}`: "/filters", `{"filter":{"profile":"p"},"all":true}`: "/filter/profile",
		`{"all":true,"rate":0}`: "/rate", `{"all":true,"rate":-1}`: "/rate", `{"all":true,"rate":` + strconv.Itoa(event.MaxReplayRate+1) + `}`: "/rate", `{"all":true,"rate":1.5}`: "/rate",
		`{"filter":{"channel":"NOPE"}}`: "/filter/channel", `{"filter":{"channel":"SMS","event":"SEEN"}}`: "/filter/event", `{"filter":{"event":"NOPE"}}`: "/filter/event",
		`{"filter":{"profileId":"` + long + `"}}`: "/filter/profileId", `{"filter":{"eventId":"a\u0007"}}`: "/filter/eventId", `{"filter":{"from":"yesterday"}}`: "/filter/from",
		`{"filter":{"from":"2026-11-23T10:00:00Z","to":"2026-11-23T10:00:00Z"}}`: "/filter/to",
	} {
		_, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, body, 400))
		if at[want] == "" {
			t.Errorf("%.80s names %v, want %s", body, at, want)
		}
	}
	for _, url := range []string{apitest.ReplaysPath + "?all=true", apitest.ReplaysPath + "/r?x=1", apitest.ReplaysPath + "/r/cancel?x=1"} {
		method := "POST"
		if strings.HasSuffix(url, "/r?x=1") {
			method = "GET"
		}
		h.Must(t, method, url, apitest.KeyFull, "", 400)
	}
	h.Must(t, "GET", apitest.ReplaysPath+"?limit=1", apitest.KeyFull, "", 400)
	if len(archive.Jobs) > 0 {
		t.Errorf("jobs were made: %v", archive.Jobs)
	}
	h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, `{"all":true,"rate":1}`, 202)
}

// The document names the limits of replays.
func TestDocument_replays(t *testing.T) {
	t.Parallel()
	rate := apitest.SchemaOf(t, "ReplayRequest").Properties["rate"].Value
	if int(*rate.Min) != 1 || int(*rate.Max) != event.MaxReplayRate || !strings.HasSuffix(rate.Description, fmt.Sprint(" ", event.DefaultReplayRate, ".")) || *apitest.SchemaOf(t, "ReplayList").Properties["replays"].Value.MaxItems != event.MaxReplays {
		t.Errorf("rate: %v to %v, %s", *rate.Min, *rate.Max, rate.Description)
	}
	if rate := apitest.SchemaOf(t, "RecoveryRequest").Properties["rate"].Value; rate.Default != float64(event.MaxReplayRate) {
		t.Errorf("the default rate of a recovery is %v", rate.Default)
	}
	if limit := ParameterSchema(t, "QLimit"); int(*limit.Max) != rest.MaxSearch || limit.Default != float64(rest.DefaultSearch) {
		t.Errorf("limit: at most %v, default %v", *limit.Max, limit.Default)
	}
	if n := *apitest.SchemaOf(t, "MatchReport").Properties["unmatched"].Value.MaxItems; n != event.MaxUnmatched {
		t.Errorf("unmatched: %d", n)
	}
	var states []string
	for _, s := range events.DeliveryStates {
		states = append(states, string(s))
	}
	if d := cmp.Diff(states, apitest.EnumOf(apitest.SchemaOf(t, "DeliveryStatus"))); d != "" {
		t.Errorf("(-code +document):\n%s", d)
	}
}
