package event_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

var erasedBefore = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func erasureOf(tb testing.TB, search string) *event.Erasure {
	tb.Helper()
	x, err := event.NewErasure("acme", erasedBefore, "", search)
	if err != nil {
		tb.Fatalf("%q: %v", search, err)
	}
	return x
}

func coversPayload(x *event.Erasure, payload string) bool {
	return x.Covers(&event.Event{Account: "acme", ID: "e", Payload: []byte(payload)}, erasedBefore.Add(-1))
}

func textPayload(tb testing.TB, text string) string {
	tb.Helper()
	b, err := json.Marshal(map[string]string{"text": text})
	if err != nil {
		tb.Fatal(err)
	}
	return string(b)
}

func TestErasure_matchesCompleteNumbersAndAddresses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ typed, found, left []string }{
		{
			typed: []string{"+385911234567", "385911234567", "00385 91 123-4567", "+385 (0)91 1234567", "tel:+385911234567", " \u202a+385\u00a091\u20111234567\u202c"},
			found: []string{
				"385911234567", "+385911234567", "00385911234567", "00 385 91 1234567", "+385 91 123 4567", "+385 (0) 91 / 123-45-67", "(+385) 91 1234567",
				"+385.91.123.4567", "+385.911234567", "whatsapp:+385911234567", "tel:+385-91-123-4567;ext=2", "385911234567@s.whatsapp.net",
				"Call me on +385 91 123 4567.", "Call +385 91 123 4567. 2 lines", "line\n385911234567\n2", "请拨打385911234567谢谢", "＋３８５９１１２３４５６７", "٣٨٥٩١١٢٣٤٥٦٧",
				"to=%2B385911234567&x=1", "to=%2B385%2091%201234567", "text=call+385+91+1234567", "u=to%253D%252B385%252091%25201234567", "100%385911234567",
				`{"to":"\u002b385\u002091 1234567"}`, "+385&nbsp;91&nbsp;1234567", "385917654321 385911234567", "385911234567,385917654321",
				"+385 91 7654321 +385 91 1234567 +385 91 1111111", "order 12 385911234567 3 times", "+385 91 1234567 2026-01-01", "+385 91 1234567 10:30",
				"chat-385917654321-385911234567", "sms-385911234567-1", "385917654321.385911234567",
			},
			left: []string{
				"3859112345678", "1385911234567", "+1 385911234567", "+385 91 123 4567 8", "+1 385 91 1234567", "911234567", "091 1234567", "385911234568",
				"38591123456", "38.5911234567", "0.385911234567", "385911234567.5", "385,911234567", "385\n911234567", "+385 91 123 4567 8 +385 91 7654321",
			},
		},
		{
			typed: []string{"1234567"},
			found: []string{"1234567", "call 123-4567"},
			left:  []string{"+385911234567", "+385 91 1234567", "091/123-4567", "+385 91 1234567 2026-01-01", "ab1234567cd"},
		},
		{
			typed: []string{"2025550123"},
			found: []string{"(202) 555-0123", "202.555.0123"},
			left:  []string{"+1 2025550123", "1 2025550123", "1-202-555-0123", "+1 (202) 555-0123", "to=%2B1+2025550123"},
		},
		{
			typed: []string{"ann@example.com", "mailto:Ann@Example.COM"},
			found: []string{
				"ann@example.com", "ANN@EXAMPLE.COM", "Ann <ann@example.com>", "Write to ann@example.com.", "'ann@example.com'", "mailto:ann@example.com?subject=x",
				"to=ann%40example.com", "text=write+to+ann%40example.com+now", "ann&#64;example.com", "hi\nann@example.com", `"hi\nann@example.com"`, "给ann@example.com发",
				"jo@example.com,ann@example.com",
			},
			left: []string{
				"joann@example.com", "jo.ann@example.com", "jo+ann@example.com 5%", "jo_ann@example.com", "o'ann@example.com", "jöann@example.com", "jo%2Bann%40example.com",
				"ann@example.com.au", "ann@example.community", "ann@example.co", "anne@example.com", "ann@mail.example.com",
			},
		},
		{typed: []string{"ann+x@example.com"}, found: []string{"ann%2Bx%40example.com", "ann+x@example.com"}, left: []string{"ann@example.com"}},
	} {
		for _, typed := range c.typed {
			x := erasureOf(t, typed)
			for want, texts := range map[bool][]string{true: c.found, false: c.left} {
				for _, text := range texts {
					if x.Mentions(text) != want || coversPayload(x, textPayload(t, text)) != want {
						t.Errorf("%q in %q: want %t", typed, text, want)
					}
				}
			}
		}
	}
}

