package config

import (
	"slices"
	"strings"
	"testing"
)

// fitted loads flags on a machine for which every limit is sized as n.
func fitted(t *testing.T, flags string, n int, environ ...string) Config {
	t.Helper()
	loaded, err := load(t, strings.Fields("--dev --node-id n1 --data-dir d "+flags), environ)
	if err != nil {
		t.Fatal(err)
	}
	c, b := loaded.Config, Bytes(n)
	if err := c.Validate(); err != nil {
		t.Fatal(err)
	}
	c = c.Fit(Config{MaxBacklog: n, MaxAccountBacklog: n, MaxDeadLetters: n, DeadLetterBytes: b, AttemptLogBytes: b, UnmatchedBytes: b})
	return c
}

func TestConfig_Fit(t *testing.T) {
	t.Parallel()
	const n = 1 << 21
	c := fitted(t, "--unmatched-bytes 0 --max-backlog 7 --max-dead-letters auto", n, "BELFRY_MAX_DEAD_LETTERS=9", "BELFRY_ATTEMPT_LOG_BYTES=1GiB")
	if c.UnmatchedBytes != 0 || c.MaxBacklog != 7 || c.AttemptLogBytes != 1<<30 || c.MaxDeadLetters != n || c.MaxAccountBacklog != n || c.DeadLetterBytes != n {
		t.Errorf("%+v", c)
	}
	if want := []string{"max-account-backlog", "dead-letter-bytes", "max-dead-letters"}; !slices.Equal(c.Fitted, want) {
		t.Errorf("fitted %q, want %q", c.Fitted, want)
	}
	fixed := Default()
	fixed = fixed.Fit(Config{})
	if fixed.Fitted != nil {
		t.Errorf("Default leaves %q to the machine", fixed.Fitted)
	}
	if _, err := load(t, []string{"--memory-budget=auto"}, nil); err == nil {
		t.Error("a setting that is never sized takes auto")
	}
}

// Nodes on unequal machines agree on the limits that nobody has set.
func TestConfig_Shared_fitted(t *testing.T) {
	t.Parallel()
	small, large := fitted(t, "", 1<<21).Shared(), fitted(t, "", 1<<22).Shared()
	if !slices.Equal(small, large) {
		t.Errorf("%v and %v differ", small, large)
	}
	// Nodes compare the settings that both report. The previous release reports a number.
	if slices.ContainsFunc(small, func(s SharedSetting) bool { return s.Flag == "max-backlog" }) {
		t.Error("a limit that nobody has set is reported with a value")
	}
	set := fitted(t, "--max-backlog 2097152", 1<<21).Shared()
	if !slices.Contains(small, SharedSetting{Flag: "max-backlog=auto", Value: "true"}) || !slices.Contains(set, SharedSetting{Flag: "max-backlog=auto", Value: "false"}) {
		t.Errorf("a limit that is set on one node only does not differ: %v and %v", small, set)
	}
}
