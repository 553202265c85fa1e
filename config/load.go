package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

const (
	// maxFile is the size of the largest configuration file, in bytes.
	maxFile = 1 << 20
	// maxSecretFile is the size of the largest file with one secret, in bytes.
	maxSecretFile = 4 << 10
	// maxQuoted is how many bytes of a value a message repeats.
	maxQuoted = 64
	// fileFlag and fileEnv name the configuration file itself.
	fileFlag = "config"
	fileEnv  = "BELFRY_CONFIG"
)

// Source says where the value of a field comes from.
type Source string

// The sources, from the weakest to the strongest.
const (
	SourceDefault Source = "default"
	SourceFile    Source = "file"
	SourceEnv     Source = "environment"
	SourceFlag    Source = "flag"
	// SourceData is of settings that follow from what the node has in its data
	// directory.
	SourceData Source = "data directory"
)

// Loaded is a configuration and where it came from.
type Loaded struct {
	Config Config
	// Warnings name what was given and has no effect.
	Warnings []string
	sources  map[string]Source // by flag name
}

// Loader joins defaults, file, environment and flags. Make it with Bind.
type Loader struct {
	file  string
	typed Config
	flags *pflag.FlagSet
}

// ListAnnotation is the pflag annotation that [Bind] puts on list flags, whose values add up if they
// are repeated.
const ListAnnotation = "belfry-list"

// Bind registers a flag for every field that may have one, and --config.
// Parse the flags before Load.
func Bind(fs *pflag.FlagSet) *Loader {
	l := &Loader{flags: fs, typed: unset()}
	fs.StringVar(&l.file, fileFlag, "", "YAML `FILE` with the same settings; unknown keys are rejected ["+fileEnv+"]")
	for _, f := range table {
		if f.hidden {
			continue
		}
		v := &flagValue{field: f, config: &l.typed}
		pf := fs.VarPF(v, f.flag, "", f.help+" ["+f.env+"]")
		if f.typ.Kind() == reflect.Bool {
			pf.NoOptDefVal = "true"
		}
		if f.list() {
			pf.Annotations = map[string][]string{ListAnnotation: {"true"}}
		}
	}
	return l
}

// flagValue is one field as pflag sees it.
type flagValue struct {
	field  *field
	config *Config
	given  []string
}

// String is what pflag shows as the default.
func (v *flagValue) String() string {
	if v.field == nil { // pflag makes a zero value to compare with
		return ""
	}
	return strings.Join(v.field.entries(v.config), ",")
}

// Set parses one occurrence of the flag; those of a list add up.
func (v *flagValue) Set(text string) error {
	if !v.field.list() {
		return v.field.set(v.config, text)
	}
	v.given = append(v.given, strings.Split(unwrap(text), ",")...)
	return v.field.setList(v.config, v.given)
}

// Type is the placeholder in the help.
func (v *flagValue) Type() string {
	if v.field.typ.Kind() == reflect.Bool {
		return "bool"
	}
	return v.field.arg
}

// File is the configuration file that Load reads, or empty.
func (l *Loader) File(environ []string) string {
	return cmp.Or(l.file, unwrapPath(lookup(environ)[fileEnv]))
}

// Load joins the sources: default < file < environment < flag. environ has the
// form of os.Environ. It does not call Validate. Errors name the field and,
// for the file, the line.
func (l *Loader) Load(environ []string) (Loaded, error) {
	out := Loaded{Config: unset(), sources: map[string]Source{}}
	env := lookup(environ)
	if path := l.File(environ); path != "" {
		if err := out.readFile(path); err != nil {
			return Loaded{}, fmt.Errorf("--%s %s: %w", fileFlag, path, err)
		}
	}
	for _, f := range table {
		text, ok := env[f.env]
		if !ok || unwrap(text) == "" {
			continue
		}
		if err := f.set(&out.Config, text); err != nil {
			return Loaded{}, fmt.Errorf("%s: %w", f.env, err)
		}
		out.sources[f.flag] = SourceEnv
	}
	for _, f := range table {
		if f.hidden || !l.flags.Changed(f.flag) {
			continue
		}
		f.value(&out.Config).Set(f.value(&l.typed))
		out.sources[f.flag] = SourceFlag
	}
	if _, given := out.sources["shutdown-delay"]; out.Config.Dev && !given {
		out.Config.ShutdownDelay = 0 // nothing is in front of it
	}
	if _, given := out.sources["require-https"]; out.Config.Dev && !given {
		out.Config.RequireHTTPS = false
	}
	out.Warnings = unknownVariables(env)
	if err := out.readProxy(environ); err != nil { // first: other errors repeat the value
		return Loaded{}, err
	}
	if err := bucketSecrets(out.Config.BackupTo); err != nil {
		return Loaded{}, fmt.Errorf("--backup-to %w", err)
	}
	if err := bucketSecrets(out.Config.HistoryArchive); err != nil {
		return Loaded{}, fmt.Errorf("--history-archive %w", err)
	}
	if err := out.checkTexts(); err != nil {
		return Loaded{}, err
	}
	if err := out.readJoinToken(); err != nil {
		return Loaded{}, err
	}
	out.keepOwnTLS()
	return out, out.readAdminKey()
}

