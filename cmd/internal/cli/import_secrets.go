package cli

import (
	"encoding/base64"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// maxSecretsFile bounds the file of --secrets and each file that it names, in bytes.
const maxSecretsFile = 1 << 20

// secretSource says where a secret is: in a variable or in a file.
type secretSource struct {
	Env  string `yaml:"env"`
	File string `yaml:"file"`
}

// importSecrets are the secrets of --secrets by kind, id and place in the object.
type importSecrets map[*importKind]map[string]map[string]any

// readImportSecrets reads the file of --secrets and all that it names.
func readImportSecrets(o *Options, path string) (importSecrets, error) {
	out := importSecrets{}
	if path == "" {
		return out, nil
	}
	b, err := readLimited(o, path, maxSecretsFile)
	if err != nil {
		return nil, usage("--secrets: %w", err)
	}
	var in map[string]map[string]map[string]secretSource
	if err := configfile.Plain(path, b, &in); err != nil {
		return nil, usage("--secrets %w; each secret is {env: NAME} or {file: path}", err)
	}
	for _, kind := range slices.Sorted(maps.Keys(in)) {
		if kind != "certificates" && kind != "security" && kind != "profiles" {
			return nil, usage("--secrets %s: %s not found among certificates, security and profiles", path, kind)
		}
	}
	for _, part := range []struct {
		k      *importKind
		prefix string
		given  map[string]map[string]secretSource
	}{{importCertificates, "", in["certificates"]}, {importSecurity, "credentials.", in["security"]}, {importProfiles, "", in["profiles"]}} {
		out[part.k] = map[string]map[string]any{}
		for _, id := range slices.Sorted(maps.Keys(part.given)) {
			out[part.k][id] = map[string]any{}
			for _, member := range slices.Sorted(maps.Keys(part.given[id])) {
				t, _, _ := part.k.find(part.prefix + member)
				if t&(concealed|uploaded) == 0 {
					return nil, usage("--secrets %s: %s is not a secret of a %s", path, member, part.k.name)
				}
				text, err := part.given[id][member].read(o, filepath.Dir(path), member == memberContent)
				if err != nil {
					return nil, usage("--secrets %s: %s of %s: %w", path, member, id, err)
				}
				if t&uploaded != 0 {
					text = base64.StdEncoding.EncodeToString([]byte(text))
				}
				out[part.k][id][part.prefix+member] = text
			}
		}
	}
	return out, nil
}

// read gives the secret. A file that may be binary keeps all its bytes.
func (s secretSource) read(o *Options, folder string, binary bool) (string, error) {
	switch {
	case (s.Env == "") == (s.File == ""):
		return "", errors.New("name either a variable with env or a file with file")
	case s.Env != "":
		if v := o.getenv(s.Env); v != "" {
			return v, nil
		}
		return "", errors.New("the variable " + s.Env + " is not set")
	}
	if !filepath.IsAbs(s.File) {
		s.File = filepath.Join(folder, s.File)
	}
	b, err := readLimited(o, s.File, maxSecretsFile)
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
