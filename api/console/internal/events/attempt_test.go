package events

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The command has every secret as a variable, and nothing in it is read by the
// shell.
func TestAttempt_curl(t *testing.T) {
	t.Parallel()
	w := wireRequest{URL: "https://x.example/it's", Body: `{"a":"$(id) 'b'"}`}
	w.add("X-Plain", "`id`")
	w.addProfile(&client.Profile{
		Headers:  map[string]string{"Authorization": "CANARY", "X-Tenant": "t"},
		Security: &client.Security{Type: "CUSTOM", Credentials: &client.Credentials{Headers: map[string]string{"X-$(id)-`id`": "CANARY"}}},
	})
	want := `BODY='{"a":"$(id) '\''b'\''"}'
curl -i 'https://x.example/it'\''s' \
  -H 'X-Plain: ` + "`id`" + `' \
  -H 'Authorization: '"$WEBHOOK_AUTHORIZATION" \
  -H 'X-Tenant: t' \
  -H 'X-$(id)-` + "`id`" + `: '"$WEBHOOK_X_ID_ID" \
  --data-binary "$BODY"`
	if got := w.curl(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAttempt_curlWithMaskedURL(t *testing.T) {
	t.Parallel()
	w := wireRequest{URL: "https://x.example/********/it's?token=********"}
	want := `curl -i 'https://x.example/'"$WEBHOOK_URL_SECRET_1"'/it'\''s?token='"$WEBHOOK_URL_SECRET_2" \`
	if got := w.curl(); !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// Headers that were kept are shown and sent again as they were; what the node
// masked comes from the shell. A signature is filled in where the body is all
// that it was made of.
func TestAttempt_sent(t *testing.T) {
	t.Parallel()
	v := &web.Visit{}
	a := event.Attempt{Attempt: 1, WebhookID: "d-1", HeadersCut: true, RequestHeaders: []event.HeaderField{
		{Name: "Authorization", Value: "Bearer ***"}, {Name: "Content-Type", Value: "application/json"}, {Name: "Webhook-Signature", Value: "v1,AAAA"}, {Name: "X-Api-Key", Value: "***"}, {Name: "X-Note", Value: "it's *** here"},
	}}
	e := event.Event{Channel: "WHATSAPP", Name: "TEMPLATE_UPDATE", Payload: json.RawMessage(`{"a":1}`)}
	d := event.Delivery{URL: "https://x.example/"}
	w := rebuildRequest(v, &e, &d, &a)
	want := `BODY='{"a":1}'
curl -i 'https://x.example/' \
  -H 'Authorization: '"Bearer $WEBHOOK_TOKEN" \
  -H 'Content-Type: application/json' \
  -H 'Webhook-Signature: v1,AAAA' \
  -H 'X-Api-Key: '"$WEBHOOK_X_API_KEY" \
  -H 'X-Note: it'\''s *** here' \
  --data-binary "$BODY"`
	if model.Batches(e.Channel, e.Name) {
		t.Fatal("the event is one of those that are batched")
	}
	if diff := cmp.Diff(want, w.Curl); diff != "" || w.Partial || w.Headers[4].Value != "it's *** here" || len(w.Notes) != 4 {
		t.Errorf("%v %v %v (-want +got):\n%s", w.Partial, w.Headers, w.Notes, diff)
	}
	a.WebhookID, a.RequestHeaders[1].Value = "bat_1", "application/xml"
	if w := rebuildRequest(v, &e, &d, &a); !w.Partial || len(w.Notes) != 6 {
		t.Errorf("of a batch in XML: %v, %v", w.Partial, w.Notes)
	}
	for _, tt := range []struct {
		name, want string
		fields     []event.HeaderField
	}{
		{"none", "", []event.HeaderField{{Name: "X-A", Value: "SHA256"}, {Name: "X-B", Value: "SHA3=00"}}},
		{"standard", "v1,AAAA", a.RequestHeaders},
		{"over the body", "SHA1=00ff", append(a.RequestHeaders, event.HeaderField{Name: "X-Own", Value: "SHA1=00ff"})},
	} {
		if got := signatureOf(tt.fields); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

// The phases of an attempt fill its time and nothing more.
func TestAttempt_phases(t *testing.T) {
	t.Parallel()
	for name, a := range map[string]event.Attempt{
		"all":     {DurationMs: 100, Timing: &event.Timing{DNSMs: 10, ConnectMs: 20, TLSMs: 30, FirstByteMs: 40}},
		"longer":  {DurationMs: 1, Timing: &event.Timing{DNSMs: 1.4, FirstByteMs: 2}}, // the duration is rounded
		"reused":  {DurationMs: 50, Timing: &event.Timing{FirstByteMs: 20, Reused: true}},
		"nothing": {Timing: &event.Timing{}},
	} {
		x := 0.0
		for _, p := range phasesOf(&a) {
			if p.X != x || p.W < 0 {
				t.Errorf("%s: %s begins at %g, want %g", name, p.Name, p.X, x)
			}
			x += p.W
		}
		if x < 999.9 || x > 1000.1 {
			t.Errorf("%s: the phases fill %g of 1000", name, x)
		}
	}
	if phasesOf(&event.Attempt{DurationMs: 5}) != nil {
		t.Error("there are phases of an attempt that sent nothing")
	}
}

// The requests into which a refused batch was split have one number, and a page
// each.
func TestAttemptAddress_parted(t *testing.T) {
	t.Parallel()
	d := event.Delivery{DeliveryID: "d", Attempts: []event.Attempt{{Attempt: 1, WebhookID: "bat_1"}, {Attempt: 1, WebhookID: "bat_2"}, {Attempt: 1, WebhookID: "d"}, {Attempt: 2, WebhookID: "d"}}}
	rec := event.Record{Deliveries: []event.Delivery{d}}
	for i := range d.Attempts {
		u, err := url.Parse(attemptAddress("e", &d, i))
		if err != nil {
			t.Fatal(err)
		}
		if _, got, err := findAttempt(&rec, "d", u.Path[strings.LastIndexByte(u.Path, '/')+1:], u.Query().Get("webhookId")); err != nil || got != i {
			t.Errorf("%s leads to attempt %d (%v), want %d", u, got, err, i)
		}
	}
}

func TestAttempt_rebuiltHMACHeaders(t *testing.T) {
	t.Parallel()
	own := map[string]string{"x-hub-signature": "x"}
	for _, tt := range []struct {
		profile    client.Profile
		name, want string
	}{
		{client.Profile{}, "", "X-Ib-Hmac-Signature X-Hub-Signature"},
		{client.Profile{}, "X-Sig", "X-Sig"},
		{client.Profile{Headers: own}, "", "X-Ib-Hmac-Signature"},
		{client.Profile{ComputedHeaders: own}, "", "X-Ib-Hmac-Signature"},
		{client.Profile{Signing: &client.ProfileSigning{Scheme: "github"}}, "", "X-Ib-Hmac-Signature"},
	} {
		if got := strings.Join(hmacHeaders(&tt.profile, tt.name), " "); got != tt.want {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

func TestAttemptOutcome(t *testing.T) {
	t.Parallel()
	for status, want := range map[event.Status]string{
		event.StatusRetrying: "Failed, will retry", event.StatusDead: "Failed, no more retries", event.StatusDropped: "Failed", event.StatusPending: "Failed",
	} {
		d := event.Delivery{Status: status, Attempts: []event.Attempt{{Outcome: "temporary"}, {Outcome: "temporary"}}}
		first, _ := attemptOutcome(&d, 0)
		if last, _ := attemptOutcome(&d, 1); first != "Failed" || last != want {
			t.Errorf("%s: %q and %q, want %q", status, first, last, want)
		}
	}
}