// readAdminKey takes the key from its file.
func (o *Loaded) readAdminKey() error {
	path := o.Config.AdminKeyFile
	if path == "" {
		return nil
	}
	if !o.Config.AdminKey.IsZero() {
		return errors.New("--admin-key-file and BELFRY_ADMIN_KEY (or adminKey in the file) are both given: keep one of them")
	}
	b, err := readLimited(path, maxSecretFile)
	if err != nil {
		return fmt.Errorf("--admin-key-file %s: %w", path, err)
	}
	key, err := Key(b)
	if err != nil {
		return fmt.Errorf("--admin-key-file %s: %w", path, err)
	}
	if key == "" {
		return fmt.Errorf("--admin-key-file %s: is empty: write the key to it or omit the flag", path)
	}
	o.Config.AdminKey = model.NewSecret(key)
	return nil
}

func readLimited(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path) //nolint:gosec // the path is the operator's own setting
	if err != nil {
		return nil, reason(err)
	}
	defer func() { _ = f.Close() }()
	b, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, reason(err)
	}
	if int64(len(b)) > limit {
		return nil, fmt.Errorf("is larger than %d bytes", limit)
	}
	return b, nil
}

// reason drops the operation and the path that os puts before the cause: the
// caller names the path with its flag.
func reason(err error) error {
	if pe, ok := errors.AsType[*os.PathError](err); ok {
		return pe.Err
	}
	return err
}

func (o *Loaded) readFile(path string) error {
	b, err := readLimited(path, maxFile)
	if err != nil {
		return err
	}
	keys, err := parseFile(&o.Config, b)
	if err != nil {
		return err
	}
	for _, k := range keys {
		o.sources[k] = SourceFile
	}
	var name string
	switch token := o.Config.JoinToken.Reveal(); {
	case token != "" && token[0] != '@':
		name = "joinToken"
	case !o.Config.AdminKey.IsZero():
		name = "adminKey"
	case !o.Config.EgressProxyCredentials.IsZero(), strings.Contains(o.Config.EgressProxy, "@"):
		name = "the credentials of the egress proxy"
	default:
		return nil
	}
	st, err := os.Stat(path)
	if err != nil {
		return reason(err)
	}
	if err := datafile.CheckPrivate(path, st); err != nil {
		return fmt.Errorf("contains %s and %w; or use an environment variable or a separate file", name, err)
	}
	return nil
}

