package endpoint

import (
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/fsm/model"
)

func offered() (out []model.Channel) {
	cat := model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{{Name: "SHOP", Events: []model.EventType{{Name: "order.paid"}, {Name: "order.old", Archived: true}, {Name: "ping"}}}})
	for _, name := range []string{"SHOP", "SMS"} {
		c, _ := cat.Channel(name)
		out = append(out, c)
	}
	return out
}

func stored(t *testing.T, subscriptions string) Endpoint {
	t.Helper()
	e := Endpoint{Profile: client.Profile{ProfileID: "p", Webhook: &client.Webhook{NotifyURL: "https://example.com/"}}}
	if err := json.Unmarshal([]byte("["+subscriptions+"]"), &e.Subscriptions); err != nil {
		t.Fatal(err)
	}
	return e
}

// INV console-endpoint-keeps.
func TestEditor_Plan(t *testing.T) {
	t.Parallel()
	const (
		ping     = `{"channel":"SHOP","subscriptionId":"a","events":["ping"]}`
		filtered = `{"channel":"SHOP","subscriptionId":"f","name":"n","events":["ping"],"criteria":[{"entityId":"eu"}],"resources":["r"],"users":["u"],"filter":"true"}`
		format   = `{"channel":"SMS","subscriptionId":"s","events":[{"event":"CLICK","format":"F"}]}`
		profile  = `"profile":{"profileId":"p"}`
		click    = `{"channel":"SMS","subscriptionId":"c","events":["CLICK"]}`

		conditions = `"criteria":[{"entityId":"eu"}],"resources":["r"],"users":["u"],` + profile + `,"filter":"true"}`
	)
	for name, tt := range map[string]struct{ stored, selected, put, deleted, refusal string }{
		"untouched":           {stored: `{"channel":"SHOP","events":["order.paid","order.*"]},{"channel":"SMS","events":[]}`, selected: "SHOP order.*,SMS *"},
		"a group":             {stored: ping, selected: "SHOP order.*,SHOP order.paid", put: `{"channel":"SHOP","subscriptionId":"a","events":["order.*"],` + profile + `}`},
		"a built-in channel":  {stored: ping, selected: "SMS *", put: `{"channel":"SMS","subscriptionId":"p-ID","events":[],` + profile + `,"subscriptionGroupId":"p"}`, deleted: "a"},
		"an own channel":      {selected: "SHOP *", put: `{"channel":"SHOP","subscriptionId":"p-ID","events":["*"],` + profile + `}`},
		"nothing":             {stored: ping, refusal: "select at least one"},
		"nothing, as before":  {},
		"conditions stay":     {stored: filtered, selected: "SHOP order.paid", put: `{"channel":"SHOP","subscriptionId":"f","name":"n","events":["order.paid"],` + conditions},
		"and are not deleted": {stored: filtered + "," + click, selected: "SMS CLICK", refusal: "conditions that would be lost"},
		"but can move":        {stored: filtered, selected: "SMS CLICK", put: `{"channel":"SMS","subscriptionId":"p-ID","events":["CLICK"],` + strings.TrimSuffix(conditions, "}") + `,"subscriptionGroupId":"p"}`, deleted: "f"},
		"nor are formats":     {stored: ping + "," + format, selected: "SHOP ping", refusal: "conditions that would be lost"},
		"formats stay":        {stored: format, selected: "SMS *", put: `{"channel":"SMS","subscriptionId":"s","events":[{"event":"CLICK","format":"F"},"DELIVERY","INBOUND_MESSAGE"],` + profile + `}`},
		"two on one channel":  {stored: ping + "," + filtered},
		"cannot be widened":   {stored: ping + "," + filtered, selected: "SHOP *", refusal: "no longer be selected"},
		"nor by all events":   {stored: ping + "," + filtered + `,{"channel":"SMS","events":[]}`, selected: "*"},
		"a hidden channel":    {stored: ping + `,{"channel":"RCS","subscriptionId":"h","events":[]}`, deleted: "a"},
	} {
		ed := stored(t, tt.stored).Edit(offered())
		plan, err := ed.Plan(eventtree.Parse(strings.Split(tt.selected, ","), ed.Channels), strings.ToLower)
		if err != nil || tt.refusal != "" {
			if e, ok := errors.AsType[*model.Error](err); !ok || tt.refusal == "" || !strings.Contains(e.Violations()[0].Message, tt.refusal) {
				t.Errorf("%s: got %v, want %q", name, err, tt.refusal)
			}
			continue
		}
		var put, deleted string
		for _, s := range plan.Put {
			b, _ := json.Marshal(s)
			put += regexp.MustCompile(`p-\w{8}`).ReplaceAllString(string(b), "p-ID")
		}
		for _, s := range plan.Delete {
			deleted += s.SubscriptionID
		}
		if put != tt.put || deleted != tt.deleted {
			t.Errorf("%s: puts %s and deletes %q\nwant %s and %q", name, put, deleted, tt.put, tt.deleted)
		}
	}
}

