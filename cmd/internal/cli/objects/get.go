package objects

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
)

// defaultEvents is how many rows a list of events shows, unless somebody asks for more.
const defaultEvents = 50

// GetCommand returns the command "belfry get".
func GetCommand(o *cmdutil.Options) *cobra.Command {
	return kindCommand(o, "get", "List objects, or show one",
		"List the objects of a kind, newest first, or show one with all its fields. Secrets are masked.",
		func(x *objects) *cobra.Command {
			use, short := x.k.name+" [ID]", "List "+x.k.many()+", or show one"
			if x.k.id == "" {
				use, short = x.k.name, "Show the "+x.k.many()
			}
			return x.getCommand(use, short)
		})
}

// ListCommand returns a command like "belfry get" for the kind with this name. The caller registers r's
// flags.
func ListCommand(o *cmdutil.Options, r *cmdutil.Remote, kindName, use, short string) *cobra.Command {
	x := &objects{o: o, r: r, k: kindByName(kindName)}
	return x.getCommand(use, short)
}

// getCommand lists the objects or shows one.
func (x *objects) getCommand(use, short string) *cobra.Command {
	limit := 0
	if x.k.part > 0 {
		limit = defaultEvents
	}
	cmd := &cobra.Command{Use: use, Short: short, Args: x.atMostOne}
	if x.k.id != "" {
		cmd.ValidArgsFunction = completeIDs(x.o, x.r, x.k)
	}
	RegisterOptions(x.o, x.r, cmd, x.k.filters)
	x.sort.register(cmd, x.k)
	cmd.Flags().IntVar(&limit, "limit", limit, "show only the newest `N`; 0 for all")
	cmd.RunE = x.opened(func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 {
			return x.show(cmd, args[0])
		}
		if err := x.showList(cmd, limit); err != nil {
			return err
		}
		return x.lack.Err()
	})
	return cmd
}

func (x *objects) atMostOne(cmd *cobra.Command, args []string) error {
	if len(args) > 1 || len(args) == 1 && x.k.id == "" {
		return cmdutil.Usagef("too many arguments for %q: got %d; see \"%s --help\"", cmd.CommandPath(), len(args), cmd.CommandPath())
	}
	return nil
}

func (x *objects) showList(cmd *cobra.Command, limit int) error {
	ctx := cmd.Context()
	q, err := parameters(cmd.Flags(), x.k.filters)
	if err != nil {
		return err
	}
	if x.k.part > 0 {
		part := x.k.part
		if limit > 0 {
			part = min(part, limit+1) // one more tells that there are more
		}
		q.Set("limit", strconv.Itoa(part))
	}
	path, err := x.list(ctx)
	if err != nil {
		return err
	}
	var headings []string
	for _, c := range x.k.columns {
		headings = append(headings, c.heading)
	}
	l, n := x.r.NewList(x.o, x.k.many(), headings...), 0
	for raw, err := range x.all(ctx, path, q) {
		if err != nil {
			return err
		}
		if n++; limit > 0 && n > limit {
			if err := l.End(); err != nil {
				return err
			}
			return x.o.Note("more results are available: use --limit 0 to show all")
		}
		object := map[string]any{}
		if err := json.Unmarshal(raw, &object); err != nil {
			return err
		}
		var cells []string
		for _, c := range x.k.columns {
			cells = append(cells, x.cell(c.of(object)))
		}
		if object["erased"] == true {
			cells[len(cells)-1] += " (erased)"
		}
		if err := l.Add(raw, cells...); err != nil {
			return err
		}
	}
	l.Noun += x.r.HistoryNote(x.lack.Coverage)
	return l.End()
}

// cell is a member for people.
func (x *objects) cell(at string, value any) string {
	switch v := value.(type) {
	case nil:
		if at == "enabled" { // absent until somebody sets it
			return "yes"
		}
		return "-"
	case bool:
		if v {
			return "yes"
		}
		return "no"
	case float64:
		if isTime(at) {
			return x.r.FormatTime(time.UnixMilli(int64(v)))
		}
		return strconv.FormatFloat(v, 'f', -1, 64)
	case string:
		if t, err := time.Parse(time.RFC3339, v); err == nil && isTime(at) {
			return x.r.FormatTime(t)
		}
		return v
	case []any:
		var out []string
		for _, e := range v {
			out = append(out, x.cell("", e))
		}
		if len(out) == 0 {
			return map[bool]string{true: "all", false: "-"}[at == "events"]
		}
		return strings.Join(out, ", ")
	case map[string]any: // a delivery, or an event with its format
		for _, name := range []string{"status", "event"} {
			if s, ok := v[name].(string); ok {
				return cmdutil.DeliveryStatus(event.Status(s), v["outcomeUnknown"] == true)
			}
		}
	}
	return fmt.Sprint(value)
}

// isTime reports whether a member is a time, by its name.
func isTime(at string) bool {
	return at == "at" || strings.HasSuffix(at, "At") || strings.HasSuffix(at, "Until") || at == "validFrom"
}

// show prints one object.
func (x *objects) show(cmd *cobra.Command, id string) error {
	path, err := x.one(cmd.Context(), id)
	if err != nil {
		return err
	}
	var raw json.RawMessage
	var warnings []string
	if err := x.client.Do(client.KeepWarnings(cmd.Context(), &warnings), "GET", path, nil, &raw); err != nil {
		return err
	}
	for _, text := range warnings {
		x.o.Warn(text)
	}
	if strings.HasSuffix(x.k.path, "{channel}") {
		parts := strings.Split(path, "/")
		raw = withChannel(raw, parts[len(parts)-2])
	}
	if err := x.printObject(raw); err != nil || x.k.name != "event" {
		return err
	}
	if err := json.Unmarshal(raw, &x.lack); err != nil {
		return err
	}
	return x.lack.Err()
}

// printObject shows all of an object; for people as YAML, with times as a table has them.
func (x *objects) printObject(object any) error {
	if x.r.Output != cmdutil.OutputTable {
		return x.r.Print(x.o, object, nil)
	}
	raw, err := json.Marshal(object)
	if err != nil {
		return err
	}
	doc, err := configfile.Node(raw)
	if err != nil {
		return err
	}
	cmdutil.BlockStyle(doc)
	x.localTimes(doc)
	var b bytes.Buffer
	if err := cmdutil.EncodeYAML(&b, doc); err != nil {
		return err
	}
	_, err = x.o.Stdout.Write(cmdutil.EscapeLines(b.Bytes()))
	return err
}

// verbatim are the fields with users' own data, in which no name means a time.
var verbatim = map[string]bool{"example": true, "schema": true, "payload": true, "headers": true, "computedHeaders": true, "parameters": true}

func (x *objects) localTimes(n *yaml.Node) {
	for i, c := range n.Content {
		var name string
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			name = n.Content[i-1].Value
		}
		if c.Kind == yaml.ScalarNode && isTime(name) {
			writable := name == "expiresAt" || name == "previousSecretKeyValidUntil" // these may be sent back, so they are not rounded
			if ms, err := strconv.ParseInt(c.Value, 10, 64); err == nil {
				c.SetString(x.r.FormatTime(time.UnixMilli(ms)))
			} else if t, err := time.Parse(time.RFC3339, c.Value); err == nil && (!writable || t.Nanosecond() == 0) {
				c.SetString(x.r.FormatTime(t))
			}
			c.Tag, c.Style = "!!timestamp", 0 // without quotes
		}
		if !verbatim[name] {
			x.localTimes(c)
		}
	}
}
