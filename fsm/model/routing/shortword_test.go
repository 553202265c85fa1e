package routing

import (
	"cmp"
	"strings"
	"testing"
)

func TestShortWord(t *testing.T) {
	t.Parallel()
	for want, texts := range map[string][]string{
		"STOP": {
			"Stop,thanks", "Stop.No more", "Stop...please", "Stop…please", "stop!now", "stop?ok", "stop;x", "STOP:123", "Stop(please)",
			"Stop—now", "Stop--now", `"Stop"please`, "'Stop',please", "*Stop*now", "ＳＴＯＰ,x", "Stop," + strings.Repeat("x", maxWordBytes),
			"STOP🛑", "Stop!😡", "STOP🛑now", "🛑STOP", "🛑 STOP 🛑", "⛔\ufe0fstop", "stop❤\ufe0f", "✋🏽stop✋🏽", "🙅🏽\u200d♀\ufe0f stop", "stop🇬🇧",
			"‼\ufe0fstop", "ℹ\ufe0fstop", "stop↔\ufe0f", "stop\U0001fae9", "🏴\U000e0067\U000e007fstop", "#\ufe0f\u20e3stop",
		},
		"STOPPED":   {"Stopped,thanks", "STOPPED🛑"},
		"STOP-LOSS": {"stop-loss,please", "📉stop-loss"},
		"СТОП":      {"стоп,спасибо", "стоп🛑"},
		"रुको":      {"रुको🙏"},
		"1":         {"1,thanks", "1\ufe0f\u20e3"},
		"1.5":       {"1.5,thanks"},
		"": {
			"", "?", "🛑", "stop", "Stop, thanks", "стоп!", "STOP 🛑", "STOPPED", "STOP-LOSS", "STOP\u2011LOSS", "STOP_LOSS", "stop\u00adped",
			"Stop's", "Stop’s", "N/A", "Q&A", "stop@home", "1.5", "1,000", "10:30", "please stop,now", "\xff",
		},
	} {
		for _, text := range texts {
			if got := ShortWord([]byte(text)); got != want {
				t.Errorf("%q: got %q, want %s", text, got, cmp.Or(want, "none"))
			}
		}
	}
}
