package fsm

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// MaxSteps is how many changes one command can make together.
const MaxSteps = 20_000

// Together makes several changes of subscriptions, profiles, security settings, certificates
// and channels: all of them or none. It needs feature level two.
//
// The steps are ordinary commands with their rules and audit records. Rules about
// several objects, and quotas, hold for the result.
type Together struct {
	Header
	Steps []Step `json:"steps"`
}

// Step is one command of Together. Of its Header only Seen and AllowArchived count.
type Step struct{ Command }

type stepJSON struct {
	Tag  tag             `json:"tag"`
	Body json.RawMessage `json:"body"`
}

// MarshalJSON writes the tag with the command.
func (s Step) MarshalJSON() ([]byte, error) {
	body, err := json.Marshal(s.Command)
	if err != nil {
		return nil, err
	}
	return json.Marshal(stepJSON{s.tag(), body})
}

// UnmarshalJSON is as strict as Decode.
func (s *Step) UnmarshalJSON(b []byte) error {
	x, err := strictly[stepJSON](b)
	if err != nil {
		return err
	}
	if !stepTags[x.Tag] {
		return fmt.Errorf("command %d cannot be a step of another one", x.Tag)
	}
	s.Command, err = decodeBody(x.Tag, x.Body)
	return err
}

var stepTags = map[tag]bool{
	tagCreateSubscription: true, tagReplaceSubscription: true, tagDeleteSubscription: true, tagCreateProfile: true, tagUpdateProfile: true, tagDeleteProfile: true,
	tagCreateSecurity: true, tagUpdateSecurity: true, tagDeleteSecurity: true, tagCreateCertificate: true, tagDeleteCertificate: true, tagRenewCertificate: true,
	tagChangeChannel: true, tagDeleteChannel: true, tagHideBuiltIn: true, tagSetDefaults: true,
	tagUpdateAccount: true, // proposed from feature level four on
}

func (Together) tag() tag { return tagTogether }

// record leaves none: every step has its own.
func (Together) record() (account, action, object string) { return "", "", "" }

func (c Together) apply(t *txn) (any, error) {
	if len(c.Steps) > MaxSteps {
		return nil, errManySteps(len(c.Steps))
	}
	if err := c.Endpoint.check(t.tx); err != nil {
		return nil, err
	}
	all := &together{sum: t.sum, changes: len(t.changes), writes: t.writes, dry: t.dry != nil}
	t.all = all
	defer func() { t.all, t.step, t.rows, t.rowsCut, t.notes = nil, 0, nil, false, nil }()
	for i, s := range c.Steps {
		// What the last kind of change has refused would make others fail for no other reason.
		if i > 0 && s.tag() != c.Steps[i-1].tag() && len(all.refused) > 0 {
			break
		}
		if t.dry.yields(i) {
			return nil, errYielded
		}
		t.step, t.head.Seen, t.rows, t.rowsCut, t.notes = uint16(i), s.header().Seen, nil, false, nil
		t.head.AllowArchived = s.header().AllowArchived
		writes := t.writes
		if _, err := t.apply(s.Command); err != nil {
			if t.writes > writes {
				panic(fmt.Sprintf("fsm: command %d wrote before it was refused", s.tag()))
			}
			all.refuse(i, err)
			continue
		}
		if !all.dry {
			t.audit(s.record())
		}
	}
	if len(all.refused) == 0 {
		all.checkResult(t)
	}
	if err := all.err(); err != nil {
		all.undo(t) // INV fsm-refusal-writes-nothing
		return nil, err
	}
	return nil, nil
}

func errManySteps(n int) error {
	return model.Errorf(model.CodeTooLarge, "the request has %s changes, and the limit is %s: split it into several requests", grouped(n), grouped(MaxSteps))
}

// together is what the steps of a command have in common.
type together struct {
	// As they were before the first step.
	sum             uint64
	changes, writes int
	before          []touched // every row that was written, in that order

	dry     bool // all is rolled back, so nothing is audited or remembered
	rules   []finalRule
	growing []growth
	refused []refusal
}

