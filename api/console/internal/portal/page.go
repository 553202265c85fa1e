package portal

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/access"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const webhookFile = "webhook.html"

// webhookScreens returns the page of a webhook and those below it, which the console and the portal share.
func webhookScreens() []web.Screen {
	const one, read, resend = "/profiles/{id}", model.ScopeEventsRead, model.ScopeEventsResend
	screens := []web.Screen{
		{Path: one, File: webhookFile, Title: "Webhook", Scripts: health.ChartScripts, Get: showWebhook}, // its tabs have the scopes
		{Path: one + "/secret", PostScope: model.ScopeSigningReveal, MaxBody: web.MaxEventsForm, Get: toSecretTab, Post: showWebhook},
		{Path: one + "/test", File: "webhook_test.html", Title: "Send test event", Scope: model.ScopeEventsTest, Anytime: true, Get: askTest, Post: sendTest},
		{Path: one + "/state", Title: "Pause or resume", Scope: model.ScopeSubscriptionsManage, Post: switchWebhook},
		{Path: one + "/recover", File: "recover.html", Title: "Recover events", Scope: resend, AlsoScope: read, Get: askRecovery, Post: startRecovery},
		{Path: one + "/recoveries/{job}", File: "recovery.html", Title: "Recovery", Scope: read, Get: showRecovery},
		{Path: one + "/recoveries/{job}/cancel", Title: "Cancel recovery", Scope: resend, Post: cancelRecovery},
	}
	for i := range screens {
		screens[i].OfWebhook = true
	}
	return screens
}

// The values of the query parameter "tab".
const (
	tabDeliveries = "deliveries"
	tabSettings   = "settings"
	tabSecret     = "secret"
	tabStatistics = "statistics"
)

// tabsOf returns the tabs that the caller may see.
func tabsOf(v *web.Visit) (tabs []web.Option) {
	add := func(may bool, value, label string) {
		if may {
			tabs = append(tabs, web.Option{Value: value, Label: label})
		}
	}
	events, settings := v.Can(model.ScopeEventsRead), v.Can(model.ScopeSubscriptionsRead)
	add(events, tabDeliveries, "Deliveries")
	add(settings, tabSettings, "Settings")
	add(settings || v.Can(model.ScopeSigningReveal), tabSecret, "Secret")
	add(events, tabStatistics, "Statistics")
	return tabs
}

// chosenTab returns the tab that the request asks for, or the first of tabs.
func chosenTab(v *web.Visit, tabs []web.Option) string {
	switch tab := v.Query("tab"); {
	case v.Request.Method == http.MethodPost:
		return tabSecret
	case web.HasOption(tabs, tab):
		return tab
	case v.Query("window") != "" && web.HasOption(tabs, tabStatistics):
		return tabStatistics
	}
	return tabs[0].Value
}

// webhookView is the page of a webhook: a profile in the console, an endpoint in the portal.
type webhookView struct {
	endpointRow
	Now health.Webhook
	// Disabler names who disabled it, if that may be told.
	Disabler string
	// Failed counts the dead letters that it has now.
	Failed endpoint.Count
	// Recoveries are those that are running.
	Recoveries []recoveryJob
	// Main is the one button beside the title, or nil. More are the actions of the menu.
	Main *action
	More []action

	Tabs []web.Option
	Tab  string
	// Only the current tab's field is set, and only if it could be loaded.
	Deliveries *deliveries
	Settings   *setup.ProfileSettings
	Secret     *access.SigningCard
	Figures    *health.WebhookFigures
	// Test stands beside the secret. It is nil if the caller cannot send one.
	Test *testForm

	// Live is the address from which the page refreshes itself.
	Live string
	// Missing lists the parts of the page that could not be loaded, with the reasons.
	Missing []string
}

// showWebhook shows the page. Only the response to a POST includes the secret.
func showWebhook(v *web.Visit) (*web.Answer, error) {
	view := &webhookView{Tabs: tabsOf(v)}
	if len(view.Tabs) == 0 {
		return nil, v.Forbidden(model.ScopeSubscriptionsRead)
	}
	view.Tab = chosenTab(v, view.Tabs)
	var err error
	if view.endpointRow, err = readProfile(v); err != nil {
		return nil, err
	}
	if v.Can(model.ScopeEventsRead) {
		view.addEvents(v)
	}
	view.Disabler, view.Live = health.Disabler(v, view.Profile.DisabledBy), view.TabHref(view.Tab)
	view.Main, view.More = view.actions(v)
	switch {
	case view.Deliveries != nil:
		view.Live = view.Deliveries.Live
	case view.Figures != nil:
		view.Live += "&window=" + view.Figures.Period.Value
	case view.Tab == tabSettings:
		view.Settings, err = setup.SettingsOf(v, view.Profile), view.addSubscriptions(v)
	case view.Tab == tabSecret:
		view.addSecret(v)
	}
	if err != nil {
		return nil, err
	}
	a := v.Show(view)
	if view.Test != nil && v.Form().Value(fieldEvent) != "" { // a test that keeps the secret in sight
		view.Test.Form = v.Form()
		if a, err = view.Test.send(v, view); err != nil {
			return nil, err
		}
	}
	a.File = webhookFile
	return web.UnderWebhooks(v, a).Titled("%s", web.WebhookName(v, view.Profile)), nil
}

