package events

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// tailPause is between two streams, when a node ended the first.
const tailPause = time.Second

// TailCommand returns the command "belfry tail".
func TailCommand(o *cmdutil.Options) *cobra.Command {
	var (
		r            cmdutil.Remote
		asJSON       bool
		f            event.TailFilter
		kind, status string
	)
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Show events and delivery attempts as they happen",
		Long: "Stream the account's new events and delivery attempts from all nodes. Press Ctrl-C to stop. The API\n" +
			"key is read from " + cmdutil.EnvAPIKey + " or --key-file.",
		Example: "  belfry tail --channel SMS --status RETRYING",
		Args:    cmdutil.NoArgs,
	}
	fs := cmd.Flags()
	r.Register(fs)
	r.RegisterAccount(fs, model.ScopeAdminEvents)
	fs.StringVar(&kind, "kind", "", "kind of entry to show: accepted or attempt (default: both)")
	fs.StringVar(&f.Channel, "channel", "", "channel, such as SMS")
	fs.StringVar(&f.Name, "event", "", "event name, such as DELIVERY")
	fs.StringVar(&f.Resource, "resource", "", "resource of the event")
	fs.StringVar(&f.ApplicationID, "application-id", "", "application ID of the event")
	fs.StringVar(&f.EntityID, "entity-id", "", "entity ID of the event")
	fs.StringVar(&f.User, "user", "", "user of the event")
	fs.StringVar(&f.OrderingKey, "ordering-key", "", "ordering key of the event")
	fs.StringVar(&f.ProfileID, "profile", "", "filter by profile ID")
	fs.StringVar(&f.SubscriptionID, "subscription", "", "filter by subscription ID")
	fs.StringVar(&status, "status", "", "status after the attempt: DELIVERED, RETRYING, DEAD or DROPPED")
	fs.BoolVar(&asJSON, "json", false, "print one JSON object per line; the same as --output json")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		f.Kind, f.Status = event.TailKind(kind), event.Status(status)
		c, err := r.ClientFor(o, "/events/")
		if err != nil {
			return err
		}
		show := func(e *event.TailEntry) (string, error) { return showEntry(&r, e) }
		switch {
		case asJSON || r.Output == cmdutil.OutputJSON:
			show = jsonEntry
		case r.Output == cmdutil.OutputYAML:
			show = yamlEntry
		}
		o.SetEmptyResult(true) // so far
		var hints sync.WaitGroup
		hints.Go(func() { o.PrintHints(cmd) }) // beside the stream, which would miss events meanwhile
		defer hints.Wait()
		return follow(cmd.Context(), c, f, func(b event.TailBatch) error { return printBatch(o, b, show) })
	}
	return cmd
}

// follow tails until ctx ends; a stream that a node ended is begun again.
func follow(ctx context.Context, c *client.Client, f event.TailFilter, take func(event.TailBatch) error) error {
	for {
		if err := c.Tail(ctx, f, take); err != nil && ctx.Err() == nil {
			return err
		}
		if !job.Sleep(ctx, tailPause) {
			return nil // ended as asked
		}
	}
}

func printBatch(o *cmdutil.Options, b event.TailBatch, show func(*event.TailEntry) (string, error)) error {
	if b.Dropped > 0 {
		if _, err := fmt.Fprintf(o.Stderr, "%d entries were dropped because there were too many\n", b.Dropped); err != nil {
			return err
		}
	}
	for i := range b.Entries {
		line, err := show(&b.Entries[i])
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(o.Stdout, line); err != nil {
			return err
		}
	}
	return nil
}

func jsonEntry(e *event.TailEntry) (string, error) {
	b, err := json.Marshal(e)
	return string(cmdutil.ReadableJSON(b)), err
}

// yamlEntry makes a document of its own.
func yamlEntry(e *event.TailEntry) (string, error) {
	var b strings.Builder
	err := cmdutil.WriteYAML(&b, e)
	return "---\n" + strings.TrimSuffix(b.String(), "\n"), err
}

func timeOfDay(r *cmdutil.Remote, t time.Time) string {
	if r.UTC {
		return t.UTC().Format("15:04:05.000Z")
	}
	return t.Local().Format("15:04:05.000")
}

// showEntry makes a line for people.
func showEntry(r *cmdutil.Remote, e *event.TailEntry) (string, error) {
	parts := []string{timeOfDay(r, e.At), e.NodeID, string(e.Kind), e.Channel, e.Name, e.EventID}
	if e.Deliveries != nil {
		parts = append(parts, fmt.Sprintf("deliveries=%d", *e.Deliveries))
	}
	if e.ProfileID != "" {
		parts = append(parts, "profile="+e.ProfileID)
	}
	if e.Status != "" {
		parts = append(parts, string(e.Status))
	}
	if a := e.Attempt; a != nil {
		parts = append(parts, fmt.Sprintf("attempt=%d", a.Attempt), fmt.Sprintf("%dms", a.DurationMs))
		if a.StatusCode != 0 {
			parts = append(parts, fmt.Sprintf("status=%d", a.StatusCode))
		}
		if a.Error != "" {
			parts = append(parts, fmt.Sprintf("error=%q", a.Error))
		}
	}
	return cmdutil.Escape(strings.Join(parts, " ")), nil
}