type (
	finalRule struct {
		step  int
		holds func() error
	}
	// growth is a quota that a step counts towards.
	growth struct {
		account string
		quota   model.Quota
		field   string
		step    int
		used    int // before the first step that does
	}
	refusal struct {
		step int
		err  *model.Error
	}
)

// remember keeps a row as it is before it is written. A nil together has no use for it.
func (a *together) remember(tx *bbolt.Tx, bucket, k []byte) {
	if a == nil || a.dry {
		return
	}
	x := touched{bucket: bucket, key: append([]byte{}, k...)}
	// Get tells no key from one with an empty value.
	if at, v := tx.Bucket(bucket).Cursor().Seek(k); at != nil && string(at) == string(k) {
		x.before = append([]byte{}, v...)
	}
	a.before = append(a.before, x)
}

// undo takes back what the steps have written.
func (a *together) undo(t *txn) {
	for _, x := range slices.Backward(a.before) {
		if x.before == nil {
			must(t.tx.Bucket(x.bucket).Delete(x.key))
		} else {
			must(t.tx.Bucket(x.bucket).Put(x.key, x.before))
		}
	}
	t.sum, t.changes, t.writes = a.sum, t.changes[:a.changes], a.writes
}

// finally holds a rule at the end of the command, when all of its steps are carried out.
func (t *txn) finally(rule func() error) error {
	if t.all == nil {
		return rule()
	}
	t.all.rules = append(t.all.rules, finalRule{int(t.step), rule})
	return nil
}

// grows notes a quota that there must be room in at the end.
func (a *together) grows(t *txn, account string, q model.Quota, field string) {
	for _, g := range a.growing {
		if g.account == account && g.quota == q {
			return
		}
	}
	a.growing = append(a.growing, growth{account, q, field, int(t.step), quotaUsed(t.tx, account, q)})
}

func (a *together) checkResult(t *txn) {
	for _, r := range a.rules {
		if err := r.holds(); err != nil {
			a.refuse(r.step, err)
		}
	}
	for _, g := range a.growing {
		limit, used := quotaLimit(t.tx, t.limits, g.account, g.quota), quotaUsed(t.tx, g.account, g.quota)
		if used > limit && used > g.used {
			a.refuse(g.step, &model.Error{Code: model.CodeQuota, Field: g.field, Message: fmt.Sprintf(
				"the account would have %s of %s %s: remove some, or ask an administrator to raise the quota", grouped(used), grouped(limit), g.quota.Text())})
		}
	}
}

func (a *together) refuse(step int, err error) {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		panic("fsm: a command was refused with " + err.Error())
	}
	a.refused = append(a.refused, refusal{step, e})
}

// err names every refusal with its step: that is the first part of the field.
func (a *together) err() error {
	if len(a.refused) == 0 {
		return nil
	}
	out := &model.Error{Code: a.refused[0].err.Code, Message: "the changes cannot be made together"}
	if out.Code == model.CodeForbidden { // not every response to it has room for fields
		out.Message = a.refused[0].err.Message
	}
	for _, r := range a.refused {
		vs := r.err.Violations()
		if len(vs) == 0 {
			vs = []model.FieldError{{Message: r.err.Message}}
		}
		for _, v := range vs {
			if len(out.Fields) == model.MaxViolations {
				return out
			}
			field := stepField + strconv.Itoa(r.step)
			if v.Field != "" {
				field = at(field, v.Field)
			}
			out.Fields = append(out.Fields, model.FieldError{Field: field, Message: v.Message})
		}
	}
	return out
}

const stepField = "step "

// stepOf splits a field of an error of Together: the step, and the rest of the field.
func stepOf(field string) (step int, rest string, ok bool) {
	head, rest, _ := strings.Cut(field, ".")
	n, found := strings.CutPrefix(head, stepField)
	step, err := strconv.Atoi(n)
	return step, rest, found && err == nil
}
