package cmdutil

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// The environment variables of the commands that call a node.
const (
	EnvURL    = "BELFRY_URL"
	EnvAPIKey = "BELFRY_API_KEY" //nolint:gosec // the name of a variable
	EnvCA     = "BELFRY_CA"
	// EnvTrustedURL names the one address that gets the key without showing that it is a node.
	EnvTrustedURL = "BELFRY_TRUSTED_URL"
)

const (
	// defaultURL is where a node listens when nothing else is said.
	defaultURL = "http://127.0.0.1:8600"
	// maxCA bounds the file of --ca, in bytes.
	maxCA = 1 << 20
)

// The values of --output.
const (
	OutputTable = "table"
	OutputJSON  = "json"
	OutputYAML  = "yaml"
)

// Remote holds the flags of every command that calls a node: its address, the API key, the CA to trust,
// and the format of the output.
type Remote struct {
	// URL is the address of the node, from --url or the context.
	URL string
	// Account is the account that the command is about. It is empty for the key's own.
	Account string
	// Output is the value of --output.
	Output string
	// UTC says that times are printed in UTC.
	UTC bool
	// OnWarning receives the node's warnings. If it is nil, each is printed once.
	OnWarning func(string)
	// ClientOptions are the options of the client that [Remote.Client] has returned.
	ClientOptions client.Options

	keyFile, caFile string
	context         string // a savedContext
	alone           bool   // without a context
}

// Register adds the flags of r to f, except --account.
func (r *Remote) Register(f *pflag.FlagSet) {
	f.SortFlags = false
	r.registerNode(f)
	f.StringVar(&r.context, "context", "", "`NAME` of a saved context to use instead of the current one ["+envContext+"]")
	r.registerOutput(f)
}

// RegisterWithAccount adds all flags of r to a command about an account.
func (r *Remote) RegisterWithAccount(cmd *cobra.Command, needs model.Scope) {
	r.RegisterAccount(cmd.Flags(), needs)
	r.Register(cmd.Flags())
}

// RegisterAccount adds --account, whose help names the scope that it needs.
func (r *Remote) RegisterAccount(f *pflag.FlagSet, needs model.Scope) {
	f.StringVar(&r.Account, "account", "", "`ID` of the account to use instead of the API key's own; requires the "+string(needs)+" scope")
}

// registerNode adds the flags that a context can have.
func (r *Remote) registerNode(f *pflag.FlagSet) {
	f.StringVar(&r.URL, "url", "", "`URL` of any node (default "+defaultURL+") ["+EnvURL+"]")
	f.StringVar(&r.keyFile, "key-file", "", "`FILE` with the API key, instead of "+EnvAPIKey)
	f.StringVar(&r.caFile, "ca", "", "`FILE` with the only CA certificate to trust (default: the system's CAs) ["+EnvCA+"]")
}

func (r *Remote) registerOutput(f *pflag.FlagSet) {
	f.StringVar(&r.Output, "output", OutputTable, "`FORM` of the output: table, json or yaml")
	f.BoolVar(&r.UTC, "utc", false, "show times in UTC instead of the local time zone")
}

// NodeURL returns the address of the node that the command calls.
func (r *Remote) NodeURL(o *Options) string { return cmp.Or(r.URL, o.Getenv(EnvURL), defaultURL) }

// Client returns the client of a command. Its errors are mistakes in the command line.
//
// INV cli-key-to-nodes: the key goes only to an address that has responded as a node.
func (r *Remote) Client(o *Options) (*client.Client, error) {
	switch r.Output {
	case "", OutputTable, OutputJSON, OutputYAML:
	default:
		return nil, Usagef("--output must be table, json or yaml, got %q", r.Output)
	}
	if err := r.settle(o); err != nil {
		return nil, err
	}
	if r.keyFile == "" && o.Getenv(EnvAPIKey) == "" {
		return nil, Usagef("set %s or use --key-file; use \"belfry context add\" to save the key", EnvAPIKey)
	}
	key, err := apiKeyFrom(o, r.keyFile)
	if err != nil {
		return nil, err
	}
	roots, err := r.roots(o)
	if err != nil {
		return nil, err
	}
	if r.OnWarning == nil {
		var told sync.Map // a dry run and the change say the same
		r.OnWarning = func(text string) {
			if _, again := told.LoadOrStore(text, true); !again {
				o.Warn(text)
			}
		}
	}
	r.ClientOptions = client.Options{BaseURLs: []string{r.NodeURL(o)}, Key: key, RootCAs: roots, OnWarning: r.OnWarning, CheckFirst: true}
	r.ClientOptions.AnyServer = strings.TrimRight(o.Getenv(EnvTrustedURL), "/") == strings.TrimRight(r.NodeURL(o), "/")
	c, err := client.New(r.ClientOptions)
	if errors.Is(err, client.ErrCredentials) {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "client: "))
	}
	if err != nil {
		return nil, Usagef("--url: %s", strings.TrimPrefix(err.Error(), "client: "))
	}
	o.query = hintQuery{Client: c, Account: r.Account}
	return c, nil
}

