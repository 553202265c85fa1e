package cmdutil

import (
	"fmt"
	"io"
	"os"
	"strings"

	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
)

const (
	// MaxRequestBytes limits a request body that a command reads from a file.
	MaxRequestBytes = 4 << 20
	// maxKeyFile bounds a file with one secret, in bytes.
	maxKeyFile = 4 << 10
)

// ReadLimited reads a file, or standard input for "-". It fails if there are more than limit bytes.
func ReadLimited(o *Options, path string, limit int64) ([]byte, error) {
	in := o.Stdin
	if path != "-" {
		f, err := os.Open(path) //nolint:gosec // the path is the caller's own argument
		if err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }()
		if st, err := f.Stat(); err == nil && st.Mode().IsRegular() && st.Size() > limit {
			return nil, fmt.Errorf("%s is larger than %d bytes", path, limit)
		}
		in = f
	}
	b, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) > limit {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, limit)
	}
	return b, nil
}

// apiKeyFrom reads an API key from a file or the environment.
func apiKeyFrom(o *Options, file string) (model.Secret, error) {
	s, err := ReadSecret(o, EnvAPIKey, "key-file", file)
	if err != nil {
		return s, err
	}
	key, err := config.Key([]byte(s.Reveal()))
	switch {
	case err != nil && file != "":
		return model.Secret{}, Usagef("--key-file %s: %w", file, err)
	case err != nil:
		return model.Secret{}, Usagef("%s: %w", EnvAPIKey, err)
	}
	return model.NewSecret(key), nil
}

// ReadSecret reads a secret from file or, if file is empty, from the variable env. Errors name flag as the
// source of file.
func ReadSecret(o *Options, env, flag, file string) (model.Secret, error) {
	if file == "" {
		if v := o.Getenv(env); v != "" {
			return model.NewSecret(v), nil
		}
		return model.Secret{}, Usagef("set %s or use --%s", env, flag)
	}
	b, err := ReadLimited(o, file, maxKeyFile)
	if err != nil {
		return model.Secret{}, Usagef("--%s: %w", flag, err)
	}
	v := strings.TrimRight(string(model.PlainText(b)), "\r\n")
	if v == "" {
		return model.Secret{}, Usagef("--%s %s is empty", flag, file)
	}
	return model.NewSecret(v), nil
}
