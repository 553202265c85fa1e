package objects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/api/importer"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
	"example.com/belfry/fsm/job"
)

const (
	envFromKey = "BELFRY_FROM_API_KEY"
	// defaultImportRate and maxImportRate are requests a second to the other server.
	defaultImportRate, maxImportRate = 5, 1000
)

// importFlags are the flags of import alone.
type importFlags struct {
	from, fromKeyFile, fromCA, secrets string

	rate                                    int
	rateGiven                               bool
	overwrite, dryRun, acceptUnknown, exact bool
}

// ImportCommand returns the command "belfry import".
func ImportCommand(o *cmdutil.Options) *cobra.Command {
	var (
		r cmdutil.Remote
		x importFlags
	)
	cmd := &cobra.Command{
		Use:   "import",
		Short: "Import an account's configuration from another server",
		Long: "Copy an account's client certificates, authentication settings, profiles and subscriptions from a\n" +
			"server that implements the /subscriptions/1 API into the account of the API key at --url. The API\n" +
			"key of the source server is read from " + envFromKey + " or --from-key-file, and is sent only to that\n" +
			"server.\n\n" +
			"IDs are preserved and existing objects are left unchanged, so you can run the command again to\n" +
			"resume an import or to pick up changes. An object is skipped if it needs a secret that the source\n" +
			"server does not return. List such secrets in a --secrets file:\n\n" +
			"  security:\n" +
			"    shop-basic: {password: {env: SHOP_PASSWORD}}\n" +
			"    shop-hmac: {secretKey: {file: hmac.key}}\n" +
			"  certificates:\n" +
			"    shop-client: {certificateContent: {file: client.pem}}\n\n" +
			"The account gets the source's routing, which is BEST unless the source is belfry. From belfry, missing\n" +
			"channels, event types and the signing secrets of profiles are copied too. Routing and channels require\n" +
			"the admin:accounts scope, and signing secrets require signing:reveal on the source.\n\n" +
			"Exits with 0 only if every object in use on the source server exists here and matches. Objects that\n" +
			"only the target has are kept and listed. With --exact, 0 also means that events go to the same receivers.",
		Example: "  belfry import --from https://old.example --from-key-file old.key --dry-run\n" +
			"  belfry import --from https://old.example --from-key-file old.key --secrets secrets.yaml",
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			x.rateGiven = cmd.Flags().Changed("rate")
			return runImport(cmd.Context(), o, &r, x)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&x.from, "from", "", "`URL` of the source server")
	f.StringVar(&x.fromKeyFile, "from-key-file", "", "`FILE` with the source server's API key, instead of "+envFromKey)
	f.StringVar(&x.fromCA, "from-ca", "", "`FILE` with the only CA certificate to trust for --from (default: the system's CAs)")
	f.StringVar(&x.secrets, "secrets", "", "YAML `FILE` that locates the secrets that the source server does not return")
	f.BoolVar(&x.overwrite, "overwrite", false, "update objects that differ from the source, and write their secrets again")
	f.BoolVar(&x.acceptUnknown, "accept-unknown", false, "import subscriptions without the fields and events that belfry does not know")
	f.BoolVar(&x.exact, "exact", false, "fail if a subscription, filter or disabled profile is only on the target")
	f.BoolVar(&x.dryRun, "dry-run", false, "show what would be done without changing anything")
	f.IntVar(&x.rate, "rate", defaultImportRate, "send at most `N` requests per second to the source server; the default does not apply to belfry")
	r.Register(f)
	return cmd
}