// parseFile sets the fields that b names and returns their flag names.
func parseFile(c *Config, b []byte) ([]string, error) {
	dec := yaml.NewDecoder(bytes.NewReader(b))
	var doc yaml.Node
	if err := dec.Decode(&doc); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		return nil, errors.New(strings.TrimPrefix(err.Error(), "yaml: ") + "; if you copied the text, remove code fences and no-break spaces")
	}
	var more yaml.Node
	if err := dec.Decode(&more); !errors.Is(err, io.EOF) {
		return nil, errors.New("has more than one YAML document: keep one")
	}
	root := doc.Content[0]
	if root.Kind == yaml.ScalarNode && root.Tag == "!!null" {
		return nil, nil
	}
	if root.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("line %d: must be a list of \"key: value\" lines", root.Line)
	}
	seen := map[string]int{}
	var set []string
	for i := 0; i+1 < len(root.Content); i += 2 {
		k, v := root.Content[i], root.Content[i+1]
		at := slices.IndexFunc(table, func(f *field) bool { return f.key == k.Value })
		if at < 0 || k.Kind != yaml.ScalarNode {
			return nil, fmt.Errorf("line %d: unknown key %q%s", k.Line, model.Shorten(k.Value, maxQuoted), suggestion(k.Value))
		}
		f := table[at]
		if first, dup := seen[f.key]; dup {
			return nil, fmt.Errorf("line %d: %s is given twice, first on line %d", k.Line, f.key, first)
		}
		seen[f.key] = k.Line
		if err := setNode(c, f, v); err != nil {
			return nil, fmt.Errorf("line %d: %s %w", v.Line, f.key, err)
		}
		set = append(set, f.flag)
	}
	return set, nil
}

// redacted is how secrets are printed. A printed configuration that is used as
// a file would otherwise make a key of that text.
var redacted = model.NewSecret("").String()

func setNode(c *Config, f *field, n *yaml.Node) error {
	if f.list() && n.Kind == yaml.SequenceNode {
		entries := make([]string, 0, min(len(n.Content), maxList+1))
		for _, e := range n.Content {
			if err := plainScalar(e); err != nil {
				return err
			}
			entries = append(entries, e.Value)
		}
		return f.setList(c, entries)
	}
	if err := plainScalar(n); err != nil {
		return err
	}
	if f.secret && n.Value == redacted {
		return errors.New("is the redacted form of a secret: write the key itself or remove the line")
	}
	return f.set(c, n.Value)
}

func plainScalar(n *yaml.Node) error {
	switch {
	case n.Kind == yaml.AliasNode || n.Anchor != "":
		return errors.New("must not use anchors or aliases")
	case n.Kind != yaml.ScalarNode:
		return errors.New("must be a single value")
	case n.Tag == "!!null":
		return errors.New("has no value: write one or remove the line")
	}
	return nil
}

// suggestion names the key that is meant, when one is near.
func suggestion(key string) string {
	flat := func(s string) string {
		return strings.ToLower(strings.NewReplacer("-", "", "_", "", ".", "").Replace(s))
	}
	best, bestDistance := "", 3
	for _, f := range table {
		if d := distance(flat(model.Shorten(key, maxQuoted)), flat(f.key)); d < bestDistance {
			best, bestDistance = f.key, d
		}
	}
	if best == "" {
		return "; \"belfry config docs\" lists the keys"
	}
	return "; did you mean " + best + "?"
}

// distance is the Levenshtein distance of two short texts.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replace := diagonal
			if a[i] != b[j] {
				replace++
			}
			diagonal, row[j+1] = row[j+1], min(row[j]+1, row[j+1]+1, replace)
		}
	}
	return row[len(b)]
}

func lookup(environ []string) map[string]string {
	env := map[string]string{}
	for _, e := range environ {
		if k, v, ok := strings.Cut(e, "="); ok && strings.HasPrefix(k, "BELFRY_") {
			env[k] = v
		}
	}
	return env
}

// otherVariables are BELFRY_ variables that other commands read.
var otherVariables = []string{fileEnv, "BELFRY_API_KEY", "BELFRY_CA", "BELFRY_CONTEXT", "BELFRY_FROM_API_KEY", "BELFRY_SECRET", "BELFRY_TRUSTED_URL", "BELFRY_URL", "BELFRY_WEBHOOK_SECRET"}

// unknownVariables warns of variables that set nothing.
func unknownVariables(env map[string]string) []string {
	var out []string
	for k := range env {
		known := slices.Contains(otherVariables, k) ||
			slices.ContainsFunc(table, func(f *field) bool { return f.env == k }) ||
			// Kubernetes makes these for a service called belfry.
			strings.HasPrefix(k, "BELFRY_SERVICE_") || k == "BELFRY_PORT" || strings.HasPrefix(k, "BELFRY_PORT_")
		if !known {
			out = append(out, "the environment variable "+model.Shorten(k, maxQuoted)+" is not a setting; \"belfry config docs\" lists the names")
		}
	}
	slices.Sort(out)
	return out
}
