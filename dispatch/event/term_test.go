package event

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTerm(t *testing.T) {
	t.Parallel()
	long, wide := strings.Repeat("x", MaxSearchedBytes), strings.Repeat("Ж", MaxSearchedBytes/2)
	for _, tc := range []struct {
		value       string // as it is written in a payload
		finds, skip []string
	}{
		{`"sms-7301-1"`, []string{"sms-7301-1", " SMS-7301-1 ", "e1", "lantern"}, []string{"sms-7301", "member", ""}},
		{
			`"4915550100001"`,
			[]string{"+49 155 5010 0001", "0049-155-50100001", "0155/50100001", "+49 (0)155 50100001", "0100001", "\u202a+49\u00a0155\u201150100001\u202c"},
			[]string{"100001", "+48 155 5010 0001", "491555010000"},
		},
		{`"(415) 555-0100"`, []string{"+1 415 555 0100", "415.555.0100"}, []string{"1234 415 555 0100"}},
		{`4915550100001`, []string{"+49 155 50100001"}, nil},
		{`"2034072219640523072"`, []string{"2034072219640523072"}, []string{"0523072"}},
		{`[{"a" : "q\"\\", "b": "https:\/\/a.example\/\u00c4"}]`, []string{`q"\`, "https://a.example/ä"}, []string{"a", "b"}},
		{`"Заказ-7"`, []string{"ЗАКАЗ-7"}, nil},
		{`"İZMİR-ΟΔΌς"`, []string{"İZMİR-ΟΔΌς"}, nil},
		{`"STOP "`, []string{"STOP", "stop ", "\ufeffStop\r\n"}, []string{"ST OP", "STO", " ", "\u200b"}},
		{`"\u200b\tSTOP\u00a0\r\n\u0000"`, []string{"STOP"}, nil},
		{`"ST\u00adOP \n\u2003all"`, []string{"stop all", "STOP\tALL", "STOP  ALL"}, []string{"STOPALL", "STOP"}},
		{`[" ", "\u200b", "\u2764\ufe0f"]`, []string{"\u2764"}, []string{" ", "\u200b"}},
		{`"\u202a+49\u00a0155\u201150100001\u202c\n"`, []string{"4915550100001", "0100001"}, nil},
		{`" https://a.example/in\n"`, []string{"https://a.example/in"}, nil},
		{`["οδος", "İptal", "kapı", "Straße", "a–b"]`, []string{"ΟΔΟΣ", "iptal", "KAPI", "STRASSE", "a-b"}, []string{"kap", "ab"}},
		{`["` + strings.Repeat(`\u0436`, MaxSearchedBytes/2) + `","y` + strings.Repeat(`\u0436`, MaxSearchedBytes/2) + `"]`, []string{wide}, []string{"y" + wide}},
		{`["` + strings.Repeat(`\u0436`, MaxSearchedBytes/2) + `",` + strings.Repeat("1,", MaxSearchedValues-1) + `"last"]`, []string{wide, "last"}, nil},
		{`["` + long + `","` + long + `y"]`, []string{long}, []string{long + "y"}},
		{`[` + strings.Repeat("1,", MaxSearchedValues-1) + `"last","beyond"]`, []string{"last"}, []string{"beyond"}},
	} {
		e := &Event{ID: "e1", Resource: "Lantern", Payload: []byte(`{"member":` + tc.value + `}`)}
		for _, typed := range tc.finds {
			if term := NewTerm(typed); !term.InEvent(e) || !slices.Contains(slices.Collect(e.ValueHashes), term.Hash()) {
				t.Errorf("%q does not find %s, or has another hash", typed, tc.value)
			}
		}
		for _, typed := range tc.skip {
			if NewTerm(typed).InEvent(e) {
				t.Errorf("%q finds %s", typed, tc.value)
			}
		}
	}
}

// The hashes are in files.
func TestValueHash_stable(t *testing.T) {
	t.Parallel()
	if got := ValueHash([]byte("FooBar")); got != 0xbf9cf968 {
		t.Errorf("got %#x", got)
	}
	// The second is of the value as it is written.
	got := slices.Collect((&Event{Payload: []byte(`{"a":"FooBar\u00a0"}`)}).ValueHashes)
	if !slices.Equal(got, []uint32{0xbf9cf968, (0xbf9cf968 ^ 0xa0) * 16777619 % (1 << 32)}) {
		t.Errorf("got %#x", got)
	}
}

// Whatever is in a value, the index has what a search for it looks up.
func FuzzTerm_findsItsValue(f *testing.F) {
	for _, s := range []string{"a  b", " a", "a ", "a\x7fb", "ẞ", "ǅ", "µ", "𐐀\U000e0001", "1234567\t", "a \u200b b", " 123 4567 ", "ÿŸ\u0085x"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, value string) {
		e, folded := &Event{User: value}, string(appendFolded(nil, []byte(value)))
		for _, typed := range []string{value, folded} {
			if term := NewTerm(typed); folded != "" && (!term.InEvent(e) || !slices.Contains(slices.Collect(e.ValueHashes), term.Hash())) {
				t.Errorf("%q does not find %q, or has another hash", typed, value)
			}
		}
	})
}

// An erasure by value overlooks the white space that a search does.
func TestErasure_whiteSpace(t *testing.T) {
	t.Parallel()
	const typed = "Ann Smith "
	x, err := NewErasure("acme", time.Unix(1, 0), "", ErasureTerms{Values: []string{typed}}.Search())
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]bool{
		`Ann Smith`: true, `Ann Smith `: true, `\tAnn\u00a0Smith\r\n`: true, `\ufeffAnn \n Smi\u200bth`: true,
		`AnnSmith`: false, `Ann Smith 2`: false, `Ann\u200bSmith`: false,
	} {
		e := &Event{Account: "acme", Payload: []byte(`{"name":"` + value + `"}`)}
		if erased, found := NewErasureSet([]*Erasure{x}).Covering(e, time.Unix(0, 0)) != nil, NewTerm(typed).InEvent(e); erased != want || found != want {
			t.Errorf("%s: erased %t, found %t", value, erased, found)
		}
	}
	if CheckErasureValue("a     b") == "" || CheckErasureValue("ab\u200b\u200bcd") == "" {
		t.Error("white space makes a value long enough")
	}
}

func BenchmarkValueHashes(b *testing.B) {
	for name, text := range map[string]string{"latin": "Your parcel is on its way", "cyrillic": "Ваша посылка уже в пути", "spaced": "Your parcel is on its way "} {
		e := &Event{ID: "e1", Payload: []byte(`{"messageId":"2034072219640523072","to":"4915550100001","status":{"id":5,"name":"DELIVERED_TO_HANDSET"},` +
			`"sentAt":"2026-03-14T08:15:00.000+0000","text":"` + text + `"}`)}
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				e.ValueHashes(func(uint32) bool { return true })
			}
		})
	}
}

// Payloads are read from files, which may be damaged.
func FuzzValueHashes(f *testing.F) {
	for _, s := range []string{`{"a":"b\`, `"\"`, `{"a":-`, `"\u12"`, `"`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if n := len(slices.Collect((&Event{Payload: b}).ValueHashes)); n > 2*(MaxSearchedValues+len(b)/MaxSearchedBytes) {
			t.Errorf("%d values", n)
		}
	})
}

// What a producer's log or a row of the console shows finds the event, also through an index.
func TestTerm_asShown(t *testing.T) {
	t.Parallel()
	e := &Event{ID: cloudID("urn:shop", "order abc"), Webhook: &Webhook{URL: "https://hooks.example/in?to=http://x"}}
	for typed, want := range map[string]bool{
		"Order ABC": true, "urn:shop order abc": true, "abc": false, "urn:shop": false,
		"hooks.example/in?to=http://x": true, e.Webhook.URL: true, "http://hooks.example/in?to=http://x": false, "hooks.example": false,
	} {
		term := NewTerm(typed)
		indexed := slices.ContainsFunc(slices.Collect(e.ValueHashes), func(h uint32) bool { return slices.Contains(term.Hashes(), h) })
		if term.InEvent(e) != want || indexed != want {
			t.Errorf("%q: found %t, in the index %t", typed, term.InEvent(e), indexed)
		}
	}
}
