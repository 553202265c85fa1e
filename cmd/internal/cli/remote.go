package cli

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
	"example.com/belfry/cmd/internal/cli/internal/hint"
	"example.com/belfry/fsm/model"
)

const (
	envURL    = "BELFRY_URL"
	envAPIKey = "BELFRY_API_KEY" //nolint:gosec // the name of a variable
	envCA     = "BELFRY_CA"
	// envTrustedURL names the one address that gets the key without showing that it is a node.
	envTrustedURL = "BELFRY_TRUSTED_URL"
	// defaultURL is where a node listens when nothing else is said.
	defaultURL = "http://127.0.0.1:8600"
	// maxCA bounds the file of --ca, in bytes.
	maxCA = 1 << 20
)

// The values of --output.
const (
	outputTable = "table"
	outputJSON  = "json"
	outputYAML  = "yaml"
)

// remote are the flags of every command that talks to a node: where that is, as
// whom, whom to trust, and how to print the answer.
type remote struct {
	url, keyFile, caFile, output string
	context                      string // a savedContext
	account                      string // that the command is about; empty: the key's own
	utc                          bool
	alone                        bool           // without a context
	used                         client.Options // by client
	warn                         func(string)   // nil: client prints each warning once
}

func (r *remote) register(f *pflag.FlagSet) {
	f.SortFlags = false
	r.registerNode(f)
	f.StringVar(&r.context, "context", "", "`NAME` of a saved context to use instead of the current one ["+envContext+"]")
	r.registerOutput(f)
}

// registerWithAccount is register for a command about an account.
func (r *remote) registerWithAccount(cmd *cobra.Command, needs model.Scope) {
	r.registerAccount(cmd.Flags(), needs)
	r.register(cmd.Flags())
}

func (r *remote) registerAccount(f *pflag.FlagSet, needs model.Scope) {
	f.StringVar(&r.account, "account", "", "`ID` of the account to use instead of the API key's own; requires the "+string(needs)+" scope")
}

// registerNode adds the flags that a context can have.
func (r *remote) registerNode(f *pflag.FlagSet) {
	f.StringVar(&r.url, "url", "", "`URL` of any node (default "+defaultURL+") ["+envURL+"]")
	f.StringVar(&r.keyFile, "key-file", "", "`FILE` with the API key, instead of "+envAPIKey)
	f.StringVar(&r.caFile, "ca", "", "`FILE` with the only CA certificate to trust (default: the system's CAs) ["+envCA+"]")
}

func (r *remote) registerOutput(f *pflag.FlagSet) {
	f.StringVar(&r.output, "output", outputTable, "`FORM` of the output: table, json or yaml")
	f.BoolVar(&r.utc, "utc", false, "show times in UTC instead of the local time zone")
}

// node is the address that the commands talk to.
func (r *remote) node(o *Options) string { return cmp.Or(r.url, o.getenv(envURL), defaultURL) }

// client makes the client of a command. Its errors are of the command line.
//
// INV cli-key-to-nodes: the key goes only to an address that has responded as a node.
func (r *remote) client(o *Options) (*client.Client, error) {
	switch r.output {
	case "", outputTable, outputJSON, outputYAML:
	default:
		return nil, usage("--output must be table, json or yaml, got %q", r.output)
	}
	if err := r.settle(o); err != nil {
		return nil, err
	}
	if r.keyFile == "" && o.getenv(envAPIKey) == "" {
		return nil, usage("set %s or use --key-file; use \"belfry context add\" to save the key", envAPIKey)
	}
	key, err := apiKeyFrom(o, r.keyFile)
	if err != nil {
		return nil, err
	}
	roots, err := r.roots(o)
	if err != nil {
		return nil, err
	}
	if r.warn == nil {
		var told sync.Map // a dry run and the change say the same
		r.warn = func(text string) {
			if _, again := told.LoadOrStore(text, true); !again {
				o.warn(text)
			}
		}
	}
	r.used = client.Options{BaseURLs: []string{r.node(o)}, Key: key, RootCAs: roots, OnWarning: r.warn, CheckFirst: true}
	r.used.AnyServer = strings.TrimRight(o.getenv(envTrustedURL), "/") == strings.TrimRight(r.node(o), "/")
	c, err := client.New(r.used)
	if errors.Is(err, client.ErrCredentials) {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "client: "))
	}
	if err != nil {
		return nil, usage("--url: %s", strings.TrimPrefix(err.Error(), "client: "))
	}
	o.query = hint.Query{Client: c, Account: r.account}
	return c, nil
}

