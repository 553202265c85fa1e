package portal

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/signing"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// endpointView is the page of an endpoint.
type endpointView struct {
	endpointRow
	Form      *web.Form
	Signing   signing.Card
	Incidents health.IncidentList
	// FailingSince is the first failure since the last success, or zero.
	FailingSince time.Time
	// Secret is nil while it is hidden. Header names the header with the signature that Snippets verify.
	Secret   *client.SigningSecret
	Header   string
	Snippets []scheme.Snippet
	// Types are the event types that can be sent as a test, and Tested is the result of a test.
	Types  []web.Option
	Tested *events.TestedProfile
	// Setup puts the secret and the test before the deliveries, because the customer has asked for one of them.
	Setup      bool
	Deliveries *deliveries
	// Failed counts the dead letters that it has now.
	Failed endpoint.Count
	// Recoveries are those that are running.
	Recoveries          []recoveryJob
	CanRecover, CanTest bool
	// Figures are nil if they cannot be read.
	Figures *health.Statistics
	// Missing lists the parts of the page that could not be loaded, with the reasons.
	Missing []string
}

// endpointPage loads the view of an endpoint, with its secret if reveal is set and the caller may see it.
func endpointPage(v *web.Visit, reveal bool) (*endpointView, error) {
	e, err := endpoint.Read(v.Ctx(), v.API, v.Param("id"))
	if err != nil {
		return nil, err
	}
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	view := &endpointView{endpointRow: rowOf(e), Form: v.Form(), Setup: v.Request.Method == http.MethodPost, CanRecover: canRecover(v)}
	view.Signing = signing.CardOf(v, view.Href(), model.ScopeSubscriptionsManage)
	view.Signing.Reveal = view.Href() + "/secret"
	view.addSigning(v, reveal && view.Signing.CanReveal)
	types := e.Takes(cat.Channels())
	if len(types) == 0 {
		types = catalogue.OfferedTypes(cat)
	}
	view.Types, view.CanTest = typeOptions(types), len(types) > 0 && e.URL() != "" && v.Can(model.ScopeEventsTest)
	if v.Can(model.ScopeEventsRead) {
		view.addEvents(v)
	}
	return view, nil
}

// addEvents adds all that needs the scope events:read. Each of these reads may wait for a node that hangs.
func (view *endpointView) addEvents(v *web.Visit) {
	id := view.Profile.ProfileID
	var (
		reads   sync.WaitGroup
		missing [3][]string
	)
	reads.Go(func() {
		view.Health, view.Incidents = health.WebhooksOf(v, []client.Profile{view.Profile})[id], health.IncidentsOf(v, id)
	})
	reads.Go(func() { view.Figures, missing[1] = health.EndpointStatistics(v, id) })
	reads.Go(func() {
		view.Failed = failedOf(v, id, nil)
		var err error
		if view.Recoveries, err = runningRecoveries(v, id); err != nil {
			missing[2] = []string{"running recoveries: " + err.Error()}
		}
	})
	view.Deliveries, missing[0] = readDeliveries(v, id)
	reads.Wait()
	view.Missing = slices.Concat(view.Missing, missing[0], missing[1], missing[2])
	if view.Incidents.Missing != "" {
		view.Missing = append(view.Missing, view.Incidents.Missing)
	}
	if view.Figures != nil { // the page says it once, at its top
		view.FailingSince, view.Figures.FailingSince = view.Figures.FailingSince, time.Time{}
	}
	for _, card := range view.Incidents.Cards {
		if !card.Since.IsZero() && (view.FailingSince.IsZero() || card.Since.Before(view.FailingSince)) {
			view.FailingSince = card.Since
		}
	}
}

// FailedText says how many dead letters the endpoint has.
func (view *endpointView) FailedText() string {
	return counted(view.Failed, "delivery has failed and is", "deliveries have failed and are") + " no longer retried."
}

func (view *endpointView) addSigning(v *web.Visit, reveal bool) {
	var secret string
	if reveal {
		if s, err := v.API.SigningSecret(v.Ctx(), view.Profile.ProfileID); err != nil {
			view.Missing = append(view.Missing, "the signing secret: "+err.Error())
		} else {
			view.Secret, secret = &s, s.SecretKey.Reveal()
		}
	}
	sig := cmp.Or(view.Profile.Signing, &client.ProfileSigning{})
	if row, known := scheme.Find(sig.Scheme, sig.Header); known {
		view.Header, view.Snippets = row.Header(), row.Snippets(secret)
	}
}

// typeOptions returns event types as options. If they are in several channels, each label includes
// the channel.
func typeOptions(types []eventtree.Type) (out []web.Option) {
	for _, t := range types {
		o := web.Option{Value: eventtree.Value(t.Channel, t.Name), Label: t.Name}
		if types[0].Channel != types[len(types)-1].Channel {
			o.Label = web.ChannelTitle(t.Channel) + " · " + t.Name
		}
		out = append(out, o)
	}
	return out
}

func (view *endpointView) answer(a *web.Answer) *web.Answer {
	a.File = endpointFile
	return a.Titled("%s", web.EndpointName(view.Profile)).Under("Endpoints", web.At("/endpoints"))
}

// showEndpoint shows an endpoint's page. Only the response to a POST includes the secret.
func showEndpoint(v *web.Visit) (*web.Answer, error) {
	view, err := endpointPage(v, v.Request.Method == http.MethodPost)
	if err != nil {
		return nil, err
	}
	return view.answer(v.Show(view)), nil
}

func backToEndpoint(v *web.Visit) (*web.Answer, error) {
	return v.Redirect(web.Address(web.At("/endpoints/{}", v.Param("id")), v.Request.URL.Query())), nil
}

func testEndpoint(v *web.Visit) (*web.Answer, error) {
	view, err := endpointPage(v, v.Form().Has("reveal", "true"))
	if err != nil {
		return nil, err
	}
	channel, name, _ := strings.Cut(view.Form.Text("event"), " ")
	if view.Tested, err = events.SendTest(v, view.Profile.ProfileID, channel, name); err != nil {
		a, err := v.Invalid(view, view.Form, web.MoveErrors(err, "channel", "event"), "event")
		if err != nil {
			return nil, err
		}
		return view.answer(a), nil
	}
	return view.answer(v.Show(view)), nil
}
