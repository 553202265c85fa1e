package importer

import (
	"fmt"
	"slices"
	"strings"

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
		// Warnings are about settings that are probably a mistake, and about what will differ on the target.
		Warnings []string `json:"warnings,omitempty"`
		// Channels lists the channels that were added to the target's catalogue, or got more event types.
		Channels []CopiedChannel `json:"channels,omitempty"`
		// Routing is nil if the import ended before it was set.
		Routing *Routing `json:"routing,omitempty"`
		// Incomplete counts the subscriptions that name unknown events, unless those were accepted.
		Incomplete int `json:"incomplete,omitempty"`
		// Diverging names the objects that change who gets an event because only the target has them,
		// or has them with a filter or disabled.
		Diverging []string `json:"diverging,omitempty"`

		// Foreign is set if the target is not belfry.
		Foreign bool `json:"-"`
		exact   bool
	}
	// CopiedChannel is a channel with the number of event types that it got.
	CopiedChannel struct {
		Name   string `json:"name"`
		Events int    `json:"events"`
	}
	// Routing has the routing mode of the source, and that of the target before and after the import.
	Routing struct {
		Source model.Routing `json:"source"`
		Before model.Routing `json:"before"`
		After  model.Routing `json:"after"`
		// Reason says why After is not Source.
		Reason string `json:"reason,omitempty"`
		// Overlaps are decided by belfry's ranking. Conflicts would change who gets an event.
		Overlaps  []Overlap `json:"overlaps,omitempty"`
		Conflicts []Overlap `json:"conflicts,omitempty"`
		// Omitted counts the overlaps and conflicts beyond the limit of these lists.
		Omitted int `json:"omitted,omitempty"`
		// OmittedMore reports whether there were too many to count them all.
		OmittedMore bool `json:"omittedMore,omitempty"`
	}
	// Overlap is a pair of subscriptions with different profiles that can match the same event.
	Overlap struct {
		Channel string `json:"channel"`
		Group   string `json:"subscriptionGroupId,omitempty"`
		Winner  string `json:"winner"`
		Loser   string `json:"loser"`
		// Reason is the rule that decides, or the conflict with its remedy.
		Reason string `json:"reason"`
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

func (r *Report) count(k *kind, state string) *int {
	c := &r.Counts[slices.IndexFunc(r.Counts, func(c Count) bool { return c.Kind == k.name })]
	return map[string]*int{
		StateCreated: &c.Created, StateOverwritten: &c.Overwritten, StateUnchanged: &c.Unchanged, StateDifferent: &c.Different,
		StateSecretMissing: &c.SecretMissing, StateBlocked: &c.Blocked, StateRefused: &c.Refused, StateOnlyHere: &c.OnlyHere,
	}[state]
}

// markNotStored changes the state of written objects to different if the target has not stored some of
// their fields. fields has the names of those fields by object ID.
func (r *Report) markNotStored(k *kind, channel string, fields map[string][]string) {
	for i := range r.Objects {
		if it := &r.Objects[i]; it.Kind == k.name && it.Channel == channel && fields[it.ID] != nil {
			*r.count(k, it.State)--
			*r.count(k, StateDifferent)++
			it.State, it.Fields, it.Reason = StateDifferent, fields[it.ID], "the target accepted these fields but did not store them: upgrade it and import with --overwrite, or delete the object there"
		}
	}
}

func (r *Report) warnf(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

// maxWarnings limits the warnings about settings. moreWarnings replaces all further ones.
const (
	maxWarnings  = 1000
	moreWarnings = "there are more warnings: see the objects in the console"
)

func (r *Report) warnOnce(text string) {
	if len(r.Warnings) >= maxWarnings || strings.HasPrefix(text, "there are more warnings") { // or than a response holds
		text = moreWarnings
	}
	if !slices.Contains(r.Warnings, text) {
		r.Warnings = append(r.Warnings, text)
	}
}

func (r *Report) addDiverging(it Object) {
	r.Diverging = append(r.Diverging, it.Kind+" "+strings.TrimPrefix(it.Channel+"/"+it.ID, "/"))
}

func (r *Report) divergenceText() string {
	return "the receivers differ from the source's because of " + joinNames(r.Diverging) + ": unless you meant that, remove what only the target has"
}

// maxNamed limits the names in one warning.
const maxNamed = 10

// joinNames joins the first maxNamed names with commas, and says how many more there are.
func joinNames(names []string) string {
	if more := len(names) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), more)
	}
	return strings.Join(names, ", ")
}

func (r *Report) add(k *kind, it Object) {
	*r.count(k, it.State)++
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
		r.warnOnce(it.Kind + " " + it.ID + ": " + text)
	}
}

// Target names the target server in a message.
func (r *Report) Target() string {
	if r.Foreign {
		return "the target"
	}
	return "belfry"
}

// Err returns an error unless the target has an equal copy of every object in use and sends events to the
// same receivers as the source.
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
	var more string
	if r.Incomplete > 0 {
		more = fmt.Sprintf("; subscriptions with unknown events %d: declare the event types and import with --overwrite, or pass --accept-unknown", r.Incomplete)
	}
	if r.Routing != nil && len(r.Routing.Conflicts) > 0 {
		c := r.Routing.Conflicts[0]
		more += fmt.Sprintf("; subscriptions %s and %s of %s overlap: %s", c.Winner, c.Loser, c.Channel, c.Reason)
	}
	if r.exact && len(r.Diverging) > 0 {
		more += "; " + r.divergenceText()
	}
	if missing+different+len(r.Unread) == 0 && more == "" {
		return nil
	}
	return fmt.Errorf("%s does not match the source yet: objects missing %d, different %d; lists not read %d%s", r.Target(), missing, different, len(r.Unread), more)
}