func TestErasure_looksAtTheWholePayload(t *testing.T) {
	t.Parallel()
	x := erasureOf(t, "+385911234560")
	for payload, want := range map[string]bool{
		`{"to":385911234560}`:                true,
		`{"to":385911234560.0}`:              true,
		`{"to":3.8591123456E11}`:             true,
		`{"to":3.8591123456e+11}`:            true,
		`{"to":[1,385911234560,2]}`:          true,
		`{"385911234560":true}`:              true,
		`{"to":"\u0033859112345\u00360"}`:    true,
		`{"to":"385911234560\u0031"}`:        false,
		`{"to":[385,911234560]}`:             false,
		`{"385":911234560,"b":3.8591123456}`: false,
		`{"a":[` + strings.Repeat(`"x",`, 2*event.MaxSearchedValues) + `{"b":"` + strings.Repeat("y ", event.MaxSearchedBytes) + `385911234560"}]}`: true,
	} {
		if coversPayload(x, payload) != want {
			t.Errorf("%.80s: want %t", payload, want)
		}
	}
}

func TestErasure_coversOneAccountBeforeItsTime(t *testing.T) {
	t.Parallel()
	const number = "385911234567"
	early := erasedBefore.Add(-1)
	for _, c := range []struct {
		name, id, search string
		e                event.Event
		at               time.Time
		want             bool
	}{
		{"all", "", "", event.Event{Account: "acme"}, early, true},
		{"too late", "", "", event.Event{Account: "acme"}, erasedBefore, false},
		{"another account", "", number, event.Event{Account: "other", User: number}, early, false},
		{"id", "e1", "", event.Event{Account: "acme", ID: "e1"}, early, true},
		{"another id", "e1", number, event.Event{Account: "acme", ID: "E1", User: number}, early, false},
		{"id without the number", "e1", number, event.Event{Account: "acme", ID: "e1"}, early, false},
		{"resource", "", number, event.Event{Account: "acme", Resource: number}, early, true},
		{"ordering key", "", number, event.Event{Account: "acme", OrderingKey: "chat:" + number}, early, true},
		{"URL", "", number, event.Event{Account: "acme", Webhook: &event.Webhook{URL: "https://a.example/?to=%2B" + number}}, early, true},
	} {
		x, err := event.NewErasure("acme", erasedBefore, c.id, c.search)
		if err != nil || x.Covers(&c.e, c.at) != c.want || x.Mentions(number) != (c.search != "") {
			t.Errorf("%s: want %t; error %v", c.name, c.want, err)
		}
	}
}

func TestNewErasure_refusesWhatIsNotComplete(t *testing.T) {
	t.Parallel()
	for _, search := range []string{
		" ", "123456", "00123456", strings.Repeat("1", 21), "Ann Smith", "*4567890", "@example.com", "ann@", "ann@example", "ann@example.",
		"a@b.c d@e.f", strings.Repeat("a", 251) + "@b.c",
	} {
		if _, err := event.NewErasure("acme", erasedBefore, "", search); err == nil {
			t.Errorf("%q was accepted", search)
		}
	}
	erasureOf(t, strings.Repeat("1", 20))
	erasureOf(t, strings.Repeat("a", 250)+"@b.c")
}

// Whatever surrounds it, a term between commas is found, plain and encoded.
func FuzzErasure(f *testing.F) {
	f.Add("1 2 (0)", `\u00`, "+385 91 1234567")
	f.Add("%", "1.5e", "ann@example.com")
	f.Add("&#", "\xff", "00 00 1234567")
	f.Fuzz(func(t *testing.T, before, after, search string) {
		if x, err := event.NewErasure("acme", erasedBefore, "", search); err == nil {
			x.Mentions(before + search + after)
			coversPayload(x, before+after)
		}
		for _, term := range []string{"+385 91 1234567", "ann@example.com"} {
			x, text := erasureOf(t, term), before+" ,"+term+", "+after
			if !x.Mentions(text) || !coversPayload(x, textPayload(t, text)) || !coversPayload(x, textPayload(t, url.QueryEscape(text))) {
				t.Errorf("%q is not found in %q", term, text)
			}
		}
	})
}

