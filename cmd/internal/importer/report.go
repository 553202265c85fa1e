package importer

import (
	"fmt"
	"slices"

	"example.com/belfry/fsm/model"
)

// These are the states of an object after an import.
const (
	StateCreated       = "created"
	StateOverwritten   = "overwritten"
	StateUnchanged     = "unchanged"
	StateDifferent     = "different"     // and left unchanged
	StateSecretMissing = "secretMissing" // not created
	StateBlocked       = "blocked"       // not created, because it refers to a missing object
	StateRefused       = "refused"       // by the target
	StateOnlyHere      = "onlyHere"      // only the target has it
)

type (
	// Report is the result of an import, in the form of --output json.
	Report struct {
		From   string `json:"from"`
		To     string `json:"to"`
		DryRun bool   `json:"dryRun"`
		// Counts are objects by kind and state.
		Counts []Count `json:"counts"`
		// Objects are all but the unchanged ones.
		Objects []Object `json:"objects"`
		// Ignored are fields and events of the source that the target does not know.
		Ignored []IgnoredField `json:"ignored"`
		Unread  []UnreadList   `json:"unread"`
		// ChannelsNotThere are channels of belfry that the source does not have.
		ChannelsNotThere []string `json:"channelsNotThere"`
		// Unchecked says why a dry run does not know whether its changes would be accepted.
		Unchecked string `json:"unchecked,omitempty"`
		// Warnings are about settings that are valid but probably a mistake.
		Warnings []string `json:"warnings,omitempty"`

		// Foreign is set if the target is not belfry.
		Foreign bool `json:"-"`
	}
	// Count is the number of objects of one kind in each state.
	Count struct {
		Kind          string `json:"kind"`
		Created       int    `json:"created"`
		Overwritten   int    `json:"overwritten"`
		Unchanged     int    `json:"unchanged"`
		Different     int    `json:"different"`
		SecretMissing int    `json:"secretMissing"`
		Blocked       int    `json:"blocked"`
		Refused       int    `json:"refused"`
		OnlyHere      int    `json:"onlyHere"`
	}
	// Object is the result for one object.
	Object struct {
		Kind    string   `json:"kind"`
		Channel string   `json:"channel,omitempty"`
		ID      string   `json:"id"`
		State   string   `json:"state"`
		Fields  []string `json:"members,omitempty"` // that differ or are missing
		Reason  string   `json:"reason,omitempty"`
		// Unused is set if the object is missing but no profile of the source needs it.
		Unused bool `json:"unused,omitempty"`
	}
	// IgnoredField is a field or event that was left out, and of how many objects.
	IgnoredField struct {
		Kind    string `json:"kind"`
		Field   string `json:"member"`
		Objects int    `json:"objects"`
	}
	// UnreadList is a list that the source did not return.
	UnreadList struct {
		What   string `json:"what"`
		Reason string `json:"reason"`
	}
)

// maxIgnored limits the unknown fields that a report names.
const maxIgnored = 1000

func newReport(from, to string, dryRun bool) *Report {
	r := &Report{From: from, To: to, DryRun: dryRun, Objects: []Object{}, Ignored: []IgnoredField{}, Unread: []UnreadList{}, ChannelsNotThere: []string{}}
	for _, k := range []*kind{certificates, security, profiles, subscriptions} {
		r.Counts = append(r.Counts, Count{Kind: k.name})
	}
	return r
}

func (r *Report) add(k *kind, it Object) {
	c := &r.Counts[slices.IndexFunc(r.Counts, func(c Count) bool { return c.Kind == k.name })]
	*map[string]*int{
		StateCreated: &c.Created, StateOverwritten: &c.Overwritten, StateUnchanged: &c.Unchanged, StateDifferent: &c.Different,
		StateSecretMissing: &c.SecretMissing, StateBlocked: &c.Blocked, StateRefused: &c.Refused, StateOnlyHere: &c.OnlyHere,
	}[it.State]++
	it.Unused = it.Unused && (it.State == StateSecretMissing || it.State == StateRefused)
	if it.State != StateUnchanged {
		r.Objects = append(r.Objects, it)
	}
}

func (r *Report) ignore(k *kind, fields []string) {
	for _, field := range fields {
		i := slices.IndexFunc(r.Ignored, func(m IgnoredField) bool { return m.Kind == k.name && m.Field == field })
		if i < 0 && len(r.Ignored) == maxIgnored {
			continue
		}
		if i < 0 {
			i = len(r.Ignored)
			r.Ignored = append(r.Ignored, IgnoredField{Kind: k.name, Field: field})
		}
		r.Ignored[i].Objects++
	}
}

// warn records fields that probably do not work as intended in belfry.
func (r *Report) warn(it *Object, fields map[string]any) {
	regex, _ := fields["responseRegex"].(string)
	if text := model.ResponseRegexWarning(regex); text != "" && !r.Foreign {
		r.Warnings = append(r.Warnings, it.Kind+" "+it.ID+": "+text)
	}
}

// Target names the target server in a message.
func (r *Report) Target() string {
	if r.Foreign {
		return "the target"
	}
	return "belfry"
}

// Err returns an error unless the target has an equal copy of every object in use.
func (r *Report) Err() error {
	missing, different := 0, 0
	for _, it := range r.Objects {
		switch it.State {
		case StateSecretMissing, StateBlocked, StateRefused:
			if !it.Unused {
				missing++
			}
		case StateDifferent:
			different++
		}
	}
	if missing+different+len(r.Unread) == 0 {
		return nil
	}
	return fmt.Errorf("%s does not match the source yet: objects missing %d, different %d; lists not read %d", r.Target(), missing, different, len(r.Unread))
}
