package importer

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// maxSecretsFile limits the secrets file and each file that it names, in bytes.
const maxSecretsFile = 1 << 20

// secretSource says where a secret is: in a variable or in a file.
type secretSource struct {
	Env  string `yaml:"env"`
	File string `yaml:"file"`
}

// Secrets are the secrets that the source does not return, by kind, id and path.
type Secrets map[*kind]map[string]map[string]any

// SecretReader loads secrets from files and environment variables.
type SecretReader struct {
	// ReadFile reads a file, and fails if it is larger than limit bytes.
	ReadFile func(path string, limit int64) ([]byte, error)
	Getenv   func(name string) string
}

// Read reads a secrets file and all secrets that it refers to. Without a path there are none.
func (r SecretReader) Read(path string) (Secrets, error) {
	out := Secrets{}
	if path == "" {
		return out, nil
	}
	b, err := r.ReadFile(path, maxSecretsFile)
	if err != nil {
		return nil, err
	}
	var in map[string]map[string]map[string]secretSource
	if err := configfile.Plain(path, b, &in); err != nil {
		return nil, fmt.Errorf("%w; each secret is {env: NAME} or {file: path}", err)
	}
	for _, name := range slices.Sorted(maps.Keys(in)) {
		if name != "certificates" && name != "security" && name != "profiles" {
			return nil, fmt.Errorf("%s: unknown section %s: use certificates, security or profiles", path, name)
		}
	}
	for _, part := range []struct {
		k      *kind
		prefix string
		given  map[string]map[string]secretSource
	}{{certificates, "", in["certificates"]}, {security, "credentials.", in["security"]}, {profiles, "", in["profiles"]}} {
		out[part.k] = map[string]map[string]any{}
		for _, id := range slices.Sorted(maps.Keys(part.given)) {
			out[part.k][id] = map[string]any{}
			for _, field := range slices.Sorted(maps.Keys(part.given[id])) {
				t, _, _ := part.k.find(part.prefix + field)
				if t&(sensitive|writeOnly) == 0 {
					return nil, fmt.Errorf("%s: %s is not a secret field of %s", path, field, id)
				}
				text, err := r.secret(part.given[id][field], filepath.Dir(path), field == fieldContent)
				if err != nil {
					return nil, fmt.Errorf("%s: %s of %s: %w", path, field, id, err)
				}
				if t&writeOnly != 0 {
					text = base64.StdEncoding.EncodeToString([]byte(text))
				}
				out[part.k][id][part.prefix+field] = text
			}
		}
	}
	return out, nil
}

// secret reads one secret. A file that may be binary keeps all its bytes.
func (r SecretReader) secret(s secretSource, folder string, binary bool) (string, error) {
	switch {
	case (s.Env == "") == (s.File == ""):
		return "", errors.New("set exactly one of env and file")
	case s.Env != "":
		if v := r.Getenv(s.Env); v != "" {
			return v, nil
		}
		return "", errors.New("the variable " + s.Env + " is not set")
	}
	if !filepath.IsAbs(s.File) {
		s.File = filepath.Join(folder, s.File)
	}
	b, err := r.ReadFile(s.File, maxSecretsFile)
	if err != nil {
		return "", err
	}
	text := strings.TrimRight(string(model.PlainText(b)), "\r\n")
	if binary && !utf8.ValidString(text) {
		text = string(b)
	}
	if text == "" {
		return "", errors.New(s.File + " is empty")
	}
	return text, nil
}

// reveal puts secrets into wanted that the source does not return: those of the secrets
// file, or the masks of those that the target has. It returns the paths of the missing ones.
func (m *importer) reveal(k *kind, id string, wanted, current map[string]any) []string {
	hidden := map[string]bool{}
	if name := k.neededSecret(k.body(wanted)); name != "" && (k == certificates || !m.fromBelfry) {
		hidden[name] = wanted[name] == nil
	}
	for name, value := range wanted {
		if t, _, _ := k.find(name); t&sensitive != 0 && isMask(value) && (t&masked != 0 || !m.fromBelfry || value == model.SecretMask) {
			hidden[name] = true
		}
	}
	for name, value := range m.secrets[k][id] {
		wanted[name], hidden[name] = value, false
	}
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(hidden)) {
		if !hidden[name] {
			continue
		}
		delete(wanted, name)
		if current[name] != nil {
			wanted[name] = current[name] // belfry resolves its own mask to the stored secret
		} else if len(current) == 0 || k != certificates {
			missing = append(missing, name)
		}
	}
	return missing
}

// neededSecret is the path of the secret that an object requires.
func (k *kind) neededSecret(object map[string]any) string {
	switch k {
	case certificates:
		return fieldContent
	case security:
		switch at, needed := configfile.SecretField(object); {
		case configfile.FieldAt(object, "credentials.grantType") == model.GrantRefreshToken:
			return "credentials.refreshToken"
		case needed && !configfile.NoClientSecret(object):
			return at
		}
	}
	return ""
}
