//go:build browser

package e2e

import (
	"net/http"
	"testing"
)

// What has left the menu is a shortcut or a tab away, and subscriptions are found by keyword and group.
func TestBrowser_menu(t *testing.T) {
	t.Parallel()
	u := atConsole(t)
	addPortalAccount(u.c) // waits for the feature level
	u.c.Must(u.node, http.MethodPost, "/subscriptions/1/profiles", map[string]any{"profileId": "inbox", "webhook": map[string]any{"notifyUrl": u.hook.URL}})
	for id, routing := range map[string]string{
		"opt-out": `"keywords":["Stop"],"subscriptionGroupId":"replies"`, "rest": `"subscriptionGroupId":"replies"`, "archive": `"name":"Archive"`,
	} {
		u.c.Must(u.node, http.MethodPost, "/subscriptions/1/subscription/SMS", `{"subscriptionId":"`+id+`","events":["INBOUND_MESSAGE"],"profile":{"profileId":"inbox"},`+routing+`}`)
	}
	for _, shortcut := range [][2]string{{"t", "tail"}, {"d", "dead-letters"}, {"r", "replays"}, {"h", "hierarchy"}, {"w", "match"}, {"x", "test-event"}, {"e", "events"}} {
		u.Type("g" + shortcut[0])
		u.at("/console/" + shortcut[1])
	}

	// A filter that was chosen after the page had loaded goes along.
	u.Choose("#f-channel", "SMS")
	u.Press(`#views a[href="/console/dead-letters?channel=SMS"]`)
	u.at("/console/dead-letters")
	u.Until(`document.querySelector("#f-channel").value === "SMS" && document.querySelector(".side [aria-current]").innerText.trim() === "Events"`)
	u.isSound()
	u.poses("menu-views")

	const rows = `document.querySelectorAll("#list tbody tr").length`
	u.menu("subscriptions")
	u.Fill("#f-q", "STOP!")
	u.Until(rows + ` === 1`)
	u.Until(`document.querySelector("#list .below").offsetHeight < 30`) // the link stays in its line
	u.Press("#list .below a")
	u.Until(rows + ` === 2 && document.querySelector("#f-subscriptionGroupId").value === "replies"`)
	u.isSound()
	u.poses("menu-group")
	u.Press(".palette-open")
	u.Type("stop\r")
	u.at("/console/subscriptions/SMS/opt-out")
	u.tab.Quiet(t, u.url())
}