// WithClient returns the RunE of a command that begins by connecting to the node.
func (r *Remote) WithClient(o *Options, run func(ctx context.Context, c *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := r.Client(o)
		if err != nil {
			return err
		}
		return run(cmd.Context(), c, args)
	}
}

// AccountClient is [Remote.Client] for the configuration of the selected account.
func (r *Remote) AccountClient(o *Options) (*client.Client, error) {
	return r.ClientFor(o, "/subscriptions/")
}

// ClientFor is [Remote.Client] for requests to path in the selected account. Events need only
// admin:events, and requests that belong to no account are sent unchanged.
func (r *Remote) ClientFor(o *Options, path string) (*client.Client, error) {
	c, err := r.Client(o)
	switch {
	case err != nil || r.Account == "":
		return c, err
	case strings.HasPrefix(path, "/subscriptions/"), strings.HasPrefix(path, "/accounts/1/configuration"), strings.HasPrefix(path, "/accounts/1/certificates/"):
		return c.AsAccount(r.Account), nil
	}
	return c.ForAccount(r.Account), nil
}

// roots are the authorities of --ca; nil: those of the system.
func (r *Remote) roots(o *Options) (*x509.CertPool, error) {
	file, name := r.caFile, "--ca"
	if file == "" {
		file, name = o.Getenv(EnvCA), EnvCA
	}
	if file == "" {
		return nil, nil //nolint:nilnil // as in tls.Config
	}
	return ReadCAFile(o, name, file)
}

// ReadCAFile reads the CA certificates in file. Errors begin with name, the flag or variable that gave the
// file.
func ReadCAFile(o *Options, name, file string) (*x509.CertPool, error) {
	b, err := ReadLimited(o, file, maxCA)
	if err != nil {
		return nil, Usagef("%s: %w", name, err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(model.PlainText(b)) {
		return nil, Usagef("%s %s contains no PEM certificate", name, file)
	}
	return roots, nil
}

// Print prints a result in the format of --output. For the table format it calls table, which writes tabs
// between columns; a Flush ends the columns so far.
func (r *Remote) Print(o *Options, answer any, table func(w *tabwriter.Writer)) error {
	switch r.Output {
	case OutputJSON:
		var b bytes.Buffer
		enc := json.NewEncoder(&b)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		err := enc.Encode(answer)
		_, failed := o.Stdout.Write(ReadableJSON(b.Bytes()))
		return errors.Join(err, failed)
	case OutputYAML:
		return WriteYAML(o.Stdout, answer)
	}
	w := tabwriter.NewWriter(o.Stdout, 0, 0, 2, ' ', 0)
	table(w)
	return w.Flush()
}

// PrintMessage prints a sentence as the result of a command, in the format of --output.
func (r *Remote) PrintMessage(o *Options, format string, args ...any) error {
	text := fmt.Sprintf(format, args...)
	return r.Print(o, map[string]string{"message": text}, func(w *tabwriter.Writer) { fmt.Fprintln(w, text) })
}

// WriteYAML writes a value as YAML, with the names and the order that its JSON has.
func WriteYAML(w io.Writer, answer any) error {
	b, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	doc, err := configfile.Node(b)
	if err != nil {
		return err
	}
	BlockStyle(doc)
	return EncodeYAML(w, doc)
}

// EncodeYAML writes doc with an indentation of two spaces.
func EncodeYAML(w io.Writer, doc *yaml.Node) error {
	y := yaml.NewEncoder(w)
	y.SetIndent(2)
	return errors.Join(y.Encode(doc), y.Close())
}

// BlockStyle drops the braces and quotes of JSON from n where YAML needs none.
func BlockStyle(n *yaml.Node) {
	configfile.Unquote(n)
	for _, c := range n.Content {
		BlockStyle(c)
	}
}