// INV console-endpoint-conditions.
func TestEditor_newChannelGetsConditions(t *testing.T) {
	t.Parallel()
	const a, b = `"criteria":[{"applicationId":"a"}]`, `"criteria":[{"applicationId":"b"}]`
	notices, _ := model.ChannelByName(model.ChannelNotices)
	for name, tt := range map[string]struct{ sms, rcs, added, want string }{
		"none":                 {`"name":"n"`, `"name":"n"`, "SHOP", ""},
		"of one channel":       {a, `"name":"n"`, "SHOP", "application a"},
		"in another order":     {`"users":["u","v"]`, `"users":["v","u"]`, "SHOP", "user u or v"},
		"of different kinds":   {a + `,"keywords":["STOP"]`, `"resources":["r"],"filter":"true"`, "SHOP", "application a, resource r, inbound messages that begin with STOP, filter true"},
		"other criteria":       {a, b, "SHOP", "differ"},
		"more users":           {`"users":["u"]`, `"users":["u","v"]`, "SHOP", "differ"},
		"another filter":       {`"filter":"true"`, `"filter":"false"`, "SHOP", "differ"},
		"no notice meets them": {a, a, notices.Name, "none would meet"},
	} {
		e := stored(t, `{"channel":"SMS","events":[],`+tt.sms+`},{"channel":"RCS","events":[],`+tt.rcs+`}`)
		ed := e.Edit(append(offered(), notices))
		plan, err := ed.Plan(eventtree.Parse([]string{"SMS *", tt.added + " *"}, ed.Channels), strings.ToLower)
		if refusal, refused := errors.AsType[*model.Error](err); refused {
			if tt.want == "" || !strings.Contains(refusal.Violations()[0].Message, tt.want) {
				t.Errorf("%s: got %v, want %q", name, err, tt.want)
			}
		} else if len(plan.Put) != 1 || strings.Join(ConditionsOf(plan.Put[0]).Words(), ", ") != tt.want {
			t.Errorf("%s: got %+v, want %q", name, plan.Put, tt.want)
		}
	}
}

func TestEndpoint_Takes(t *testing.T) {
	t.Parallel()
	got := stored(t, `{"channel":"SMS","events":["CLICK"]},{"channel":"SHOP","events":["order.*"]}`).Takes(offered())
	if len(got) != 2 || got[0].Name != "order.paid" || got[1].Name != "CLICK" {
		t.Errorf("got %v", got)
	}
}

func TestNewID(t *testing.T) {
	t.Parallel()
	base := strings.Repeat("x", model.MaxIDLength)
	if id := NewID(base); model.CheckID(id) != "" || id == NewID(base) {
		t.Errorf("%s is invalid, or came twice", id)
	}
}

func TestEditor_ownGroups(t *testing.T) {
	t.Parallel()
	ed := stored(t, "").Edit(offered())
	plan, err := ed.Plan(eventtree.Parse([]string{"SHOP *", "SMS *"}, ed.Channels), strings.ToLower)
	if err != nil || len(plan.Put) != 2 {
		t.Fatalf("%+v, %v", plan, err)
	}
	shop, sms := plan.Put[0], plan.Put[1]
	if shop.SubscriptionGroupID != "" || sms.SubscriptionGroupID != "p" || Conditional(sms) {
		t.Errorf("%+v", plan)
	}
	shop.Keywords, sms.SubscriptionGroupID = []string{"HELP"}, "shared"
	if !Conditional(shop) || !Conditional(sms) {
		t.Error("keywords or a shared group could be deleted unnoticed")
	}
}
