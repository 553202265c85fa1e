package books

import (
	"fmt"
	"regexp"
	"slices"
)

// The profiles of every account. Each has a subscription of the same name.
const (
	plain   = "plain"   // takes everything
	vip     = "vip"     // the same, and wins the events of its resource from plain, in their group
	flaky   = "flaky"   // fails now and then, and always for some events; has a computed header
	gone    = "gone"    // answers 410 at times
	paused  = "paused"  // is paused at times
	pull    = "pull"    // is polled
	doomed  = "doomed"  // fails until it is unsubscribed, and may be deleted
	late    = "late"    // is subscribed later, and catches up
	notices = "notices" // takes the system events
)

// ownURL stands for the profile of a delivery to an event's own URL, which has none. Those URLs have the path ownPath.
const ownURL, ownPath = "", "report"

var profiles = []string{plain, vip, flaky, gone, paused, pull, doomed, late, notices}

// The applications of events, besides those that are named after a profile.
const (
	everybody = "everybody"
	nobody    = "nobody"  // until late is subscribed
	nowhere   = "nowhere" // for good
	direct    = "direct"  // is posted as everybody, with a URL of its own
)

// applications are those that each subscription asks for.
var applications = map[string][]string{
	plain: {plain, everybody}, vip: {plain, everybody}, flaky: {flaky, everybody}, gone: {gone, everybody},
	paused: {paused, everybody}, pull: {pull, everybody}, doomed: {doomed, everybody}, late: {plain, nobody},
}

// event is an event as it is posted.
type event struct {
	EventID       string  `json:"eventId"`
	Channel       string  `json:"channel"`
	Name          string  `json:"event"`
	ApplicationID string  `json:"applicationId"`
	Resource      string  `json:"resource,omitempty"`
	Payload       payload `json:"payload"`
	Webhook       object  `json:"webhook,omitempty"`
}

// payload names a person twice, and has a text that no other event has.
type payload struct {
	To       string `json:"to"`
	Customer string `json:"customer"`
	Text     string `json:"text"`
}

// people is how many there are. All accounts have the same, so an erasure that crosses accounts shows.
const people = 8

func phone(person int) string      { return fmt.Sprintf("+38591123450%d", person) }
func customerID(person int) string { return fmt.Sprintf("cus_Q81xT%d", person) }

func newEvent(id, application string, person int) event {
	return event{
		EventID: id, Channel: "SMS", Name: "DELIVERY", ApplicationID: application,
		Payload: payload{To: phone(person), Customer: customerID(person), Text: "private_" + id + "_text"},
	}
}

var privateText = regexp.MustCompile(`private_([a-z0-9-]+)_text`)

// quoted returns the ids of the events whose text is somewhere in b.
func quoted(b []byte) (ids []string) {
	for _, m := range privateText.FindAllSubmatch(b, -1) {
		ids = append(ids, string(m[1]))
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// matches reports whether the subscription of a profile gets the event, if it exists.
func (e event) matches(profile string) bool {
	if e.Webhook != nil {
		return profile == ownURL
	}
	if (profile == plain || profile == vip) && (profile == vip) != (e.Resource == vip) {
		return false
	}
	return slices.Contains(applications[profile], e.ApplicationID)
}

// profileOf is the body that creates a profile.
func profileOf(name, url string) object {
	p := object{"profileId": name, "webhook": object{"notifyUrl": url}}
	schedule := []int{1, 1, 2, 2, 4, 4, 4, 4, 4, 4, 4, 4}
	switch name {
	case pull:
		return object{"profileId": name, "delivery": "PULL"}
	case flaky:
		schedule, p["computedHeaders"] = []int{1, 1}, object{"X-Text": "payload.text"}
	case doomed:
		schedule = []int{1, 2, 3600}
	}
	p["retry"] = object{"policy": "custom", "schedule": schedule}
	return p
}

// subscriptionOf is the request that creates the subscription of a profile.
func subscriptionOf(name string) request {
	s := object{"subscriptionId": name, "profile": object{"profileId": name}}
	if name == notices {
		s["events"] = []string{} // all: the usage counts an unmatched one too, which the history does not keep
		return post(subscriptionsPath+systemChannel, s)
	}
	var criteria []object
	for _, a := range applications[name] {
		criteria = append(criteria, object{"applicationId": a})
	}
	s["events"], s["criteria"] = []string{"DELIVERY"}, criteria
	if name == plain || name == vip {
		s["subscriptionGroupId"] = "shop"
	}
	if name == vip {
		s["resources"] = []string{vip}
	}
	return post(subscriptionsPath+"SMS", s)
}