func BenchmarkErasure_Covers(b *testing.B) {
	var results []string
	for i := range 4 {
		results = append(results, fmt.Sprintf(`{"messageId":"4f1c9a%d-77b2-41d4-a716-44665544","to":"38591765432%d","sentAt":"2026-01-31T12:00:00.123+0000",`+
			`"price":{"pricePerMessage":0.0125,"currency":"EUR"},"status":{"id":5,"name":"DELIVERED_TO_HANDSET","description":"Message delivered"}}`, i, i))
	}
	e := &event.Event{Account: "acme", ID: "e", Payload: []byte(`{"results":[` + strings.Join(results, ",") + `]}`)}
	for _, search := range []string{"+385911234567", "ann@example.com"} {
		x := erasureOf(b, search)
		b.Run(search, func(b *testing.B) {
			b.SetBytes(int64(len(e.Payload)))
			for b.Loop() {
				x.Covers(e, time.Time{})
			}
		})
	}
}

func TestErasureSet_findsEveryErasureOfAnEvent(t *testing.T) {
	t.Parallel()
	early := erasedBefore.Add(-time.Hour)
	var xs []*event.Erasure
	for _, c := range []struct {
		account    string
		before     time.Time
		id, search string
	}{
		{"acme", erasedBefore, "", "+385911234567"},
		{"acme", erasedBefore, "e1", ""},
		{"acme", early, "", ""},
		{"other", erasedBefore, "", "+385911234567"},
		{"acme", early, "", "385 91 1234567"},
		{"acme", erasedBefore, "e2", "ann@example.com"},
	} {
		x, err := event.NewErasure(c.account, c.before, c.id, c.search)
		if err != nil {
			t.Fatal(err)
		}
		xs = append(xs, x)
	}
	set := event.NewErasureSet(xs)
	for _, c := range []struct {
		e    event.Event
		at   time.Time
		want []int
	}{
		{event.Event{Account: "acme", ID: "e1", User: "385911234567", Resource: "385911234567"}, early.Add(-1), []int{0, 1, 2, 4}},
		{event.Event{Account: "acme", ID: "e1", User: "385911234567"}, early, []int{0, 1}},
		{event.Event{Account: "acme", ID: "e1", User: "385911234567"}, erasedBefore, nil},
		{event.Event{Account: "acme", ID: "/shop e1"}, early, []int{1}},
		{event.Event{Account: "acme", ID: "sha256:00", CloudEventID: "e1"}, early, []int{1}},
		{event.Event{Account: "acme", ID: "e1 e2"}, early, nil},
		{event.Event{Account: "acme", ID: "e2", User: "ann@example.com"}, early, []int{5}},
		{event.Event{Account: "acme", ID: "e3", User: "ann@example.com"}, early, nil},
		{event.Event{Account: "other", ID: "e1", User: "385911234567"}, early, []int{3}},
		{event.Event{Account: "third", ID: "e1", User: "385911234567"}, early, nil},
	} {
		if got := set.Covering(&c.e, c.at); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%+v: covered by %v, want %v", c.e, got, c.want)
		}
		for i, x := range xs {
			if x.Covers(&c.e, c.at) != slices.Contains(c.want, i) {
				t.Errorf("%+v: erasure %d alone disagrees with the set", c.e, i)
			}
		}
	}
	if got := set.Mentioning("acme", "no route to 385911234567", early); !slices.Equal(got, []int{0}) {
		t.Errorf("mentioned by %v", got)
	}
	var none *event.ErasureSet
	if !set.Has("other") || set.Has("third") || none.Has("acme") || none.Covering(&event.Event{}, early) != nil || none.Mentioning("", "x", early) != nil {
		t.Error("a set has an account without erasures, or lacks one with")
	}
}
