package events

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/internal/cmdutil"
	"example.com/belfry/cmd/internal/cli/internal/objects"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// countPatience is how long an erasure with --yes waits for the counts of its terms. A node gives a dry run 25 seconds.
const countPatience = 30 * time.Second

// eraser is the erase command.
type eraser struct {
	*runner
	request             client.ErasureRequest
	searches, values    termFlags
	before, followed    string
	dryRun, yes, detach bool
	// places says where each term was given. Output names those, and never a term.
	places []string
}

// termFlags are the flags for one kind of terms.
type termFlags struct{ typed, files []string }

// given reports whether there are any. A single empty flag is an absent one.
func (t termFlags) given() bool {
	return len(t.files) > 0 || len(t.typed) > 1 || len(t.typed) == 1 && t.typed[0] != ""
}

// readTerms returns the terms of a flag and its files, and notes their places. The server checks those that were typed.
func (x *eraser) readTerms(flag string, t termFlags, check func(string) string) (terms []string, _ error) {
	if !t.given() {
		return nil, nil
	}
	files := t.files
	for i, term := range t.typed {
		if term == "-" {
			files = append(files, term)
			continue
		}
		place := fmt.Sprintf("%s term %d", flag, i+1)
		terms, x.places = append(terms, term), append(x.places, place)
	}
	for _, name := range files {
		file, err := cmdutil.ReadLimited(x.o, name, event.MaxTermFile)
		if err != nil {
			return nil, err
		}
		if name == "-" {
			name = "standard input"
		}
		more, lines, err := event.ReadErasureLines(file, check)
		if err != nil {
			return nil, fmt.Errorf("%s %w", name, err)
		}
		terms = append(terms, more...)
		for _, line := range lines {
			x.places = append(x.places, fmt.Sprintf("%s line %d", cmdutil.Escape(name), line))
		}
	}
	return terms, nil
}

// EraseCommand returns the command "belfry erase".
func EraseCommand(o *cmdutil.Options) *cobra.Command {
	x := &eraser{runner: newRunner(o)}
	cmd := &cobra.Command{
		Use: "erase", Short: "Erase the payloads of events permanently", Args: cmdutil.ExactArgs(0, "no arguments"),
		Long: "Erase one event, the events that contain a phone number, email address or ID, or all events before a time.\n" +
			"Their payloads and webhook responses are removed from every node, and their pending deliveries are\n" +
			"dropped. Event IDs, times and outcomes stay. An erasure cannot be cancelled or undone.\n\n" +
			"An erasure covers one account. --search, --value and their files can be repeated and combined,\n" +
			"up to 1,000 terms. The command names the lines that match no event.\n\n" +
			"The command waits until the erasure is done. Use \"belfry get erasures\" to list them.",
		Example: "  belfry erase --search +385911234567 --dry-run\n  belfry erase --account acme --value cus_Q81xT1 --search-file people.csv\n" +
			"  belfry erase --account acme --event-id order-4711\n  belfry erase --before 720h --yes",
		RunE: func(cmd *cobra.Command, _ []string) error { return x.run(cmd.Context()) },
	}
	f := cmd.Flags()
	f.StringVar(&x.request.EventID, "event-id", "", "`ID` of the event to erase, or a CloudEvent's own id")
	f.StringArrayVar(&x.searches.typed, "search", nil, "complete phone `NUMBER` or email address; - reads it from standard input")
	f.StringArrayVar(&x.values.typed, "value", nil, "`ID` that is a whole JSON value, ordering key or URL segment; - reads it from standard input")
	f.StringArrayVar(&x.searches.files, "search-file", nil, "`FILE` with one phone number or email address per line; - for standard input")
	f.StringArrayVar(&x.values.files, "value-file", nil, "`FILE` with one value per line; - for standard input")
	f.StringVar(&x.before, "before", "", "erase events accepted before this `TIME`, such as 2026-12-31T00:00:00Z, or 720h ago")
	f.StringVar(&x.followed, "follow", "", "wait for the erasure with this `ID` instead of starting one")
	f.BoolVar(&x.dryRun, "dry-run", false, "count the events of each term and show the newest, without erasing them")
	f.BoolVar(&x.yes, "yes", false, "skip the confirmation prompt")
	f.BoolVar(&x.detach, "detach", false, "return without waiting for the erasure to finish")
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	return cmd
}

