package events

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	neturl "net/url"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// SendCommand returns the command "belfry send".
func SendCommand(o *cmdutil.Options) *cobra.Command {
	var (
		r             cmdutil.Remote
		file, payload string
		e             sentEvent
		noNotify      bool
		lenient       bool
		skip          int
	)
	cmd := &cobra.Command{
		Use:   "send",
		Short: "Post events to a node",
		Long: "Post one event built from flags, or a file with one event, an array of events or one event per line,\n" +
			"and print the receipts. The API key is read from " + cmdutil.EnvAPIKey + " or --key-file.\n\n" +
			"A file with more than 1,000 events or 4 MiB is sent in order, in several requests. Rejected events\n" +
			"are reported by line number, and the others are accepted. A terminal shows progress instead of\n" +
			"receipts.",
		Example: "  echo '{\"messageId\":\"m-1\"}' | belfry send --channel SMS --event DELIVERY --payload -\n" +
			"  belfry send --event invoice.paid --payload invoice.json\n" +
			"  belfry send --file events.ndjson",
		Args: cmdutil.NoArgs,
	}
	f := cmd.Flags()
	r.Register(f)
	f.StringVar(&file, "file", "", "`FILE` with complete events; - for standard input")
	f.IntVar(&skip, "skip", 0, "skip the first `N` events of --file, to resume an interrupted send")
	f.BoolVar(&lenient, "lenient", false, "accept the valid events of --file even if it fits into one request, and print a receipt for each rejected one")
	f.StringVar(&payload, "payload", "", "`FILE` with the payload of one event; - for standard input")
	f.StringVar(&e.Channel, "channel", "", "channel of the event, such as SMS; optional if only one own channel has the event")
	f.StringVar(&e.Event, "event", "", "name of the event, such as DELIVERY")
	f.StringVar(&e.AccountID, "account", "", "`ID` of the account to use instead of the API key's own; requires the admin:events scope")
	f.StringVar(&e.EventID, "event-id", "", "event ID, which makes it safe to send the event again")
	f.StringVar(&e.ApplicationID, "application-id", "", "application ID of the event")
	f.StringVar(&e.EntityID, "entity-id", "", "entity ID of the event")
	f.StringVar(&e.Resource, "resource", "", "resource of the event, such as a sender name")
	f.StringVar(&e.User, "user", "", "user of the event")
	f.StringVar(&e.OrderingKey, "ordering-key", "", "key that groups events for ordered delivery")
	f.BoolVar(&noNotify, "no-notify", false, "deliver nothing (webhook.notify false)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if noNotify {
			e.Webhook = map[string]bool{"notify": false}
		}
		switch {
		case (file == "") == (payload == ""):
			return cmdutil.Usagef("specify either --file, or --event and --payload")
		case file != "" && e.AccountID != "": // the events would be of the key's own account
			return cmdutil.Usagef("--account requires --payload: in a file, set accountId on each event")
		case file == "" && skip != 0:
			return cmdutil.Usagef("--skip requires --file")
		case file == "" && lenient:
			return cmdutil.Usagef("--lenient requires --file")
		case skip < 0:
			return cmdutil.Usagef("--skip must be 0 or more")
		case file != "":
			if !reflect.ValueOf(e).IsZero() {
				o.Warn("the flags that describe an event, such as --channel, are ignored with --file: set the fields in the file, or use --payload")
			}
			return sendFile(cmd.Context(), o, &r, file, skip, lenient)
		}
		c, err := r.Client(o)
		if err != nil {
			return err
		}
		e.AccountID = cmp.Or(e.AccountID, r.Account)
		body, err := sendBody(o, payload, e)
		if err != nil {
			return err
		}
		receipts, err := c.PublishRaw(cmd.Context(), jsonType, body, false)
		if err != nil {
			return sendFailure(r.NodeURL(o), err)
		}
		return received(o, &r, receipts)
	}
	return cmd
}

// sentEvent is the body that the flags make.
type sentEvent struct {
	AccountID     string          `json:"accountId,omitempty"`
	EventID       string          `json:"eventId,omitempty"`
	Channel       string          `json:"channel,omitempty"`
	Event         string          `json:"event"`
	ApplicationID string          `json:"applicationId,omitempty"`
	EntityID      string          `json:"entityId,omitempty"`
	Resource      string          `json:"resource,omitempty"`
	User          string          `json:"user,omitempty"`
	OrderingKey   string          `json:"orderingKey,omitempty"`
	Webhook       map[string]bool `json:"webhook,omitempty"`
	Payload       json.RawMessage `json:"payload"`
}

// sendBody makes the body of one event.
func sendBody(o *cmdutil.Options, payload string, e sentEvent) (body []byte, err error) {
	if e.Event == "" {
		return nil, cmdutil.Usagef("--event is required with --payload")
	}
	if e.Payload, err = readPayload(o, payload); err != nil {
		return nil, err
	}
	return json.Marshal(e)
}

// readPayload reads the file of --payload.
func readPayload(o *cmdutil.Options, file string) (json.RawMessage, error) {
	b, err := cmdutil.ReadLimited(o, file, cmdutil.MaxRequestBytes)
	if err != nil {
		return nil, cmdutil.Usagef("--payload: %w", err)
	}
	if b = model.PlainText(b); !json.Valid(b) {
		return nil, cmdutil.Usagef("--payload: %s is not valid JSON", file)
	}
	return b, nil
}

// linesOf gives each of several JSON values a line of its own. One value, and what
// is no JSON, is nil: the node says what is wrong with that.
func linesOf(body []byte) []byte {
	dec := json.NewDecoder(bytes.NewReader(body))
	var out bytes.Buffer
	for n := 0; ; n++ {
		var value json.RawMessage
		err := dec.Decode(&value)
		switch {
		case errors.Is(err, io.EOF) && n > 1:
			return out.Bytes()
		case err != nil:
			return nil
		}
		if n == 0 && len(bytes.TrimSpace(body[dec.InputOffset():])) == 0 {
			return nil
		}
		_ = json.Compact(&out, value) // decoded, so valid
		out.WriteByte('\n')
	}
}

// sendFailure says in full why events were not taken: what the node answered, or
// why there was no answer that could be read.
func sendFailure(node string, err error) error {
	if e, ok := errors.AsType[*client.StatusError](err); ok {
		return e
	}
	if e, ok := errors.AsType[*neturl.Error](err); ok {
		return fmt.Errorf("no response from %s: %w", strings.TrimSuffix(node, "/"), e.Err)
	}
	_, noJSON := errors.AsType[*json.SyntaxError](err)
	_, otherJSON := errors.AsType[*json.UnmarshalTypeError](err)
	if noJSON || otherJSON {
		return fmt.Errorf("the response is not a list of receipts: %w", errors.Unwrap(err))
	}
	return err
}
