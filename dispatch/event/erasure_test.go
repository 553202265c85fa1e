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

// covers reports whether x, alone in a set, applies to an event.
func covers(x *event.Erasure, e *event.Event, acceptedAt time.Time) bool {
	return event.NewErasureSet([]*event.Erasure{x}).Covering(e, acceptedAt) != nil
}

// mentions reports whether a text has one of the terms of x.
func mentions(x *event.Erasure, text string) bool {
	return event.NewErasureSet([]*event.Erasure{x}).Mentioning(x.Account, text, x.Before.Add(-1)) != nil
}

func coversPayload(x *event.Erasure, payload string) bool {
	return covers(x, &event.Event{Account: "acme", ID: "e", Payload: []byte(payload)}, erasedBefore.Add(-1))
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
				"/v1/385911234567", "42-385911234567", "+1 385911234567", "0.385911234567", "385911234567.5", "x385911234567y",
				"+385 91 123 4567 (2 calls)", "+385 91 123 4567 (2)", "+385 91 123 4567 9am-5pm", "+385 91 123 4567 2 times", "+385 91 123 4567 24/7",
				"+385 91 123 4567 - 2", "+385 91 123 4567 0917654321", "Ticket 12 +385 91 123 4567", "10:30 385 91 123 4567", "1) 385 91 123 4567",
				"/v1/385-91-123-4567", "/customers/17/385-91-123-4567/2", "2026-12-27 385 91 123 4567", "+385 91 123 4567x12",
				"+385 91 123 4567 091 765 4321", "091 765 4321 385 91 123 4567", "+385 91 123 4567/091 765 4321",
			},
			left: []string{
				"3859112345678", "1385911234567", "+385 91 123 45678", "+385-91-123-4567-8", "+385 91 123 4567 8", "+1 385 91 1234567", "911234567", "091 1234567", "385911234568",
				"38591123456", "38.5911234567", "385,911234567", "385\n911234567", "+385 91 123 4567 8 +385 91 7654321",
			},
		},
		{
			typed: []string{"1234567"},
			found: []string{"1234567", "call 123-4567", "+385 91 1234567", "ab1234567cd"},
			left:  []string{"+385911234567", "+385 91 123 4567", "091/123-4567", "(091) 123 4567", "+385 (0) 123 4567"},
		},
		{
			typed: []string{"2025550123"},
			found: []string{"(202) 555-0123", "202.555.0123", "(202) 555.0123", "+1 2025550123"},
			left:  []string{"1 202 555 0123", "1-202-555-0123", "+1 (202) 555-0123", "to=1+202+555+0123"},
		},
		{
			typed: []string{"20 26 12 27"},
			found: []string{"20261227", "20 26 12 27", "2026 1227", "20-26-12-27", "20 26 12 27 (2 calls)", "20 26 12 27 9-17", "42:20 26 12 27", "10:30 20 26 12 27"},
			left: []string{
				"2026-12-27", "2026/12/27", "2026.12.27", "2026-12-27T10:30:00Z", "2026-12-27 10:30", "q=due+2026-12-27", "/2026/12/27/post", "2026. 12. 27.", "2026 / 12 / 27", "20:26:12.27",
				"10:20 26 12 27", "2026.1227", "-20.261227", "20.26.12.27", "20.26.12.27:80", "202.6.12.27", "20.26-12.27", "+45 20 26 12 27", "20 26 12 27 99 is mine",
				"4f1c9abc-2026-1227-a716-44665544000f", "4f1c9abc-77b2-41da-2026-1227f544000f", "4111 2026 1227 0000",
			},
		},
		{typed: []string{"27122026"}, found: []string{"27 12 20 26"}, left: []string{"27.12.2026", "27/12/2026", "27-12-2026", "27. 12. 2026."}},
		{typed: []string{"12272026"}, left: []string{"12/27/2026"}},
		{typed: []string{"0612345678"}, found: []string{"06.12.34.56.78"}},
		{typed: []string{"(0)91 1234567"}, found: []string{"(0)91 1234567"}},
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
					if mentions(x, text) != want || coversPayload(x, textPayload(t, text)) != want {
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
		if err != nil || covers(x, &c.e, c.at) != c.want || mentions(x, number) != (c.search != "") {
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
			mentions(x, before+search+after)
			coversPayload(x, before+after)
		}
		for _, term := range []string{"+385 91 1234567", "ann@example.com"} {
			x, text := erasureOf(t, term), before+" ,"+term+", "+after
			if !mentions(x, text) || !coversPayload(x, textPayload(t, text)) || !coversPayload(x, textPayload(t, url.QueryEscape(text))) {
				t.Errorf("%q is not found in %q", term, text)
			}
		}
	})
}

