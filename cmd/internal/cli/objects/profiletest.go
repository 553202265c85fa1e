package objects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// outcomeOK is the outcome of an attempt that the webhook has accepted.
const outcomeOK = "ok"

func testProfileCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	k := kindByName("profile")
	var wanted eventType
	cmd := &cobra.Command{
		Use: "profile ID", Aliases: k.aliases, Short: "Send a test event to a profile's webhook",
		Long: "Send one sample event now, with the profile's settings and signature, and show the response. It is\n" +
			"not retried. If the test succeeds, the profile's pending deliveries are retried at once.\n\n" +
			"By default the event is of a type that the profile is subscribed to. Without a subscription, it is\n" +
			"the first type of the platform's own channels, or SMS DELIVERY.\n\n" +
			"Requires the events:test scope, and subscriptions:read unless you give both --channel and --event.\n" +
			"Exits with 1 if the test fails.",
		Example:           cmdutil.Examples("belfry test profile shop", "belfry test profile shop --channel SMS --event DELIVERY --output json"),
		Args:              cmdutil.ExactArgs(1, "one profile ID"),
		ValidArgsFunction: completeIDs(o, r, k),
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&wanted.channel, "channel", "", "channel of the test event, such as SMS")
	f.StringVar(&wanted.name, "event", "", "event name, such as DELIVERY")
	r.RegisterAccount(f, model.ScopeAdminEvents)
	_ = cmd.RegisterFlagCompletionFunc("channel", completeChannels(o, r)) // the flag exists
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return testProfile(cmd.Context(), o, r, args[0], wanted)
	}
	return cmd
}

func testProfile(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, id string, wanted eventType) error {
	c, err := r.AccountClient(o)
	if err != nil {
		return err
	}
	t, err := chooseEventType(ctx, c, id, wanted)
	if err != nil {
		return err
	}
	report, err := c.TestProfile(ctx, id, t.channel, t.name)
	if model.CodeOf(err) == model.CodeNotFound {
		account := "this account"
		if r.Account != "" {
			account = "the account " + r.Account
		}
		return model.Errorf(model.CodeNotFound, "there is no profile %q in %s (see \"belfry get profiles\")", id, account)
	}
	if err != nil {
		return err
	}
	err = r.Print(o, report, func(w *tabwriter.Writer) { writeTestReport(w, t, &report) })
	if err == nil && report.Attempt.Outcome != outcomeOK {
		return errors.New("the test event was not delivered")
	}
	return err
}

func writeTestReport(w *tabwriter.Writer, t eventType, report *event.TestReport) {
	a := &report.Attempt
	result, reason := "SUCCESS", ""
	if a.Outcome != outcomeOK {
		result, reason = "FAIL", cmp.Or(a.Error, a.Outcome)
	}
	status := "no response"
	if a.StatusCode != 0 {
		status = fmt.Sprint(a.StatusCode, " ", http.StatusText(a.StatusCode))
	}
	fmt.Fprintln(w, cmdutil.Escape(result+": "+report.URL))
	for _, row := range [][2]string{
		{"Event", t.channel + " " + t.name},
		{"Status", status},
		{"Time", (time.Duration(a.DurationMs) * time.Millisecond).String()},
		{"Reason", reason},
		{"Response", a.Response},
	} {
		if text := strings.Join(strings.Fields(row[1]), " "); text != "" {
			fmt.Fprintf(w, "  %s\t%s\n", row[0], cmdutil.Escape(text))
		}
	}
}
