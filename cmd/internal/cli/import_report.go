package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// What became of an object of the other server.
const (
	stateCreated     = "created"
	stateOverwritten = "overwritten"
	stateUnchanged   = "unchanged"
	stateDifferent   = "different"     // and left as it is
	stateNoSecret    = "secretMissing" // not created
	stateBlocked     = "blocked"       // not created, as what it refers to is not here
	stateRefused     = "refused"       // by belfry
	stateOnlyHere    = "onlyHere"      // the other server does not have it
)

type (
	// importReport is what import has done, in the form of --output json.
	importReport struct {
		From   string `json:"from"`
		To     string `json:"to"`
		DryRun bool   `json:"dryRun"`
		// Counts are objects by kind and state.
		Counts []importCount `json:"counts"`
		// Objects are all but the unchanged ones.
		Objects []imported `json:"objects"`
		// Ignored are members and events of the other server that the target does not know.
		Ignored []ignoredMember `json:"ignored"`
		Unread  []unreadList    `json:"unread"`
		// ChannelsNotThere are channels of belfry that the other server does not have.
		ChannelsNotThere []string `json:"channelsNotThere"`
		// Unchecked says why a dry run does not know whether its changes would be accepted.
		Unchecked string `json:"unchecked,omitempty"`
		// Warnings are about settings that are valid, and probably not what was meant.
		Warnings []string `json:"warnings,omitempty"`

		back bool // the target is not belfry
	}
	importCount struct {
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
	imported struct {
		Kind    string   `json:"kind"`
		Channel string   `json:"channel,omitempty"`
		ID      string   `json:"id"`
		State   string   `json:"state"`
		Members []string `json:"members,omitempty"` // that differ or are missing
		Reason  string   `json:"reason,omitempty"`
		// Unused: missing, but no profile of the other server needs it.
		Unused bool `json:"unused,omitempty"`
	}
	ignoredMember struct {
		Kind    string `json:"kind"`
		Member  string `json:"member"`
		Objects int    `json:"objects"`
	}
	unreadList struct {
		What   string `json:"what"`
		Reason string `json:"reason"`
	}
)

// maxIgnored is how many members are named that belfry does not know.
const maxIgnored = 1000

func newImportReport(from, to string, dryRun bool) *importReport {
	r := &importReport{From: from, To: to, DryRun: dryRun, Objects: []imported{}, Ignored: []ignoredMember{}, Unread: []unreadList{}, ChannelsNotThere: []string{}}
	for _, k := range []*importKind{importCertificates, importSecurity, importProfiles, importSubscriptions} {
		r.Counts = append(r.Counts, importCount{Kind: k.name})
	}
	return r
}

func (r *importReport) add(k *importKind, it imported) {
	c := &r.Counts[slices.IndexFunc(r.Counts, func(c importCount) bool { return c.Kind == k.name })]
	*map[string]*int{
		stateCreated: &c.Created, stateOverwritten: &c.Overwritten, stateUnchanged: &c.Unchanged, stateDifferent: &c.Different,
		stateNoSecret: &c.SecretMissing, stateBlocked: &c.Blocked, stateRefused: &c.Refused, stateOnlyHere: &c.OnlyHere,
	}[it.State]++
	it.Unused = it.Unused && (it.State == stateNoSecret || it.State == stateRefused)
	if it.State != stateUnchanged {
		r.Objects = append(r.Objects, it)
	}
}

func (r *importReport) ignore(k *importKind, members []string) {
	for _, member := range members {
		i := slices.IndexFunc(r.Ignored, func(m ignoredMember) bool { return m.Kind == k.name && m.Member == member })
		if i < 0 && len(r.Ignored) == maxIgnored {
			continue
		}
		if i < 0 {
			i = len(r.Ignored)
			r.Ignored = append(r.Ignored, ignoredMember{Kind: k.name, Member: member})
		}
		r.Ignored[i].Objects++
	}
}

// warn notes what is doubtful about the members of an object once belfry has it.
func (r *importReport) warn(it *imported, members map[string]any) {
	regex, _ := members["responseRegex"].(string)
	if text := model.ResponseRegexWarning(regex); text != "" && !r.back {
		r.Warnings = append(r.Warnings, it.Kind+" "+it.ID+": "+text)
	}
}

// table writes the report for people: figures, then whatever needs them.
func (r *importReport) table(w io.Writer) {
	if r.DryRun {
		fmt.Fprint(w, "Dry run: nothing was changed.\n\n")
	}
	fmt.Fprintln(w, "KIND\tCREATED\tOVERWRITTEN\tUNCHANGED\tDIFFERENT\tSECRET MISSING\tBLOCKED\tREFUSED\tONLY HERE")
	for _, c := range r.Counts {
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\n", c.Kind, c.Created, c.Overwritten, c.Unchanged, c.Different, c.SecretMissing, c.Blocked, c.Refused, c.OnlyHere)
	}
	r.problems(w)
	if r.Unchecked != "" {
		fmt.Fprintf(w, "\nThe changes were not checked: %s\n", harmless(r.Unchecked))
	}
	for _, text := range r.Warnings {
		fmt.Fprintf(w, "\nWarning: %s\n", harmless(text))
	}
	for _, u := range r.Unread {
		fmt.Fprintf(w, "\nNot read: %s: %s\n", u.What, harmless(u.Reason))
	}
	if len(r.Ignored) > 0 {
		fmt.Fprintf(w, "\nUNKNOWN TO %s\tKIND\tOBJECTS\n", strings.ToUpper(r.target()))
		for _, m := range r.Ignored {
			fmt.Fprintf(w, "%s\t%s\t%d\n", harmless(m.Member), m.Kind, m.Objects)
		}
	}
	if len(r.ChannelsNotThere) > 0 {
		fmt.Fprintf(w, "\nChannels that the other server does not have: %s\n", strings.Join(r.ChannelsNotThere, ", "))
	}
	r.remedies(w)
}

func (r *importReport) target() string {
	if r.back {
		return "the target"
	}
	return "belfry"
}

// remedies says where missing secrets can be entered.
func (r *importReport) remedies(w io.Writer) {
	first := true
	for _, x := range []struct{ kind, page string }{{importSecurity.name, "new-authentication"}, {importCertificates.name, "new-certificate"}} {
		if !slices.ContainsFunc(r.Objects, func(it imported) bool { return it.State == stateNoSecret && it.Kind == x.kind }) {
			continue
		}
		if r.back {
			fmt.Fprintln(w, "\nName missing secrets in a file for --secrets. Then run the command again.")
			return
		}
		if first {
			fmt.Fprintln(w, "\nName missing secrets in a file for --secrets, or create these objects with \"belfry create\" or in the console. Then run the command again.")
			first = false
		}
		fmt.Fprintf(w, "  %s/console/%s\n", r.To, x.page)
	}
}

// problems lists the objects that are not as they are on the other server.
func (r *importReport) problems(w io.Writer) {
	first := true
	for _, it := range r.Objects {
		if it.State == stateCreated || it.State == stateOverwritten || it.State == stateOnlyHere {
			continue
		}
		if first {
			fmt.Fprintln(w, "\nSTATE\tKIND\tCHANNEL\tID\tMEMBERS\tREASON")
			first = false
		}
		reason := it.Reason
		if it.Unused {
			reason += "; no profile needs it"
		}
		state := map[string]string{stateNoSecret: "secret missing"}[it.State]
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", cmp.Or(state, it.State), it.Kind, cmp.Or(it.Channel, "-"), harmless(it.ID), cmp.Or(harmless(strings.Join(it.Members, ", ")), "-"), cmp.Or(harmless(reason), "-"))
	}
}

// verdict is an error unless all that is used on the other server is here, and equal.
func (r *importReport) verdict() error {
	missing, different := 0, 0
	for _, it := range r.Objects {
		switch it.State {
		case stateNoSecret, stateBlocked, stateRefused:
			if !it.Unused {
				missing++
			}
		case stateDifferent:
			different++
		}
	}
	if missing+different+len(r.Unread) == 0 {
		return nil
	}
	return fmt.Errorf("%s does not yet have all that the other server has: objects missing %d, different %d; lists not read %d", r.target(), missing, different, len(r.Unread))
}