func TestErasure_matchesWholeValues(t *testing.T) {
	t.Parallel()
	const id = "cus_Q81xT1"
	x := erasureOf(t, event.ErasureTerms{Values: []string{" " + id + "\u200b", "4711000", "a b/c+d", "auth0|😀1"}}.Search())
	for want, texts := range map[bool][]string{
		true: {
			id, "4711000", "a b/c+d", "https://a.example/customers/" + id, "https://a.example/" + id + "/orders?x=1", "/v1/" + id + "#top", "customers/" + id,
			"https://a.example/?a=1&c=" + id + "&b=2", "https://a.example/?a=1&amp;c=" + id, "https://a.example/#/c/" + id, "See https://a.example/c/" + id + ", or call.",
			"[new] (https://a.example/c/" + id + ").", `<a href="/c/` + id + `">`, "/c/cus%5FQ81xT1", "/login?next=%2Fc%2F" + id + "%3Fx%3D1", "/?q=a+b%2Fc%2Bd", "/a%20b%2Fc+d/",
			"/u/auth0%7C%F0%9F%98%801", `{"customer":"` + id + `"}`, `{"n": [1, 4711000], "cut off`, `{"u":"https:\/\/a.example\/` + id + `"}`,
		},
		false: {
			id + "2", "x" + id, "CUS_Q81XT1", id[:9], "Hello " + id, "order-" + id, "/c/" + id + "2", "/c/" + id + ".json", "/c/x-" + id, "/?" + id + "=1", "/?c=" + id + "x",
			"https://" + id + "/", `{"` + id + `" : 1}`, "47110001", `[14711000,4711000.5,-4711000]`,
		},
	} {
		for _, text := range texts {
			for where, e := range map[string]event.Event{
				"payload": {Payload: []byte(textPayload(t, text))}, "ordering key": {OrderingKey: text}, "user": {User: text}, "URL": {Webhook: &event.Webhook{URL: text}},
			} {
				e.Account = "acme"
				if covers(x, &e, time.Time{}) != want || mentions(x, text) != want {
					t.Errorf("%q as %s: want %t", text, where, want)
				}
			}
		}
	}
	for payload, want := range map[string]bool{
		`{"a":[{"b":4711000}]}`: true, `{"a":"\\","b":"cus\u005fQ81xT1"}`: true, `{"a":"auth0|\ud83d\ude001"}`: true, `{"4711000":47110000}`: false,
	} {
		if coversPayload(x, payload) != want {
			t.Errorf("%s: want %t", payload, want)
		}
	}
}

func TestErasureTerms_areChecked(t *testing.T) {
	t.Parallel()
	for value, ok := range map[string]bool{
		"12345": false, "123456": true, " 12345 ": false, "čćžšđ": false, "12\n3456": false, strings.Repeat("č", 255): true, strings.Repeat("x", 256): false,
	} {
		_, err := event.NewErasure("acme", erasedBefore, "", event.ErasureTerms{Values: []string{value}}.Search())
		if (event.CheckErasureValue(value) == "") != ok || (err == nil) != ok {
			t.Errorf("%q: %v", value, err)
		}
	}
	list := event.ErasureTerms{Searches: []string{"ann@example.com"}}.Search()
	if event.CheckErasureSearch(list) == "" || event.CheckErasureSearch("ann@example.com") != "" {
		t.Error("a list passes as one search, or an address does not")
	}
	for _, search := range []string{event.ErasureTerms{}.Search(), `{"values":[]}`, list[:len(list)-1]} {
		if _, err := event.NewErasure("acme", erasedBefore, "", search); err == nil {
			t.Errorf("%s was accepted", search)
		}
	}
}

// BenchmarkErasureSet reports as x-one how many times the cost of one term that of many is.
func BenchmarkErasureSet(b *testing.B) {
	events := make([]event.Event, 2000) // so that their values are not all in the processor's cache
	for n := range events {
		var results []string
		for i := range 4 {
			results = append(results, fmt.Sprintf(`{"messageId":"4f1c9a%02d-77b2-41d4-a716-4466%08d","to":"38591%07[2]d","email":"p%[2]d@example.com","sentAt":"2026-01-31T12:00:00.123+0000",`+
				`"price":{"pricePerMessage":0.0125,"currency":"EUR"},"link":"https://a.example/c/cus_%[2]d","status":{"id":5,"name":"DELIVERED_TO_HANDSET"}}`, i, 4*n+i))
		}
		events[n] = event.Event{Account: "acme", ID: "e", Payload: []byte(`{"results":[` + strings.Join(results, ",") + `]}`)}
	}
	for _, format := range []string{"+38598%07d", "q%d@example.com", "cus_Q%07d"} {
		one := setOf(b, format, 1, 1)
		for _, size := range [][2]int{{200, 1}, {1, 1000}, {1000, 1000}} {
			b.Run(fmt.Sprintf("%.3s/%dx%d", format, size[0], size[1]), func(b *testing.B) {
				sets := [2]*event.ErasureSet{one, setOf(b, format, size[0], size[1])}
				var took [2]time.Duration
				for b.Loop() {
					for i, set := range sets {
						began := time.Now()
						for n := range events {
							set.Covering(&events[n], time.Time{})
						}
						took[i] += time.Since(began)
					}
				}
				b.ReportMetric(float64(took[1])/float64(took[0]), "x-one")
				b.ReportMetric(float64(took[1])/float64(b.N*len(events)), "ns/event")
			})
		}
	}
}

// setOf returns a set of erasures with so many terms each, whose index is built.
func setOf(b *testing.B, format string, erasures, terms int) *event.ErasureSet {
	b.Helper()
	xs := make([]*event.Erasure, erasures)
	for i := range xs {
		var list event.ErasureTerms
		for k := range terms {
			if term := fmt.Sprintf(format, i*terms+k); event.CheckErasureSearch(term) == "" {
				list.Searches = append(list.Searches, term)
			} else {
				list.Values = append(list.Values, term)
			}
		}
		xs[i] = erasureOf(b, list.Search())
	}
	set := event.NewErasureSet(xs)
	if set.Mentioning("acme", fmt.Sprintf(format, erasures*terms-1), time.Time{}) == nil {
		b.Fatal("the last term is not found")
	}
	return set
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
			if covers(x, &c.e, c.at) != slices.Contains(c.want, i) {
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