// read completes the request from the flags.
func (x *eraser) read() (err error) {
	given := 0
	for _, way := range []bool{x.request.EventID != "", x.searches.given() || x.values.given(), x.before != "", x.followed != ""} {
		if way {
			given++
		}
	}
	piped := slices.Contains(slices.Concat(x.searches.typed, x.searches.files, x.values.typed, x.values.files), "-")
	switch {
	case given != 1:
		return cmdutil.Usagef("specify exactly one of --event-id, --before, --follow, and terms (--search, --value or their files)")
	case x.request.EventID == "-":
		return cmdutil.Usagef("--event-id does not read standard input: give the ID itself")
	case x.followed == "" && !x.dryRun && !x.yes && (piped || !x.o.Terminal):
		return cmdutil.Usagef("cannot prompt for confirmation without a terminal: use --yes or --dry-run")
	case x.searches.given() || x.values.given():
		searches, err := x.readTerms("--search", x.searches, event.CheckErasureSearch)
		if err != nil {
			return err
		}
		values, err := x.readTerms("--value", x.values, event.CheckErasureValue)
		x.request = client.ErasureOf(client.ErasureTerms{Searches: searches, Values: values})
		return err
	case x.before != "":
		if x.request.Before, err = objects.ParseTime(x.before, time.Now(), true); err != nil {
			return cmdutil.Usagef("--before %w", err)
		}
	}
	return nil
}

func (x *eraser) run(ctx context.Context) error {
	if err := x.read(); err != nil {
		return err
	}
	if err := x.open(); err != nil {
		return err
	}
	if x.followed != "" {
		return x.await(ctx, x.followed)
	}
	if x.dryRun || !x.yes {
		if err := x.preview(ctx); err != nil || x.dryRun {
			return err
		}
	}
	job, err := x.start(ctx)
	switch {
	case err != nil:
		return err
	case x.detach:
		return x.report(job, "erasure %s has started %s", job.ErasureID, x.in(job.AccountID))
	}
	return x.await(ctx, job.ErasureID)
}

// start starts the erasure. If no question has shown the counts of its terms, it takes them first,
// but goes on without: a history can be too large for a dry run.
func (x *eraser) start(ctx context.Context) (client.Erasure, error) {
	// The erasure's own count says all about a single term that no file has.
	if !x.yes || len(x.places) < 2 && len(x.searches.files)+len(x.values.files) == 0 {
		return x.client.Erase(ctx, x.request)
	}
	counting, cancel := context.WithTimeout(ctx, countPatience)
	defer cancel()
	p, uncounted := x.client.PreviewErasure(counting, x.request)
	job, err := x.client.Erase(ctx, x.request)
	switch {
	case err != nil:
	case uncounted != nil:
		x.o.Warn("cannot tell whether every term matches, because the dry run failed: " + uncounted.Error())
	default:
		x.warnOfMisses(p)
	}
	return job, err
}

