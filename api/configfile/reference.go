package configfile

import (
	"bytes"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/fsm/model"
)

// The two ways to refer to a value that is not in the file.
const (
	refEnv  = "env"
	refFile = "file"
)

// reference reads {env: NAME} and {file: path}. Where members have names that people choose,
// it is a member.
func reference(n *yaml.Node, path []string) (kind, to string, ok bool) {
	if len(path) == 0 || n.Kind != yaml.MappingNode || len(n.Content) != 2 || n.Content[1].Kind != yaml.ScalarNode {
		return "", "", false
	}
	kind = n.Content[0].Value
	ok = (kind == refEnv || kind == refFile) && !inPayload(path) && (!anyNames(path) || anyNames(path[:len(path)-1]))
	return kind, n.Content[1].Value, ok
}

// refer is the value of a reference. A secret that it does not lead to stays as it is stored.
func (r *reader) refer(n *yaml.Node, path []string, kind, to string) (any, error) {
	member := strings.Join(path, ".")
	var b []byte
	var found bool
	if kind == refEnv {
		var v string
		v, found = r.s.Env(to)
		b, found = []byte(v), found && v != ""
	} else {
		var err error
		if b, err = r.s.ReadFile(r.file.name, to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, r.file.at(n, "%s: %s", member, err)
		}
		found = err == nil
	}
	b = model.PlainText(b)
	if last(path) != "certificateContent" && last(path) != "caCertificates" {
		b = bytes.TrimRight(b, "\r\n") // which editors put at the end
	}
	switch {
	case !secret(path) && !found:
		return nil, r.file.at(n, "%s: %s %s is not set or does not exist", member, kind, to)
	case !secret(path):
	case !found || len(b) == 0:
		if !r.masks || !signingSecret(path) { // every export has these, and the node fails where one is needed
			r.s.unset = append(r.s.unset, kind+" "+to)
		}
		if !r.masks || len(path) == 1 { // a certificate has no masks
			return absent, nil
		}
		return model.SecretMask, nil
	}
	r.s.taken = append(r.s.taken, taken{member: member, label: "{" + kind + ": " + to + "}", value: string(b), secret: secret(path)})
	return r.content(n, path, b)
}

// secretMembers are those of credentials and certificates that nobody sees.
var secretMembers = []string{"password", "newPassword", "secretKey", "previousSecretKey", "clientSecret", "refreshToken", "certificateContent", "passphrase"}

// secret reports whether a member holds a secret.
func secret(path []string) bool {
	if n := len(path); n >= 2 && path[n-2] == "headers" && !inPayload(path) {
		return slices.Contains(path[:n-2], "credentials") || model.SecretHeader(path[n-1])
	}
	return slices.Contains(secretMembers, last(path)) || signingSecret(path)
}

// signingSecret reports whether a member is the signing secret of a profile.
func signingSecret(path []string) bool {
	return last(path) == "secret" && last(path[:len(path)-1]) == "signing"
}