func runImport(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, x importFlags) error {
	switch {
	case x.from == "":
		return cmdutil.Usagef("--from is required: specify the URL of the source server")
	case x.rate < 1 || x.rate > maxImportRate:
		return cmdutil.Usagef("--rate must be between 1 and %d", maxImportRate)
	}
	from, err := x.client(o)
	if err != nil {
		return err
	}
	r.OnWarning = func(string) {} // the report has them
	to, err := r.Client(o)
	if err != nil {
		return err
	}
	if r.Account != "" {
		return cmdutil.Usagef("import writes to the API key's own account: use a key of account %s and a context without an account", r.Account)
	}
	url := strings.TrimRight(r.NodeURL(o), "/")
	if strings.TrimRight(x.from, "/") == url {
		return cmdutil.Usagef("--from and --url are the same server")
	}
	read := func(path string, limit int64) ([]byte, error) { return cmdutil.ReadLimited(o, path, limit) }
	secrets, err := importer.SecretReader{ReadFile: read, Getenv: o.Getenv}.Read(x.secrets)
	if err != nil {
		return cmdutil.Usagef("--secrets: %w", err)
	}
	if to, err = importTarget(ctx, from, to, r.ClientOptions); err != nil {
		return err
	}
	report, broken := importer.Run(ctx, importer.Options{
		From: from, To: to, FromURL: x.from, ToURL: url, Rate: x.rate, Secrets: secrets, Overwrite: x.overwrite, DryRun: x.dryRun, AcceptUnknown: x.acceptUnknown, Exact: x.exact,
		SlowSource: x.rateGiven, Sleep: busySleep(o),
	})
	if err := r.Print(o, report, func(w *tabwriter.Writer) { writeImportReport(w, report) }); err != nil {
		return err
	}
	if broken != nil {
		return fmt.Errorf("the import ended early: %w; run the command again to continue", broken)
	}
	if err := report.Err(); err != nil {
		return errors.New(cmdutil.Escape(err.Error())) // it has IDs from the source
	}
	return nil
}

// busySleep returns a function that waits for a busy server, and says so meanwhile.
func busySleep(o *cmdutil.Options) func(context.Context, time.Duration) error {
	return func(ctx context.Context, d time.Duration) error {
		o.Progress("the server is busy: continuing in %s", d)
		defer o.Progress("")
		if !job.Sleep(ctx, d) {
			return ctx.Err()
		}
		return nil
	}
}

// importTarget returns the client that the import writes with. The target must be belfry, unless the import
// leads from belfry back to another server: then the source must be belfry and accept its key. If --from
// and --url are swapped by mistake, neither holds and importTarget fails.
func importTarget(ctx context.Context, from, to *client.Client, opts client.Options) (*client.Client, error) {
	_, refusal := to.Session(ctx)
	if !errors.Is(refusal, client.ErrNotBelfry) {
		return to, nil // the import reports other failures
	}
	if me, err := from.Session(ctx); err != nil || me.AccountID == "" {
		return nil, fmt.Errorf("%w, and no node at --from has accepted the source's key", refusal)
	}
	opts.AnyServer = true
	return client.New(opts)
}

// client makes the client of the other server. What is for belfry, such as its key and
// its authority, is not used for it.
func (x *importFlags) client(o *cmdutil.Options) (*client.Client, error) {
	key, err := cmdutil.ReadSecret(o, envFromKey, "from-key-file", x.fromKeyFile)
	if err != nil {
		return nil, err
	}
	text, err := config.Key([]byte(key.Reveal()))
	if err != nil {
		return nil, cmdutil.Usagef("the source server's API key %w", err)
	}
	opts := client.Options{BaseURLs: []string{x.from}, Key: client.Secret(text), AnyServer: true}
	if x.fromCA != "" {
		if opts.RootCAs, err = cmdutil.ReadCAFile(o, "--from-ca", x.fromCA); err != nil {
			return nil, err
		}
	}
	c, err := client.New(opts)
	if errors.Is(err, client.ErrCredentials) {
		return nil, cmdutil.Usagef("the source server's API key contains characters that are not allowed in a header")
	}
	if err != nil {
		return nil, cmdutil.Usagef("--from: %s", strings.TrimPrefix(err.Error(), "client: "))
	}
	return c, nil
}

