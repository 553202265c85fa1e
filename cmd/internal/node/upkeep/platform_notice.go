package upkeep

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/event/sample"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// fact identifies what a notice says, whoever tells it and how often.
type fact struct {
	Account   string // the EventName of the account that it is about
	ProfileID string // the resource of the event; empty if it is about no profile
	Name      string // one of the event.Notice constants
	ID        string
}

// notice is a fact on its way to its account, or to the platform.
type notice struct {
	fact
	// own is the payload for the account, and shared what the platform gets.
	//
	// INV node-platform-no-event-data: shared is made of the configuration, times, numbers and fixed words. It
	// has nothing of an event or a response, and of a URL only the host.
	own, shared map[string]any
	created     uint64 // config index at which the profile was created; 0: any
	// outlives reports whether the notice is still due though its profile is deleted; nil: it is not.
	outlives func() bool
}

// id returns an event id with a prefix. It is the same on every node, and differs between accounts.
func (f *fact) id(prefix string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", f.Account, f.ProfileID, f.Name, f.ID))
	return prefix + hex.EncodeToString(sum[:16])
}

func (f *fact) ownID() string { return f.id(f.Name + "-") }

// ownEvent returns the notice as an event of the account that it is about.
func (n *notice) ownEvent(now time.Time) (*event.Event, error) {
	return n.encode(&event.Event{Account: n.Account, ID: n.ownID()}, n.own, now)
}

// platformEvent returns the notice as an event of the listener to. Its ordering key keeps a recovery behind its failure.
func (n *notice) platformEvent(to string, about *model.Account, profile *model.Profile, now time.Time) (*event.Event, error) {
	fields := map[string]any{"event": n.Name, "accountId": about.ID, "accountName": about.Name, "profileId": n.ProfileID}
	if u, err := url.Parse(profile.URL); err == nil && !profile.Pulls() {
		fields["host"] = u.Host
	}
	maps.Copy(fields, n.shared)
	maps.DeleteFunc(fields, func(_ string, v any) bool { return v == "" || v == 0 })
	return n.encode(&event.Event{Account: to, ID: n.id(index.PlatformPrefix), OrderingKey: about.ID}, fields, now)
}

// encode completes e.
func (n *notice) encode(e *event.Event, fields map[string]any, now time.Time) (*event.Event, error) {
	payload, err := json.Marshal(fields)
	if err != nil {
		return nil, fmt.Errorf("encode the payload: %w", err)
	}
	e.GivenID, e.Channel, e.Name, e.Resource = true, event.ChannelOperator, n.Name, n.ProfileID
	e.OccurredAt, e.ReceivedAt, e.Payload = now.UTC(), now.UTC(), payload
	return e, nil
}

func outageNotice(o *outbox.OutageNotice) notice {
	n := notice{
		fact:    fact{Account: o.Account, ProfileID: o.ProfileID, Name: event.NoticeRecovered, ID: fmt.Sprint(o.Created, o.Since.UnixNano()) + o.Host},
		own:     map[string]any{"at": o.At.UTC(), "outcome": webhook.ClassOK, "statusCode": o.StatusCode, "error": ""},
		shared:  map[string]any{"failingSince": o.Since.UTC(), "at": o.At.UTC()},
		created: o.Created,
	}
	if !o.Recovered {
		n.Name, n.own["outcome"], n.own["error"] = event.NoticeFailing, o.Outcome, reasonOf(o)
		maps.Copy(n.shared, map[string]any{"outcome": o.Outcome, "statusCode": o.StatusCode, "errorClass": o.ErrorClass, "reason": reasonOf(o)})
	}
	return n
}

func disabledNotice(account string, p index.Gone, reason string) notice {
	return notice{
		fact:   fact{Account: account, ProfileID: p.ProfileID, Name: event.NoticeDisabled, ID: fmt.Sprint(p.At.UnixNano())},
		own:    map[string]any{"profileId": p.ProfileID, "reason": reason},
		shared: map[string]any{"at": p.At.UTC(), "reason": reason},
	}
}

