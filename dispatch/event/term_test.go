package event

import (
	"slices"
	"strings"
	"testing"
)

func TestTerm(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", MaxSearchedBytes)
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
}

// Payloads are read from files, which may be damaged.
func FuzzValueHashes(f *testing.F) {
	for _, s := range []string{`{"a":"b\`, `"\"`, `{"a":-`, `"\u12"`, `"`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if n := len(slices.Collect((&Event{Payload: b}).ValueHashes)); n > MaxSearchedValues {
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
