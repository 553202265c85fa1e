package model

import (
	"testing"
	"time"
)

// Tokens end when their key gets more after it has lost something, and not with either alone.
func TestKeyHistory_tokens(t *testing.T) {
	t.Parallel()
	one, both := Reach{Scopes: []Scope{ScopeEventsRead}}, Reach{Scopes: []Scope{ScopeEventsRead, ScopeEventsWrite}}
	here, there := Reach{CIDRs: ranges("10.0.0.0/8")}, Reach{CIDRs: ranges("192.0.2.0/24")}
	for name, tt := range map[string]struct {
		states []Reach
		undone uint64
	}{
		"narrowed":              {[]Reach{both, one}, 0},
		"widened":               {[]Reach{one, both}, 0},
		"a scope given back":    {[]Reach{both, one, one, both}, 1},
		"and taken again":       {[]Reach{both, one, both, one}, 1},
		"moved":                 {[]Reach{here, there}, 0},
		"moved back":            {[]Reach{here, there, here}, 1},
		"an end set and lifted": {[]Reach{{}, {ExpiresAt: time.Unix(2e9, 0)}, {}}, 0},
	} {
		var h KeyHistory
		for i := range uint64(len(tt.states) - 1) {
			h.Note(tt.states[i], tt.states[i+1], i+1)
		}
		if h.Undone != tt.undone {
			t.Errorf("%s: tokens from before %d have ended, want %d", name, h.Undone, tt.undone)
		}
	}
}
