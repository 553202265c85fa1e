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
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// previewTimeout is how long an erasure with --yes waits for the dry run that counts the matches of its
// terms. A node gives a dry run 25 seconds.
const previewTimeout = 30 * time.Second

// eraser is the erase command.
type eraser struct {
	*runner
	request             client.ErasureRequest
	searches, values    termFlags
	before, followed    string
	dryRun, yes, detach bool
	// origins says where each term came from, such as "people.csv line 3". The output shows the origin and
	// never the term itself.
	origins []string
}

// termFlags holds the values of --search and --search-file, or of --value and --value-file.
type termFlags struct{ args, files []string }

// isSet reports whether any term or file was given. A single empty term counts as none.
func (t termFlags) isSet() bool {
	return len(t.files) > 0 || len(t.args) > 1 || len(t.args) == 1 && t.args[0] != ""
}

// readTerms returns the terms given with flag and in its files, and appends their origins to x.origins.
// check validates the lines of files; the server validates the terms from the command line.
func (x *eraser) readTerms(flag string, t termFlags, check func(string) string) (terms []string, _ error) {
	if !t.isSet() {
		return nil, nil
	}
	files := t.files
	for i, term := range t.args {
		if term == "-" {
			files = append(files, term)
			continue
		}
		origin := fmt.Sprintf("%s term %d", flag, i+1)
		terms, x.origins = append(terms, term), append(x.origins, origin)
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
			x.origins = append(x.origins, fmt.Sprintf("%s line %d", cmdutil.Escape(name), line))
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
	f.StringArrayVar(&x.searches.args, "search", nil, "complete phone `NUMBER` or email address; - reads it from standard input")
	f.StringArrayVar(&x.values.args, "value", nil, "`ID` that is a whole JSON value, ordering key or URL segment; - reads it from standard input")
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
	for _, way := range []bool{x.request.EventID != "", x.searches.isSet() || x.values.isSet(), x.before != "", x.followed != ""} {
		if way {
			given++
		}
	}
	piped := slices.Contains(slices.Concat(x.searches.args, x.searches.files, x.values.args, x.values.files), "-")
	switch {
	case given != 1:
		return cmdutil.Usagef("specify exactly one of --event-id, --before, --follow, and terms (--search, --value or their files)")
	case x.request.EventID == "-":
		return cmdutil.Usagef("--event-id does not read standard input: give the ID itself")
	case x.followed == "" && !x.dryRun && !x.yes && (piped || !x.o.Terminal):
		return cmdutil.Usagef("cannot prompt for confirmation without a terminal: use --yes or --dry-run")
	case x.searches.isSet() || x.values.isSet():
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
		return x.report(job, "erasure %s has started %s", job.ErasureID, x.inAccount(job.AccountID))
	}
	return x.await(ctx, job.ErasureID)
}

// start starts the erasure. With --yes no prompt has shown the matches of each term, so it first makes a
// dry run in order to warn about terms that match nothing. If the dry run fails, the erasure starts anyway,
// because a history can be too large for a dry run.
func (x *eraser) start(ctx context.Context) (client.Erasure, error) {
	// The erasure's own count says all about a single term that no file has.
	if !x.yes || len(x.origins) < 2 && len(x.searches.files)+len(x.values.files) == 0 {
		return x.client.Erase(ctx, x.request)
	}
	previewCtx, cancel := context.WithTimeout(ctx, previewTimeout)
	defer cancel()
	p, previewErr := x.client.PreviewErasure(previewCtx, x.request)
	job, err := x.client.Erase(ctx, x.request)
	switch {
	case err != nil:
	case previewErr != nil:
		x.o.Warn("cannot tell whether every term matches, because the dry run failed: " + previewErr.Error())
	default:
		x.warnUnmatchedTerms(p)
	}
	return job, err
}

// termCountsText returns lines with the number of matches of each term, to print after the total of a dry
// run. It returns "" for a single term, or if the node has not counted by term.
func (x *eraser) termCountsText(p client.ErasurePreview) string {
	if len(x.origins) < 2 || len(p.TermCounts) != len(x.origins) {
		return ""
	}
	lines := []string{"\nMatches by term:"}
	for i, c := range p.TermCounts {
		line := fmt.Sprintf("  %s: %s", x.origins[i], eventCount(c.Events, c.Estimated))
		if len(p.UnreachableNodes) > 0 {
			line += " or more"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// warnUnmatchedTerms prints a warning for each term for which a dry run has found no event.
func (x *eraser) warnUnmatchedTerms(p client.ErasurePreview) {
	if p.Events > 0 && len(p.TermCounts) != len(x.origins) {
		return // only searches and values are counted by term
	}
	for i, origin := range x.origins {
		switch {
		case p.Events > 0 && p.TermCounts[i].Events > 0:
		case len(p.UnreachableNodes) > 0:
			x.o.Warn("cannot tell whether " + origin + " matches: no response from " + strings.Join(p.UnreachableNodes, ", "))
		default:
			x.o.Warn(origin + " matched no event: check that it is written as in your events")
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
	details := x.newestMatchesText(p.Matches) + x.termCountsText(p)
	if x.dryRun {
		err := x.report(p, "%s would be erased %s%s", count, x.inAccount(p.AccountID), details)
		x.warnUnmatchedTerms(p)
		if err != nil || away == "" {
			return err
		}
		return fmt.Errorf("%w: no response from %s", cmdutil.ErrIncomplete, away)
	}
	count += " " + x.inAccount(p.AccountID)
	if details != "" {
		fmt.Fprintf(x.o.Stderr, "Found %s%s\n", count, details)
	}
	x.warnUnmatchedTerms(p)
	if away != "" {
		count += " (and any on " + away + ", which did not respond)"
	}
	if !x.o.Confirm(ctx, fmt.Sprintf("Erase %s at %s? This cannot be undone.", count, x.r.NodeURL(x.o))) {
		return errors.New("nothing was erased")
	}
	return nil
}

// inAccount returns a phrase such as "in account acme" for the account of a response. Without a response,
// it falls back on the selected account.
func (x *runner) inAccount(account string) string {
	if account = cmp.Or(account, x.r.Account); account == "" {
		return "in the API key's account"
	}
	return "in account " + cmdutil.Escape(account)
}

// newestMatchesText returns a table of the newest events that a dry run has found, to print after its
// total.
func (x *eraser) newestMatchesText(matches []client.ErasureMatch) string {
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
		erasure, err := x.client.Erasure(ctx, id)
		account = cmp.Or(erasure.AccountID, account)
		in := x.inAccount(account)
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("the erasure continues in the cluster: use \"belfry erase --follow %s\"", cmdutil.Escape(id))
		case model.CodeOf(err) == model.CodeUnavailable: // an election, or a node that catches up
			erasure.Problems = []string{err.Error()}
		case err != nil:
			return fmt.Errorf("erasure %s: %w", cmdutil.Escape(id), err)
		case erasure.State == client.ErasureFailed:
			return fmt.Errorf("erasure %s %s failed: %s", erasure.ErasureID, in, strings.Join(erasure.Problems, "; "))
		case erasure.State == client.ErasureDone:
			x.o.Progress("")
			return x.report(erasure, "erasure %s is DONE: %s erased %s", erasure.ErasureID, eventCount(erasure.Events, erasure.Estimated), in)
		}
		if len(erasure.UnreachableNodes) > 0 {
			erasure.Problems = append(erasure.Problems, "no response from "+strings.Join(erasure.UnreachableNodes, ", "))
		}
		if why := strings.Join(erasure.Problems, "; "); why != said && why != "" {
			x.o.Progress("")
			fmt.Fprintf(x.o.Stderr, "erasure %s %s is waiting: %s\n", cmdutil.Escape(id), in, cmdutil.Escape(why))
			said = why
		}
		x.o.Progress("%s erased %s; waiting for %s", eventCount(erasure.Events, erasure.Estimated), in, strings.Join(erasure.WaitingFor, ", "))
		job.Sleep(ctx, cmdutil.PollInterval) // the next round checks ctx
	}
}

func eventCount(n int, estimated bool) string {
	if estimated {
		return fmt.Sprintf("about %d events", n)
	}
	return cmdutil.Plural(n, "event")
}
