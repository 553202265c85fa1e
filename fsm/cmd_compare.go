package fsm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// Limits of the secrets that callers without security:reveal get wrong in configurations.
const (
	// MaxMismatches is how often the secrets of one setting may differ in MismatchWindow.
	MaxMismatches = 10
	// MaxAccountMismatches is the same for all settings of an account. The request that
	// reaches it may exceed it, so that any number of secrets can be replaced at once.
	MaxAccountMismatches = 500
	// MismatchWindow begins with the first mismatch in an account.
	MismatchWindow = 5 * time.Minute
)

// kMismatches is in bCluster: mismatches 0 account; from feature level three on.
const kMismatches = "mismatches"

// CompareSecrets asks whether the actor may learn how secrets of a configuration compare
// with the stored ones, and counts and records those that differ. It needs feature level three.
type CompareSecrets struct {
	Header
	Account  string       `json:"account"`
	Settings []Comparison `json:"settings"`
}

// comparedProfile stands before the id of a profile in a Comparison. No id has a space.
const comparedProfile = "profile "

// Comparison is the result for one security setting, or for the secrets of a profile.
type Comparison struct {
	ID      string `json:"id"`
	Differs bool   `json:"differs,omitempty"`
}

// name is the id after its kind; setting is the word for a security setting.
func (c Comparison) name(setting string) string {
	if strings.HasPrefix(c.ID, comparedProfile) {
		return c.ID
	}
	return setting + " " + c.ID
}

// mismatches counts those of an account.
type mismatches struct {
	Until    time.Time      `json:"until"`
	All      int            `json:"all"`
	Settings map[string]int `json:"settings"`
}

func (CompareSecrets) tag() tag { return tagCompareSecrets }

// record leaves none if all secrets match.
func (c CompareSecrets) record() (account, action, object string) {
	if i := slices.IndexFunc(c.Settings, func(s Comparison) bool { return s.Differs }); i >= 0 {
		if id, ok := strings.CutPrefix(c.Settings[i].ID, comparedProfile); ok {
			return c.Account, "profile.mismatch", id
		}
		return c.Account, "security.mismatch", c.Settings[i].ID
	}
	return "", "", ""
}

// INV fsm-guesses-bounded: whether a comparison is refused depends on earlier ones alone, not
// on its result.
func (c CompareSecrets) apply(t *txn) (any, error) {
	if err := t.account(c.Account); err != nil {
		return nil, err
	}
	m, _ := rowAt[mismatches](t.tx, bCluster, key(kMismatches, c.Account))
	if !t.at().Before(m.Until) {
		m = mismatches{Until: t.at().Add(MismatchWindow), Settings: map[string]int{}}
	}
	if m.All >= MaxAccountMismatches {
		return nil, m.refusal(t.at(), "this account's authentication settings", MaxAccountMismatches)
	}
	for _, s := range c.Settings {
		if m.Settings[s.ID] >= MaxMismatches {
			return nil, m.refusal(t.at(), "the "+s.name("authentication setting"), MaxMismatches)
		}
	}
	for _, s := range c.Settings {
		if s.Differs {
			m.All++
			m.Settings[s.ID]++
			t.notes = append(t.notes, model.AuditChange{Object: s.name("security"), Member: "mismatches", After: fmt.Sprintf("%d of %d", m.Settings[s.ID], MaxMismatches)})
		}
	}
	if len(t.notes) > 0 {
		t.put(bCluster, key(kMismatches, c.Account), encodeRow(m))
	}
	return nil, nil
}

func (m mismatches) refusal(now time.Time, of string, limit int) error {
	e := model.Errorf(model.CodeLimit, "submitted secrets did not match those of %s %d times, so comparisons are blocked for up to %d minutes: "+
		"try again later, leave the secrets out, or use a key or user with the scope %s", of, limit, MismatchWindow/time.Minute, model.ScopeSecurityReveal)
	e.RetryAfter = int((m.Until.Sub(now) + time.Second - 1) / time.Second)
	return e
}
