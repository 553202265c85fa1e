package sso

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/fsm/model"
)

// Rules give scopes to people by their claims. The zero value gives none.
type Rules struct{ list []rule }

// rule gives its scopes to whoever meets all conditions, which map JSON pointers to values.
type rule struct {
	When   map[string]string `yaml:"when"`
	Scopes []model.Scope     `yaml:"scopes"`
}

const ruleExample = `"- {when: {/groups: support}, scopes: [events:read]}"`

// ParseRules reads the file of --oidc-rules, a list in YAML or JSON.
func ParseRules(b []byte) (Rules, error) {
	d := yaml.NewDecoder(bytes.NewReader(model.PlainText(b)))
	d.KnownFields(true)
	var list []*rule // a struct would make the decoder skip an empty item
	if err := d.Decode(&list); err != nil && !errors.Is(err, io.EOF) {
		return Rules{}, fmt.Errorf("must be a list of rules such as %s, with one value per claim: %s", ruleExample, plain(err.Error(), maxCause))
	}
	// A file that is being written is empty, and must not take everybody's scopes.
	if len(list) == 0 {
		return Rules{}, fmt.Errorf("has no rules, so nobody could sign in: add one such as %s", ruleExample)
	}
	var rest any
	if err := d.Decode(&rest); rest != nil || err != nil && !errors.Is(err, io.EOF) {
		return Rules{}, errors.New("has more than one YAML document: put all rules into one list")
	}
	var rules Rules
	for i, r := range list {
		if err := r.check(); err != nil {
			return Rules{}, fmt.Errorf("rule %d: %w", i+1, err)
		}
		rules.list = append(rules.list, *r)
	}
	return rules, nil
}

func (r *rule) check() error {
	if r == nil || len(r.When) == 0 {
		return errors.New("when is empty, which would admit everybody whom the provider knows: name a claim, such as {/groups: support}")
	}
	for _, pointer := range slices.Sorted(maps.Keys(r.When)) {
		switch {
		case !strings.HasPrefix(pointer, "/"):
			return fmt.Errorf("when: %q is not a JSON pointer: write it as /%s", pointer, strings.NewReplacer("~", "~0", "/", "~1").Replace(pointer))
		case r.When[pointer] == "":
			return fmt.Errorf("when: %s has no value: add the one that the claim must have", pointer)
		}
	}
	if len(r.Scopes) == 0 {
		return errors.New("scopes is empty: list what the rule gives, such as [events:read]")
	}
	for _, s := range r.Scopes {
		if !s.Known() {
			return fmt.Errorf("scopes: %q is not a scope: choose from %v", s, model.AllScopes())
		}
	}
	return nil
}

// scopes returns those of all matching rules, sorted.
func (rs Rules) scopes(c claims) []model.Scope {
	var scopes []model.Scope
	for _, r := range rs.list {
		if r.matches(c) {
			scopes = append(scopes, r.Scopes...)
		}
	}
	slices.Sort(scopes)
	return slices.Compact(scopes)
}

func (r *rule) matches(c claims) bool {
	for pointer, want := range r.When {
		if !c.has(pointer, want) {
			return false
		}
	}
	return true
}
