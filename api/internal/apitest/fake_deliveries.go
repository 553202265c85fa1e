package apitest

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// FakeDestinations gives the answer that a test sets, and notes the questions.
type FakeDestinations struct {
	Answer event.DestinationStates
	Err    error
	Asked  []string // account and ids of the last question
	only   string   // when set, the account that it knows anything of
}

// Destinations implements rest.Destinations.
func (f *FakeDestinations) Destinations(_ context.Context, account string, ids []string) (event.DestinationStates, error) {
	f.Asked = append([]string{account}, ids...)
	if f.only != "" && account != f.only {
		return event.DestinationStates{}, f.Err
	}
	return f.Answer, f.Err
}

// Activity implements rest.Destinations.
func (*FakeDestinations) Activity(context.Context, string, []string) (map[string]event.Activity, []string) {
	return nil, nil
}

// FakeEventHealth knows of trouble in acme.
type FakeEventHealth struct{ Refusals []string }

// Health implements rest.EventHealth.
func (*FakeEventHealth) Health(account string, _ int) (h event.Health, err error) {
	at := time.Unix(1, 0).UTC()
	if account == Acme || account == "" {
		h.Webhooks = []event.WebhookHealth{{Account: Acme, AccountName: "Acme", ProfileID: "hook.acme.example", Trouble: event.TroubleFailing, WaitingSince: at, LastSuccessAt: at, Channel: "SMS", Event: "DELIVERY"}}
		h.Refusals = []event.Refusal{{Account: Acme, AccountName: "Acme"}}
	}
	return h, nil
}

// Refused implements rest.EventHealth.
func (f *FakeEventHealth) Refused(account, _, reason string) {
	f.Refusals = append(f.Refusals, account+": "+reason)
}

func (fakeResender) Missed(account, profileID string, _ time.Time) event.Missed {
	if account != Acme || profileID != "prof-1" {
		return event.Missed{}
	}
	from := time.Date(2026, 11, 25, 10, 0, 0, 0, time.UTC)
	return event.Missed{DeadLetters: 680, Filter: event.DeadFilter{ProfileID: profileID, From: from, To: from.Add(time.Hour)}}
}

// FakePuller has one event for acme.
type FakePuller struct {
	Asked   event.Poll
	Err     error
	Waiting chan struct{} // when set, polls report here and wait for their end
}

// Poll implements rest.Puller.
func (f *FakePuller) Poll(ctx context.Context, account, _ string, q event.Poll) (event.PollPage, error) {
	if account != Acme {
		return event.PollPage{}, model.Errorf(model.CodeNotFound, "there is no such profile")
	}
	if f.Waiting != nil {
		f.Waiting <- struct{}{}
		<-ctx.Done()
		return event.PollPage{Events: []event.Polled{}, Cursor: "c"}, nil
	}
	f.Asked = q
	return event.PollPage{Cursor: "c", Events: []event.Polled{{DeliveryID: "d", Event: event.Event{ID: "e", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}}}}, f.Err
}

// Confirm implements rest.Puller.
func (f *FakePuller) Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error) {
	page, err := f.Poll(ctx, account, profileID, event.Poll{After: cursor})
	return event.Confirmation{Confirmed: len(page.Events)}, err
}

// PulledProfile is the path of the profile that tests poll.
const PulledProfile = "/events/1/profiles/p"

// fakeResender knows the deliveries d1 and unrecorded, and the profile prof-1 of acme.
type fakeResender struct{}

func (fakeResender) Resend(_ context.Context, account, deliveryID, eventID string) (event.Resent, error) {
	was, known := map[string]event.Status{"d1": event.StatusDelivered, "unrecorded": event.StatusDropped}[deliveryID]
	if account != Acme || !known {
		return event.Resent{}, model.Errorf(model.CodeNotFound, "there is no such delivery")
	}
	return event.Resent{DeliveryID: deliveryID, EventID: eventID, PreviousStatus: was}, nil
}

func (fakeResender) Retry(_ context.Context, account, profileID string) (int, error) {
	if account != Acme || profileID != "prof-1" {
		return 0, model.Errorf(model.CodeNotFound, "there is no such profile")
	}
	return 141, nil
}

// fakeFinder finds two objects of every kind and an event, in the account where it was told to look;
// of all accounts in Other.
type fakeFinder struct{}

func (fakeFinder) FindObjects(_ context.Context, q model.ObjectSearch) ([]model.FoundObject, error) {
	if q.Everywhere {
		q.Account = Other
	}
	return slices.Repeat([]model.FoundObject{{Account: q.Account, ID: q.Text}}, 2), nil
}

func (fakeFinder) FindEvents(_ context.Context, account, text string, _ int) (event.Found, error) {
	if account == event.AnyAccount {
		account = Other
	}
	return event.Found{Records: []event.Record{{Event: event.Event{Account: account, ID: text, Channel: "SMS", Name: "DELIVERY"}}}}, nil
}
