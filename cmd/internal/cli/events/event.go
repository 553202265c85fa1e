package events

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// EventCommand returns the command "belfry event".
func EventCommand(o *cmdutil.Options) *cobra.Command {
	x := newRunner(o)
	cmd := &cobra.Command{
		Use: "event ID", Short: "Show an event with its deliveries and attempts",
		Long: "Show an event with its deliveries, their attempts and the endpoints' responses, or why no\n" +
			"subscription matched. Use \"belfry search\" to find event IDs.",
		Example: "  belfry event order-4711",
		Args:    cmdutil.ExactArgs(1, "one ID"), ValidArgsFunction: objects.CompleteIDs(o, x.r, "event"),
	}
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = x.opened(func(cmd *cobra.Command, args []string) error {
		e, err := x.client.Event(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		if x.r.Output != cmdutil.OutputTable {
			err = x.r.Print(o, e, nil)
		} else {
			err = x.showEvent(o.Stdout, &e, x.blocked(cmd.Context(), &e), o.TerminalWidth())
		}
		return cmp.Or(err, cmdutil.Completeness{Coverage: e.Coverage, Unreachable: e.Unreachable}.Err())
	})
	return cmd
}

// blocked says why nothing is sent now to profiles that deliveries wait for. It adds to
// the answer, which is good without it.
func (x *runner) blocked(ctx context.Context, e *event.Record) map[string]event.Blocked {
	var ids []string
	for _, d := range e.Deliveries {
		if !d.Status.Final() && d.ProfileID != "" && len(ids) < event.MaxDestinations {
			ids = append(ids, d.ProfileID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	states, err := x.client.Destinations(ctx, ids...)
	if err != nil {
		return nil
	}
	out := map[string]event.Blocked{}
	for _, s := range states.Destinations {
		if s.Blocked != nil {
			out[s.ProfileID] = *s.Blocked
		}
	}
	return out
}

// showEvent tells what became of an event, from top to bottom.
func (x *runner) showEvent(out io.Writer, e *event.Record, blocked map[string]event.Blocked, fit int) error {
	about := cmdutil.NewTable(out, 0, "Event", cmdutil.Escape(e.ID))
	add := func(name, value string) {
		if value != "" {
			_ = about.Row(name, value) // flush has the error
		}
	}
	if e.IDReused {
		add("ID reused", "the payload is that of one event, and the deliveries are those of all; \"belfry search\" lists each")
	}
	add("Type", strings.TrimSpace(e.Channel+" "+e.Name+" "+e.Format))
	add("Accepted", x.r.FormatTime(cmp.Or(e.AcceptedAt, e.ReceivedAt)))
	add("Occurred", x.r.FormatTime(e.OccurredAt))
	add("Application", e.ApplicationID)
	add("Entity", e.EntityID)
	add("Calls configuration", e.CallsConfigurationID)
	add("Resource", e.Resource)
	add("User", e.User)
	add("Ordering key", e.OrderingKey)
	var payload bytes.Buffer
	if e.Erased {
		add("Payload", "erased, on request or by the account's payload retention")
	} else if json.Compact(&payload, e.Payload) == nil {
		add("Payload", string(cmdutil.ReadableJSON(payload.Bytes())))
	}
	if err := about.Flush(); err != nil {
		return err
	}
	if len(e.Deliveries) == 0 {
		_, err := io.WriteString(out, "\nNo deliveries: "+whyUnmatched(e))
		return err
	}
	for i := range e.Deliveries {
		d := &e.Deliveries[i]
		var why *event.Blocked
		if b, ok := blocked[d.ProfileID]; ok && !d.Status.Final() {
			why = &b
		}
		if err := x.showDelivery(out, d, why, fit); err != nil {
			return err
		}
	}
	return nil
}

func (x *runner) showDelivery(out io.Writer, d *event.Delivery, blocked *event.Blocked, fit int) error {
	state := cmdutil.DeliveryStatus(d.Status, d.OutcomeUnknown)
	if d.Reason != "" {
		state += ": " + d.Reason
	}
	switch {
	case d.WaitReason != "":
		state += ", pending because " + cmdutil.Escape(d.WaitReason)
	case blocked != nil && blocked.Until != nil && (blocked.Reason == event.BlockedCircuitOpen || blocked.Reason == event.BlockedRetryAfter):
		state += fmt.Sprintf(", blocked (%s) until %s", blocked.Reason, x.r.FormatTime(*cmp.Or(d.NextAttemptAt, blocked.Until)))
	case blocked != nil && blocked.Reason != event.BlockedRetryLater:
		state += fmt.Sprintf(", blocked (%s) since %s", blocked.Reason, x.r.FormatTime(blocked.Since))
	case d.NextAttemptAt != nil:
		state += ", next attempt " + x.r.FormatTime(*d.NextAttemptAt)
	}
	to := "the event's own webhook URL"
	if d.ProfileID != "" {
		to = "profile " + d.ProfileID + " (subscription " + strings.Join(d.SubscriptionIDs, ", ") + ")"
	}
	at := ""
	if d.URL != "" {
		at = "  " + cmdutil.Escape(d.URL) + "\n"
	}
	for _, id := range d.SubscriptionIDs {
		if why := d.FilterErrors[id]; why != "" {
			at += cmdutil.Escape("  the filter of "+id+" could not be evaluated: "+why) + "\n"
		}
	}
	if _, err := fmt.Fprintf(out, "\nDelivery %s to %s\n%s  %s\n", cmdutil.Escape(d.DeliveryID), cmdutil.Escape(to), at, cmdutil.Escape(state)); err != nil {
		return err
	}
	if len(d.Attempts) == 0 {
		return nil
	}
	t := cmdutil.NewTable(out, fit, "  ATTEMPT", "AT", "TOOK", "STATUS", "RESULT")
	for _, a := range d.Attempts {
		status := "-"
		if a.StatusCode != 0 {
			status = fmt.Sprint(a.StatusCode)
		}
		took := (time.Duration(a.DurationMs) * time.Millisecond).String()
		_ = t.Row(fmt.Sprintf("  %d", a.Attempt), x.r.FormatTime(a.At), took, status, resultOf(&a)) // flush has the error
	}
	return t.Flush()
}

// resultOf is what an attempt came to, with what the webhook said.
func resultOf(a *event.Attempt) string {
	result := cmp.Or(a.Error, a.Outcome)
	if a.Response != "" && a.Error != "" {
		result += "; response: " + strings.Join(strings.Fields(a.Response), " ")
	}
	return result
}
