package model

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestValidateProfile_shape(t *testing.T) {
	t.Parallel()
	type m = map[string]string
	many := func(n int) m {
		all := m{}
		for i := range n {
			all["H"+strconv.Itoa(i)] = "1"
		}
		return all
	}
	acme := ProfileDefaults{HeaderPrefix: "Acme-"}
	for i, c := range []struct {
		p    Profile
		want string // the field
	}{
		{Profile{Envelope: EnvelopeNone, ContentType: ContentTypeForm + "; charset=utf-8"}, ""},
		{Profile{Envelope: "none"}, "envelope"},
		{Profile{Envelope: EnvelopeNone, ContentType: "application/xml"}, "envelope"},
		{Profile{Envelope: EnvelopeResults, ContentType: ContentTypeForm}, "envelope"},
		{Profile{UserAgent: strings.Repeat("a", MaxTextLength)}, ""},
		{Profile{UserAgent: strings.Repeat("a", MaxTextLength+1)}, "userAgent"},
		{Profile{UserAgent: "a\nb"}, "userAgent"},
		{Profile{UserAgent: " "}, "userAgent"},
		{Profile{HeaderPrefix: strings.Repeat("a", MaxHeaderPrefix-1) + "-"}, ""},
		{Profile{HeaderPrefix: strings.Repeat("a", MaxHeaderPrefix) + "-"}, "headerPrefix"},
		{Profile{HeaderPrefix: "Acme"}, "headerPrefix"},
		{Profile{HeaderPrefix: "A: b-"}, "headerPrefix"},
		{Profile{Headers: m{"acme-event": "x"}, Defaults: acme}, "headers"},
		{Profile{Headers: m{"Acme-Event": "x"}, Defaults: acme, HeaderPrefix: NoHeaderPrefix}, ""},
		{Profile{Headers: m{"Belfry-Format": "as released"}}, ""},
		{Profile{Signature: SigningScheme{Scheme: "stripe", Header: "Acme-Test"}, Defaults: acme}, "headerPrefix"},
		{Profile{ComputedHeaders: many(MaxHeaders)}, ""},
		{Profile{ComputedHeaders: many(MaxHeaders + 1)}, "computedHeaders"},
		{Profile{ComputedHeaders: m{"A": strings.Repeat("1", MaxExpressionLength)}}, ""},
		{Profile{ComputedHeaders: m{"A": strings.Repeat("1", MaxExpressionLength+1)}}, "computedHeaders.A"},
		{Profile{ComputedHeaders: m{"a b": "1"}}, "computedHeaders"},
		{Profile{ComputedHeaders: m{"Webhook-Id": "1"}}, "computedHeaders"},
		{Profile{ComputedHeaders: m{"Expect": "1"}}, "computedHeaders"},
		{Profile{ComputedHeaders: m{SignatureHeader: "1"}}, "computedHeaders"},
		{Profile{ComputedHeaders: m{"Belfry-Test": "1"}}, "computedHeaders"},
		{Profile{ComputedHeaders: m{"Acme-Event-Id": "1"}, Defaults: acme}, "computedHeaders"},
		{Profile{ComputedHeaders: m{"A": "1", "a": "1"}}, "computedHeaders.a"},
		{Profile{ComputedHeaders: m{"A": "1"}, Headers: m{"a": "1"}}, "computedHeaders.A"},
	} {
		c.p.ID, c.p.URL = "p", "https://example.org/"
		var v Violations
		ValidateProfile(c.p, "", &v)
		if err := v.Err(); (err == nil) != (c.want == "") || err != nil && err.(*Error).Violations()[0].Field != c.want { //nolint:errorlint,forcetypeassert // it is never wrapped
			t.Errorf("%d: got %v, want %q", i, err, c.want)
		}
	}
}

func TestEffective_recordedDefaults(t *testing.T) {
	t.Parallel()
	stripe := SigningScheme{Scheme: "stripe", Header: "Acme-Signature"}
	for own, want := range map[SigningScheme]SigningScheme{
		{}: stripe, {Scheme: "stripe"}: stripe, {Header: "X"}: {Scheme: "stripe", Header: "X"},
		{Scheme: "github"}: {Scheme: "github"}, {Scheme: "standard"}: {Scheme: "standard"},
	} {
		if got := (Profile{Signature: own, Defaults: ProfileDefaults{Signing: stripe}}).Effective().Signature; got != want {
			t.Errorf("%+v: got %+v, want %+v", own, got, want)
		}
	}
	if got := (Profile{Defaults: ProfileDefaults{Retry: &Retry{MaxAgeSeconds: 60}}}).PullAge(); got != time.Minute {
		t.Errorf("a pull profile keeps events for %s", got)
	}
	if (Profile{}).Explicit().SigningOwner().OwnSigning() {
		t.Error("spelling out the built-in scheme changes who signs beside HMAC settings")
	}
}
