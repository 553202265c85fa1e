package config

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A join token may be typed, and is printed as little as other secrets.
func TestLoad_joinToken(t *testing.T) {
	t.Parallel()
	const token = "belfry-join-1-CANARY"
	file := writeFile(t, 0o600, "\""+token+"\"\r\n")
	for _, in := range [][2][]string{
		{{"--join-token=" + token}, nil},
		{{"--join-token=@" + file}, nil},
		{nil, {"BELFRY_JOIN_TOKEN=" + token}},
		{nil, {"BELFRY_JOIN_TOKEN=@" + file}},
		{{"--config", writeFile(t, 0o600, "joinToken: "+token+"\n")}, nil},
		{{"--config", writeFile(t, 0o644, "joinToken: \"@"+file+"\"\n")}, nil},
	} {
		got, err := load(t, in[0], in[1])
		if err != nil || got.Config.JoinToken.Reveal() != token || !got.Config.AutoTLS {
			t.Errorf("%v: %v", in, err)
			continue
		}
		var out bytes.Buffer
		if err := got.WriteYAML(&out, true); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&out, "%v %+v %#v", got.Config, got.Config, got.Config)
		if strings.Contains(out.String(), "CANARY") {
			t.Errorf("%v: the token is printed", in)
		}
	}
	for want, args := range map[string][]string{
		"contains joinToken and can be read by others": {"--config", writeFile(t, 0o644, "joinToken: "+token+"\n")},
		"is empty":              {"--join-token", "@" + writeFile(t, 0o600, "\n")},
		"--join-token is empty": {"--join-token", ""},
		"no such file":          {"--join-token", "@" + file + "x"},
		"is larger than":        {"--join-token", "@" + writeFile(t, 0o600, strings.Repeat("k", maxSecretFile+1))},
	} {
		if _, err := load(t, args, nil); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// A node that has a certificate of its cluster needs no flag for it.
func TestLoad_keptCertificate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	args := []string{"--node-id=n2", "--data-dir=" + dir, "--peer-addr=10.0.0.2:8700"}
	if got, err := load(t, args, nil); err != nil || got.Config.AutoTLS || got.Config.Validate() == nil {
		t.Errorf("without a certificate: %v", err)
	}
	if err := os.MkdirAll(filepath.Join(dir, "tls"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "tls", "node.pem"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := load(t, args, nil)
	if err != nil || !got.Config.AutoTLS || got.Config.Validate() != nil {
		t.Errorf("with a certificate: %v, %v", err, got.Config.Validate())
	}
	if got, err = load(t, append(args, "--peer-tls-cert=x", "--peer-tls-key=x", "--peer-tls-ca=x"), nil); err != nil || got.Config.AutoTLS {
		t.Errorf("with certificates of another authority: %v", err)
	}
}

func TestValidate_ownTLS(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--auto-tls --peer-addr=10.0.0.1:8700":                       "",
		"--auto-tls --api-tls=auto":                                  "",
		"--join-token=x --peer-addr=10.0.0.1:8700":                   "",
		"--auto-tls --dev":                                           "--auto-tls cannot be used with --dev: in development mode, nodes have no certificates and use --join",
		"--join-token=x --dev":                                       "--join-token cannot be used with --dev: in development mode, nodes have no certificates and use --join",
		"--auto-tls --peer-tls-ca=x":                                 "--peer-tls-cert and --peer-tls-key is also required: --peer-tls-cert, --peer-tls-key, --peer-tls-ca must be set together; --auto-tls cannot be used with --peer-tls-cert, --peer-tls-key or --peer-tls-ca: use either the certificates that the cluster issues or your own",
		"--dev --api-tls=auto":                                       "--api-tls auto needs --auto-tls: the cluster's own certificate authority issues the certificate",
		"--auto-tls --api-tls=auto --api-tls-cert=x --api-tls-key=x": "--api-tls auto cannot be used with --api-tls-cert: keep one of them",
	} {
		l, err := load(t, append(strings.Fields(args), "--node-id=n1", "--data-dir="+t.TempDir()), nil)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if err := l.Config.Validate(); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", args, got, want)
		}
	}
}