// byTerm lists the count of each term of a dry run, to follow their sum.
func (x *eraser) byTerm(p client.ErasurePreview) string {
	if len(x.places) < 2 || len(p.TermCounts) != len(x.places) {
		return ""
	}
	lines := []string{"\nMatches by term:"}
	for i, c := range p.TermCounts {
		line := fmt.Sprintf("  %s: %s", x.places[i], eventCount(c.Events, c.Estimated))
		if len(p.UnreachableNodes) > 0 {
			line += " or more"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// warnOfMisses names the terms for which a dry run has found nothing.
func (x *eraser) warnOfMisses(p client.ErasurePreview) {
	if p.Events > 0 && len(p.TermCounts) != len(x.places) {
		if len(x.places) > 1 {
			x.o.Warn("cannot tell whether every term matches until all nodes are upgraded")
		}
		return
	}
	for i, place := range x.places {
		switch {
		case p.Events > 0 && p.TermCounts[i].Events > 0:
		case len(p.UnreachableNodes) > 0:
			x.o.Warn("cannot tell whether " + place + " matches: no response from " + strings.Join(p.UnreachableNodes, ", "))
		default:
			x.o.Warn(place + " matched no event: check that it is written as in your events")
		}
	}
}

// preview prints the result of a dry run, or asks whether to erase that.
func (x *eraser) preview(ctx context.Context) error {
	p, err := x.client.PreviewErasure(ctx, x.request)
	if err != nil {
		return err
	}
	count, away := eventCount(p.Events, p.Estimated), strings.Join(p.UnreachableNodes, ", ")
	details := x.newest(p.Matches) + x.byTerm(p)
	if x.dryRun {
		err := x.report(p, "%s would be erased %s%s", count, x.in(p.AccountID), details)
		x.warnOfMisses(p)
		if err != nil || away == "" {
			return err
		}
		return fmt.Errorf("%w: no response from %s", cmdutil.ErrIncomplete, away)
	}
	count += " " + x.in(p.AccountID)
	if details != "" {
		fmt.Fprintf(x.o.Stderr, "Found %s%s\n", count, details)
	}
	x.warnOfMisses(p)
	if away != "" {
		count += " (and any on " + away + ", which did not respond)"
	}
	answer, err := x.o.Ask(ctx, fmt.Sprintf("Erase %s at %s? This cannot be undone. (yes/no) ", count, x.r.NodeURL(x.o)), false)
	if err != nil || answer != "yes" && answer != "y" {
		return errors.New("nothing was erased")
	}
	return nil
}

// in names the account that a response is about. Older nodes do not say it.
func (x *eraser) in(account string) string {
	if account = cmp.Or(account, x.r.Account); account == "" {
		return "in the API key's account"
	}
	return "in account " + cmdutil.Escape(account)
}

// newest lists the matches of a dry run, to follow their count.
func (x *eraser) newest(matches []client.ErasureMatch) string {
	if len(matches) == 0 {
		return ""
	}
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, m := range matches {
		fmt.Fprintf(w, "  %s\t%s\t%s\t%s\n", x.r.FormatTime(m.AcceptedAt), cmdutil.Escape(m.Channel), cmdutil.Escape(m.Event), cmdutil.Escape(m.EventID))
	}
	_ = w.Flush() // into memory
	return "; the newest:\n" + strings.TrimSuffix(b.String(), "\n")
}

// await waits for the end of an erasure. It says once what holds it up, for logs without a terminal.
func (x *eraser) await(ctx context.Context, id string) error {
	defer x.o.Progress("")
	said, account := "", ""
	for {
		job, err := x.client.Erasure(ctx, id)
		account = cmp.Or(job.AccountID, account)
		in := x.in(account)
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("the erasure continues in the cluster: use \"belfry erase --follow %s\"", cmdutil.Escape(id))
		case model.CodeOf(err) == model.CodeUnavailable: // an election, or a node that catches up
			job.Problems = []string{err.Error()}
		case err != nil:
			return fmt.Errorf("erasure %s: %w", cmdutil.Escape(id), err)
		case job.State == client.ErasureFailed:
			return fmt.Errorf("erasure %s %s failed: %s", job.ErasureID, in, strings.Join(job.Problems, "; "))
		case job.State == client.ErasureDone:
			x.o.Progress("")
			return x.report(job, "erasure %s is DONE: %s erased %s", job.ErasureID, eventCount(job.Events, job.Estimated), in)
		}
		if len(job.UnreachableNodes) > 0 {
			job.Problems = append(job.Problems, "no response from "+strings.Join(job.UnreachableNodes, ", "))
		}
		if why := strings.Join(job.Problems, "; "); why != said && why != "" {
			x.o.Progress("")
			fmt.Fprintf(x.o.Stderr, "erasure %s %s is waiting: %s\n", cmdutil.Escape(id), in, cmdutil.Escape(why))
			said = why
		}
		x.o.Progress("%s erased %s; waiting for %s", eventCount(job.Events, job.Estimated), in, strings.Join(job.WaitingFor, ", "))
		_ = cmdutil.Sleep(ctx, cmdutil.PollInterval) // the next round checks ctx
	}
}

// report prints an object, or for people a sentence.
func (x *eraser) report(object any, format string, args ...any) error {
	if x.r.Output != cmdutil.OutputTable {
		return x.r.Print(x.o, object, nil)
	}
	return x.r.PrintMessage(x.o, format, args...)
}

func eventCount(n int, estimated bool) string {
	switch {
	case estimated:
		return fmt.Sprintf("about %d events", n)
	case n == 1:
		return "1 event"
	}
	return fmt.Sprintf("%d events", n)
}
