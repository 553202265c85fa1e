package fsm

import (
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// ofSigning answers for a change of a signing secret without an overlap, and for
// a look at one.
func (r *reference) ofSigning(account, profile string) model.Code {
	if r.level < model.LevelTwo {
		return model.CodeConflict
	}
	if _, ok := r.profiles[[2]string{account, profile}]; !ok && profile != "" || !r.has(account) {
		return model.CodeNotFound
	}
	return ""
}

// rotate replaces a signing secret by next, or by a generated one.
func (r *reference) rotate(c RotateSigning, level uint64, next model.Sealed) model.Code {
	if r.level < level {
		return model.CodeConflict
	}
	if r.guards(c.By, c.Account, func(p string) bool { return p == c.ProfileID }) {
		return model.CodeForbidden
	}
	code := r.ofSigning(c.Account, c.ProfileID)
	if code == "" {
		r.supply(c.Account, c.ProfileID, next)
	}
	return code
}

func (r *reference) supply(account, profile string, secret model.Sealed) {
	id := [2]string{account, profile}
	r.supplied[id] = string(secret)
	if len(secret) == 0 {
		delete(r.supplied, id)
	}
}

// setDefaults leaves existing profiles alone. INV fsm-defaults-recorded.
func (r *reference) setDefaults(c SetDefaults) model.Code {
	switch {
	case r.level < model.LevelThree:
		return model.CodeConflict
	case strings.Contains(c.Defaults.UserAgent, "\n"), c.Defaults.DisableAfterDays < 0, c.Defaults.DisableAfterDays > 365:
		return model.CodeInvalid
	case c.Defaults.Routing != "" && r.level < model.LevelFour, c.Defaults.DisableAfterDays != 0 && r.level < model.LevelFive, c.Defaults.NeverDisable && r.level < model.LevelSix:
		return model.CodeConflict
	}
	r.days = c.Defaults.DisableAfterDays
	r.agent, r.best[""] = c.Defaults.UserAgent, c.Defaults.Routing == model.RoutingBest
	return ""
}

func (r *reference) readDefaults(t *testing.T, s *Store) {
	t.Helper()
	d, err := read(s, readDefaults)
	if err != nil {
		t.Fatal(err)
	}
	r.days = d.DisableAfterDays
	r.agent, r.best[""] = d.UserAgent, d.Routing == model.RoutingBest
}
