package cmdutil

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	contextsFile = "contexts.yaml"
	// maxContexts bounds that file, in bytes.
	maxContexts = 1 << 20
	envContext  = "BELFRY_CONTEXT"
)

// savedContext is a cluster and who somebody is there.
type savedContext struct {
	URL     string `json:"url" yaml:"url"`
	Account string `json:"account,omitempty" yaml:"account,omitempty"`
	KeyFile string `json:"keyFile,omitempty" yaml:"keyFile,omitempty"`
	CA      string `json:"ca,omitempty" yaml:"ca,omitempty"`
}

// savedContexts are those of a user, by name.
type savedContexts struct {
	Current  string                  `yaml:"current,omitempty"`
	Contexts map[string]savedContext `yaml:"contexts"`
}

// loadContexts reads the contexts of the user; without a file there are none.
func loadContexts(o *Options) (savedContexts, error) {
	out := savedContexts{Contexts: map[string]savedContext{}}
	if o.ConfigDir == "" {
		return out, nil
	}
	file := filepath.Join(o.ConfigDir, contextsFile)
	b, err := ReadLimited(o, file, maxContexts)
	if errors.Is(err, fs.ErrNotExist) {
		return out, nil
	}
	if err == nil {
		dec := yaml.NewDecoder(bytes.NewReader(b))
		dec.KnownFields(true)
		err = dec.Decode(&out)
	}
	if err != nil {
		return out, Usagef("cannot read contexts from %s: %w", file, err)
	}
	return out, nil
}

// save replaces the file as a whole.
func (s savedContexts) save(o *Options) error {
	b, err := yaml.Marshal(s)
	if err != nil {
		return err
	}
	return writePrivate(o, contextsFile, b)
}

// writePrivate writes a file of the user's config folder that nobody else may read.
func writePrivate(o *Options, name string, b []byte) error {
	if o.ConfigDir == "" {
		return errors.New("cannot find your configuration directory: set HOME or XDG_CONFIG_HOME")
	}
	if err := os.MkdirAll(o.ConfigDir, 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(o.ConfigDir, name+".*") // with mode 0600
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	err = errors.Join(err, f.Close())
	if err == nil {
		err = os.Rename(f.Name(), filepath.Join(o.ConfigDir, name))
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}

// settle takes from the context what neither flags nor variables say.
//
// INV cli-context-address: the key of the current context goes to the address that it was
// saved with and to no other, unless the context is named for the command.
func (r *Remote) settle(o *Options) error {
	if r.alone {
		return nil
	}
	saved, err := loadContexts(o)
	if err != nil {
		return err
	}
	named := cmp.Or(r.context, o.Getenv(envContext))
	c, ok := saved.Contexts[cmp.Or(named, saved.Current)]
	node := cmp.Or(r.URL, o.Getenv(EnvURL))
	switch {
	case !ok && named != "":
		return unknownContext(named)
	case !ok, named == "" && node != "" && strings.TrimRight(node, "/") != c.URL:
		return nil
	}
	fill := func(to *string, env, from string) {
		if *to == "" && o.Getenv(env) == "" {
			*to = from
		}
	}
	fill(&r.URL, EnvURL, c.URL)
	fill(&r.keyFile, EnvAPIKey, c.KeyFile)
	fill(&r.caFile, EnvCA, c.CA)
	r.Account = cmp.Or(r.Account, c.Account)
	return nil
}

// unknownContext is the error of a command for a context that does not exist.
func unknownContext(name string) error {
	return Usagef("context %q not found; see \"belfry context list\"", name)
}