// readProfile reads the profile that the address names, without its subscriptions. For a caller who may
// not read it, such as support, it has only the ID.
func readProfile(v *web.Visit) (_ endpointRow, err error) {
	p := client.Profile{ProfileID: v.Param("id")}
	if v.Can(model.ScopeSubscriptionsRead) {
		p, err = v.API.Profile(v.Ctx(), p.ProfileID, client.Read{})
	}
	return rowOf(v, endpoint.Endpoint{Profile: p}), err
}

// readWithState is readProfile with a function that reads the webhook's present state, at most once.
func readWithState(v *web.Visit) (endpointRow, func() health.Webhook, error) {
	row, err := readProfile(v)
	state := sync.OnceValue(func() health.Webhook { return health.ReadWebhook(v, v.Param("id")) })
	if !v.Can(model.ScopeSubscriptionsRead) {
		row = rowOfState(v, state())
	}
	return row, state, err
}

// rowOfState returns what a webhook's state tells of it, for a caller who may not read its profile.
func rowOfState(v *web.Visit, state health.Webhook) endpointRow {
	return rowOf(v, endpoint.Endpoint{Profile: state.AsProfile(v.Param("id"))})
}

// subscriptionsShown is how many subscriptions the console lists on a profile's page.
const subscriptionsShown = 20

// addSubscriptions reads the subscriptions that the settings list. The portal has no list of them to lead
// to, so it reads the whole endpoint.
func (view *webhookView) addSubscriptions(v *web.Visit) (err error) {
	if v.InPortal() {
		view.Endpoint, err = endpoint.Read(v.Ctx(), v.API, view.Profile.ProfileID)
		return err
	}
	view.Endpoint, err = view.WithFirst(v.Ctx(), v.API, subscriptionsShown)
	return err
}

// addEvents adds all that needs the scope events:read. Each of these reads may wait for a node that hangs.
func (view *webhookView) addEvents(v *web.Visit) {
	id := view.Profile.ProfileID
	var (
		reads              sync.WaitGroup
		ofTab, ofRecovered []string
	)
	reads.Go(func() { view.Now = health.ReadWebhook(v, id) })
	reads.Go(func() { view.Failed = failedOf(v, id, nil) })
	reads.Go(func() {
		var err error
		if view.Recoveries, err = runningRecoveries(v, id); err != nil {
			ofRecovered = []string{"running recoveries: " + err.Error()}
		}
	})
	switch view.Tab {
	case tabDeliveries:
		view.Deliveries, ofTab = readDeliveries(v, id)
	case tabStatistics:
		view.Figures, ofTab = health.ReadWebhookFigures(v, id)
	}
	reads.Wait()
	view.Missing = slices.Concat(view.Now.Missing, ofTab, ofRecovered)
	if !v.Can(model.ScopeSubscriptionsRead) {
		view.endpointRow = rowOfState(v, view.Now)
	}
	if view.Deliveries != nil {
		view.Deliveries.choose(v, view.Now.Incident != nil)
	}
}

func (view *webhookView) addSecret(v *web.Visit) {
	view.Secret = new(access.ProfileSigningCard(v, view.Profile))
	if v.Request.Method == http.MethodPost {
		if s, err := v.API.SigningSecret(v.Ctx(), view.Profile.ProfileID); err != nil {
			view.Missing = append(view.Missing, "the signing secret: "+err.Error())
		} else {
			view.Secret.SigningSecret = s
		}
	}
	if view.canTest(v) {
		var err error
		if view.Test, err = testFormOf(v, view.endpointRow, web.NewForm()); err != nil {
			view.Missing = append(view.Missing, "the event types: "+err.Error())
		}
	}
}

// TabHref returns the address of a tab.
func (view *webhookView) TabHref(tab string) string {
	if tab == view.Tabs[0].Value {
		return view.Href
	}
	return view.Href + "?tab=" + tab
}

// Trouble reports whether the page shows an incident: the webhook fails, or has lost deliveries that
// nobody is recovering.
func (view *webhookView) Trouble() bool {
	return view.Now.Incident != nil || view.Failing() || view.Failed.N > 0 && len(view.Recoveries) == 0
}

// Failing reports whether nothing has been delivered since the failures began.
func (view *webhookView) Failing() bool {
	if in := view.Now.Incident; in != nil {
		return !in.Since.IsZero()
	}
	return !view.Now.FailingSince.IsZero()
}

// FailedText says how many dead letters the webhook has.
func (view *webhookView) FailedText() string {
	return counted(view.Failed, "delivery has failed and is", "deliveries have failed and are") + " no longer retried."
}

// Key returns an element ID that changes with what the element shows. Until then a refresh leaves an
// element marked data-keep as the reader has unfolded and scrolled it.
func (*webhookView) Key(name string, shown any) string {
	return fmt.Sprintf("%s-%.6x", name, sha256.Sum256([]byte(web.PrettyJSON(shown))))
}

// toSecretTab redirects to the tab whose form reveals the secret.
func toSecretTab(v *web.Visit) (*web.Answer, error) {
	return v.Redirect(web.ProfileHref(v, v.Param("id")) + "?tab=" + tabSecret), nil
}