// withClient makes the RunE of a command that begins by connecting to the node.
func (r *remote) withClient(o *Options, run func(ctx context.Context, c *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := r.client(o)
		if err != nil {
			return err
		}
		return run(cmd.Context(), c, args)
	}
}

// clientIn is client inside the account that the command is about.
func (r *remote) clientIn(o *Options) (*client.Client, error) {
	return r.clientFor(o, "/subscriptions/")
}

// clientFor is client for requests at a path, about the account of the command. Events
// need only admin:events, and what belongs to no account is asked for as it is.
func (r *remote) clientFor(o *Options, path string) (*client.Client, error) {
	c, err := r.client(o)
	switch {
	case err != nil || r.account == "":
		return c, err
	case strings.HasPrefix(path, "/subscriptions/"), strings.HasPrefix(path, "/accounts/1/configuration"), strings.HasPrefix(path, "/accounts/1/certificates/"):
		return c.AsAccount(r.account), nil
	}
	return c.ForAccount(r.account), nil
}

// roots are the authorities of --ca; nil: those of the system.
func (r *remote) roots(o *Options) (*x509.CertPool, error) {
	file, name := r.caFile, "--ca"
	if file == "" {
		file, name = o.getenv(envCA), envCA
	}
	if file == "" {
		return nil, nil //nolint:nilnil // as in tls.Config
	}
	return authorities(o, name, file)
}

// authorities reads the file that name was given.
func authorities(o *Options, name, file string) (*x509.CertPool, error) {
	b, err := readLimited(o, file, maxCA)
	if err != nil {
		return nil, usage("%s: %w", name, err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(model.PlainText(b)) {
		return nil, usage("%s %s contains no PEM certificate", name, file)
	}
	return roots, nil
}

// print shows an answer in the form of --output. Text for people is what table
// writes, with tabs between columns; a Flush ends the columns so far.
func (r *remote) print(o *Options, answer any, table func(w *tabwriter.Writer)) error {
	switch r.output {
	case outputJSON:
		var b bytes.Buffer
		enc := json.NewEncoder(&b)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		err := enc.Encode(answer)
		_, failed := o.Stdout.Write(readableJSON(b.Bytes()))
		return errors.Join(err, failed)
	case outputYAML:
		return writeYAML(o.Stdout, answer)
	}
	w := tabwriter.NewWriter(o.Stdout, 0, 0, 2, ' ', 0)
	table(w)
	return w.Flush()
}

// done says that a command has done what it was for.
func (r *remote) done(o *Options, format string, args ...any) error {
	text := fmt.Sprintf(format, args...)
	return r.print(o, map[string]string{"message": text}, func(w *tabwriter.Writer) { fmt.Fprintln(w, text) })
}

// writeYAML writes a value with the names and the order that its JSON has.
func writeYAML(w io.Writer, answer any) error {
	b, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	doc, err := configfile.Node(b)
	if err != nil {
		return err
	}
	blockStyle(doc)
	return encodeYAML(w, doc)
}

func encodeYAML(w io.Writer, doc *yaml.Node) error {
	y := yaml.NewEncoder(w)
	y.SetIndent(2)
	return errors.Join(y.Encode(doc), y.Close())
}

// blockStyle drops the braces and quotes of JSON where YAML needs none.
func blockStyle(n *yaml.Node) {
	configfile.Unquote(n)
	for _, c := range n.Content {
		blockStyle(c)
	}
}