// writeImportReport prints the counts, then everything that needs attention.
func writeImportReport(w io.Writer, r *importer.Report) {
	if r.DryRun {
		fmt.Fprint(w, "Dry run: nothing was changed.\n\n")
	}
	fmt.Fprintln(w, "KIND\tCREATED\tOVERWRITTEN\tUNCHANGED\tDIFFERENT\tSECRET MISSING\tBLOCKED\tREFUSED\tONLY HERE")
	for _, c := range r.Counts {
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\n", c.Kind, c.Created, c.Overwritten, c.Unchanged, c.Different, c.SecretMissing, c.Blocked, c.Refused, c.OnlyHere)
	}
	if len(r.Channels) > 0 {
		fmt.Fprintln(w, "\nCHANNEL\tEVENT TYPES ADDED")
	}
	for _, c := range r.Channels {
		fmt.Fprintf(w, "%s\t%d\n", cmdutil.Escape(c.Name), c.Events)
	}
	writeImportProblems(w, r)
	if r.Routing != nil {
		writeImportRouting(w, r.Routing)
	}
	if r.Unchecked != "" {
		fmt.Fprintf(w, "\nThe changes were not checked: %s\n", cmdutil.Escape(r.Unchecked))
	}
	for _, text := range r.Warnings {
		fmt.Fprintf(w, "\nWarning: %s\n", cmdutil.Escape(text))
	}
	for _, u := range r.Unread {
		fmt.Fprintf(w, "\nNot read: %s: %s\n", u.What, cmdutil.Escape(u.Reason))
	}
	if len(r.Ignored) > 0 {
		fmt.Fprintf(w, "\nUNKNOWN TO %s\tKIND\tOBJECTS\n", strings.ToUpper(r.Target()))
		for _, m := range r.Ignored {
			fmt.Fprintf(w, "%s\t%s\t%d\n", cmdutil.Escape(m.Field), m.Kind, m.Objects)
		}
	}
	if len(r.ChannelsNotThere) > 0 {
		fmt.Fprintf(w, "\nChannels that the source server does not have: %s\n", strings.Join(r.ChannelsNotThere, ", "))
	}
	writeSecretHints(w, r)
}

// writeImportRouting prints whether the import changes the account's routing mode, and lists the
// overlapping subscriptions.
func writeImportRouting(w io.Writer, r *importer.Routing) {
	switch {
	case r.After != r.Before:
		fmt.Fprintf(w, "\nRouting: %s → %s\n", r.Before, r.After)
	case r.After != r.Source:
		fmt.Fprintf(w, "\nRouting stays %s, although the source has %s: %s\n", r.After, r.Source, cmdutil.Escape(r.Reason))
	}
	table := func(head string, list []importer.Overlap) {
		if len(list) > 0 {
			fmt.Fprintln(w, head)
		}
		for _, o := range list {
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", cmdutil.Escape(o.Channel), cmp.Or(cmdutil.Escape(o.Group), "-"), cmdutil.Escape(o.Winner), cmdutil.Escape(o.Loser), cmdutil.Escape(o.Reason))
		}
	}
	table("\nOverlaps that belfry's ranking decides (other servers may rank differently):\nCHANNEL\tGROUP\tWINNER\tLOSER\tREASON", r.Overlaps)
	table("\nOverlaps that would change who gets an event:\nCHANNEL\tGROUP\tID\tOVERLAPS\tREASON", r.Conflicts)
	if r.OmittedMore {
		fmt.Fprintf(w, "\nNot listed: at least %s\n", cmdutil.Plural(r.Omitted, "more overlap"))
	} else if r.Omitted > 0 {
		fmt.Fprintf(w, "\nNot listed: %s\n", cmdutil.Plural(r.Omitted, "more overlap"))
	}
}

// writeSecretHints says where missing secrets can be entered.
func writeSecretHints(w io.Writer, r *importer.Report) {
	first := true
	for _, x := range []struct{ kind, page string }{{"security", "new-authentication"}, {"certificate", "new-certificate"}} {
		if !slices.ContainsFunc(r.Objects, func(it importer.Object) bool { return it.State == importer.StateSecretMissing && it.Kind == x.kind }) {
			continue
		}
		if r.Foreign {
			fmt.Fprintln(w, "\nAdd the missing secrets to a --secrets file. Then run the command again.")
			return
		}
		if first {
			fmt.Fprintln(w, "\nAdd the missing secrets to a --secrets file, or create these objects with \"belfry create\" or in the console. Then run the command again.")
			first = false
		}
		fmt.Fprintf(w, "  %s/console/%s\n", r.To, x.page)
	}
}

// writeImportProblems lists the objects that do not match the source.
func writeImportProblems(w io.Writer, r *importer.Report) {
	first := true
	for _, it := range r.Objects {
		if it.State == importer.StateCreated || it.State == importer.StateOverwritten {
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
		state := map[string]string{importer.StateSecretMissing: "secret missing", importer.StateOnlyHere: "only here"}[it.State]
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", cmp.Or(state, it.State), it.Kind, cmp.Or(it.Channel, "-"), cmdutil.Escape(it.ID), cmp.Or(cmdutil.Escape(strings.Join(it.Fields, ", ")), "-"), cmp.Or(cmdutil.Escape(reason), "-"))
	}
}
