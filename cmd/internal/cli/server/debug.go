package server

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

const (
	// maxBundleFile is how much of the end of a file of --add a bundle has.
	maxBundleFile = 64 << 20
	// bundlePatience is how long a node may take for all that is asked of it.
	bundlePatience = 10 * time.Second
)

// DebugCommand returns the command "belfry debug".
func DebugCommand(o *cmdutil.Options) *cobra.Command {
	return cmdutil.Group(&cobra.Command{
		Use: "debug", Short: "Collect diagnostics for support",
		Example: "  belfry debug bundle",
	}, bundleCommand(o))
}

func bundleCommand(o *cmdutil.Options) *cobra.Command {
	var r cmdutil.Remote
	var out string
	var add []string
	cmd := &cobra.Command{
		Use:   "bundle",
		Short: "Write the state of all nodes to an archive for support",
		Long: "Write the members, health, partitions, readiness and metrics of all nodes to a .tar.gz file. It\n" +
			"contains no secrets and no account, subscription or event data. Nodes that do not respond are listed\n" +
			"in errors.txt. You can include logs with --add. Anything that looks like a key is masked, but the\n" +
			"account and event data of a log is not.\n\n" +
			"Requires an API key with the admin:cluster scope.",
		Example: "  belfry debug bundle --out support.tar.gz --add n1.log",
		Args:    cmdutil.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return writeBundle(cmd.Context(), o, &r, out, add) },
	}
	r.Register(cmd.Flags())
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write; it must not exist (default belfry-debug-TIME.tar.gz)")
	cmd.Flags().StringArrayVar(&add, "add", nil, "text `FILE` to include, such as a log (the last 64 MiB at most); can be repeated")
	return cmd
}

// bundle is an archive in the making. What cannot be had is noted in errors. A failure
// to write it is kept in err, and ends it.
type bundle struct {
	tar    *tar.Writer
	dir    string
	at     time.Time
	keys   []string // are masked, whatever they look like
	files  int
	errors []string
	err    error
}

// add writes a member.
//
// INV cli-bundle-no-keys: every member is masked here.
func (b *bundle) add(name string, content []byte) {
	content = maskKeys(content, b.keys)
	b.files++
	if b.err == nil {
		b.err = b.tar.WriteHeader(&tar.Header{Name: path.Join(b.dir, name), Mode: 0o600, Size: int64(len(content)), ModTime: b.at})
	}
	if b.err == nil {
		_, b.err = b.tar.Write(content)
	}
}

// addJSON adds what a node answered, or notes why it did not.
func addJSON[T any](ctx context.Context, b *bundle, name string, ask func(context.Context) (T, error)) T {
	answer, err := ask(ctx)
	if err != nil {
		b.errors = append(b.errors, name+": "+err.Error())
		return answer
	}
	text, err := json.MarshalIndent(answer, "", "  ")
	b.err = cmp.Or(b.err, err)
	b.add(name, append(cmdutil.ReadableJSON(text), '\n'))
	return answer
}

func writeBundle(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, out string, add []string) (err error) {
	c, err := r.Client(o)
	if err != nil {
		return err
	}
	now := time.Now().UTC()
	name := "belfry-debug-" + now.Format("20060102-150405")
	out = cmp.Or(out, name+".tar.gz")
	f, err := os.OpenFile(out, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // the path is the caller's own argument
	if errors.Is(err, os.ErrExist) {
		return cmdutil.Usagef("--out %s already exists: choose another name", out)
	}
	if err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			_ = os.Remove(out) // the first error tells more
		}
	}()
	z := gzip.NewWriter(f)
	b := &bundle{tar: tar.NewWriter(z), dir: name, at: now, keys: knownKeys(r.ClientOptions.Key, o.Environ)}
	if err := b.fill(ctx, o, r, c, add); err != nil {
		return err
	}
	if err := errors.Join(b.tar.Close(), z.Close()); err != nil {
		return err
	}
	type written struct {
		File   string   `json:"file"`
		Files  int      `json:"files"`
		Errors []string `json:"errors,omitempty"`
	}
	return r.Print(o, written{out, b.files, b.errors}, func(w *tabwriter.Writer) {
		fmt.Fprintf(w, "wrote %s with %d files\n", out, b.files)
		for _, e := range b.errors {
			fmt.Fprintln(w, "missing: "+e)
		}
	})
}

func (b *bundle) fill(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, c *client.Client, add []string) error {
	about := fmt.Sprintf("%s\ncollected %s through %s\n", cmdutil.VersionLine(o), b.at.Format(time.RFC3339), r.NodeURL(o))
	b.add("about.txt", []byte(about))
	patient, cancel := context.WithTimeout(ctx, bundlePatience)
	defer cancel()
	nodes, err := c.Nodes(patient)
	if errors.Is(err, client.ErrNotBelfry) { // other failures belong in the bundle
		return err
	}
	addJSON(patient, b, "nodes.json", func(context.Context) ([]client.Node, error) { return nodes, err })
	addJSON(patient, b, "health.json", c.ClusterHealth)
	addJSON(patient, b, "partitions.json", c.Partitions)
	for _, n := range nodes {
		if err := b.addNode(ctx, o, r, n); err != nil {
			return err
		}
	}
	for _, file := range add {
		if err := b.addFile(file); err != nil {
			return fmt.Errorf("--add: %w", err)
		}
	}
	if len(b.errors) > 0 {
		b.add("errors.txt", []byte(strings.Join(b.errors, "\n")+"\n"))
	}
	return b.err
}

// addNode asks a node itself, at the address that it advertises.
func (b *bundle) addNode(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, n client.Node) error {
	if n.APIAddress == "" {
		b.errors = append(b.errors, "nodes/"+n.NodeID+": its address is unknown")
		return nil
	}
	own := *r
	scheme, _, _ := strings.Cut(r.NodeURL(o), "://")
	own.URL = scheme + "://" + n.APIAddress
	c, err := own.Client(o)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, bundlePatience)
	defer cancel()
	dir := "nodes/" + n.NodeID
	addJSON(ctx, b, dir+"/ready.json", c.Ready)
	if metrics, err := c.Metrics(ctx); err != nil {
		b.errors = append(b.errors, dir+"/metrics.txt: "+err.Error())
	} else {
		b.add(dir+"/metrics.txt", metrics)
	}
	return b.err
}

// addFile adds the end of a file of this machine.
func (b *bundle) addFile(name string) error {
	f, err := os.Open(name) //nolint:gosec // the path is the caller's own argument
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	st, err := f.Stat()
	if err != nil {
		return err
	}
	if !st.Mode().IsRegular() {
		return fmt.Errorf("%s is not a file", name)
	}
	if st.Size() > maxBundleFile {
		if _, err := f.Seek(-maxBundleFile, io.SeekEnd); err != nil {
			return err
		}
	}
	content, err := io.ReadAll(io.LimitReader(f, maxBundleFile))
	if err != nil {
		return err
	}
	content = model.PlainText(bytes.TrimLeft(content, "\x00")) // a log that was truncated while open begins with zeros
	if !strings.HasPrefix(http.DetectContentType(content), "text/") {
		return fmt.Errorf("%s is not text, so keys in it cannot be masked: if it is compressed, unpack it first", name)
	}
	b.add(fmt.Sprintf("added/%d-%s", b.files, filepath.Base(name)), content)
	return b.err
}