// fillingNotice has only figures of the endpoint: the total would tell an account about the others.
func fillingNotice(f *outbox.Filler, now time.Time) notice {
	n := notice{
		fact:   fact{Account: f.Account, ProfileID: outbox.ProfileOf(f.Destination), Name: event.NoticeFilling, ID: fmt.Sprint(now.Truncate(fillingPeriod).Unix())},
		shared: map[string]any{"deadLetters": f.Count, "bytes": f.Bytes, "remedy": event.RemedyFilling},
		// Dead letters stay when their profile is deleted.
		outlives: func() bool { return true },
	}
	n.own = maps.Clone(n.shared)
	if n.ProfileID != "" {
		n.own["profileId"] = n.ProfileID
	} else {
		n.own["url"] = outbox.OriginOf(f.Destination)
	}
	return n
}

// Sample returns the payload of a test event for a profile that has a subscription with AllAccounts. The payload
// is about an account that does not exist. Sample returns nil for any other profile, or if the profile gets no
// notices with that name.
func (p *Platform) Sample(account, profileID, name string) []byte {
	if !p.opts.Index.Snapshot().Listens(account, profileID) {
		return nil
	}
	const id = sample.IDPrefix + "id"
	now := p.opts.Now().UTC().Truncate(time.Second)
	var n notice
	switch name {
	case event.NoticeFailing, event.NoticeRecovered:
		o := outbox.OutageNotice{Recovered: name == event.NoticeRecovered}
		o.ProfileID, o.Since, o.At = id, now.Add(-time.Minute), now
		o.Outcome, o.StatusCode, o.ErrorClass = string(webhook.ClassTemporary), http.StatusServiceUnavailable, string(webhook.ErrorStatus)
		n = outageNotice(&o)
	case event.NoticeDisabled:
		n = disabledNotice(id, index.Gone{ProfileID: id, At: now}, model.ReasonGone)
	case event.NoticeFilling:
		n = fillingNotice(&outbox.Filler{Destination: outbox.Target{ProfileID: id}.Destination(), Load: outbox.Load{Count: 50_000, Bytes: 76_800_000}}, now)
	case event.NoticeCertificate:
		c := model.Certificate{ID: id, IssuedTo: "CN=Example", SerialNumber: "1", ValidUntil: now.Add(expiryWarnings[0])}
		n = p.opts.Expiry.warnings(now, id, &c)[0]
	default:
		return nil
	}
	var profile model.Profile
	if n.ProfileID != "" {
		profile.URL = "https://hooks.example.com"
	}
	e, err := n.platformEvent(account, &model.Account{ID: id, Name: "Example Ltd"}, &profile, now)
	if err != nil {
		return nil // texts, numbers and present times can always be encoded
	}
	return e.Payload
}

// reasons has fixed texts that replace the errors of attempts, which may quote an event, a response or a URL.
var reasons = map[webhook.ErrorClass]string{
	webhook.ErrorDNS:       "the host name could not be resolved",
	webhook.ErrorConnect:   "no connection could be made",
	webhook.ErrorTLS:       "the TLS handshake failed",
	webhook.ErrorTimeout:   "the server did not respond in time",
	webhook.ErrorReset:     "the server closed the connection",
	webhook.ErrorProtocol:  "the response was not valid HTTP",
	webhook.ErrorBody:      "the response did not match responseBodyRegex",
	webhook.ErrorAuth:      "the credentials could not be used",
	webhook.ErrorBlocked:   "the address is not allowed",
	webhook.ErrorConfig:    "the settings could not be used",
	webhook.ErrorTransform: "the request could not be made from the event",
}

func reasonOf(o *outbox.OutageNotice) string {
	other := "the request failed"
	switch {
	case o.Outcome == outbox.OutcomeExpired:
		other = "events expired before they were polled and confirmed"
	case o.StatusCode != 0:
		other = fmt.Sprintf("the server returned %d", o.StatusCode)
	}
	return cmp.Or(reasons[webhook.ErrorClass(o.ErrorClass)], other)
}
