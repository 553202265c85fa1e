package server_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestConfigCheck(t *testing.T) {
	t.Parallel()
	cert, key := clitest.CertificateFiles(t)
	ring := filepath.Join(t.TempDir(), "master.keys")
	clitest.Run(t, "", nil, "keys", "create", "--out", ring).Expect(t, cli.ExitOK, "")
	base := []string{"config", "check", "--node-id", "n1", "--data-dir", "d", "--master-key-file", ring}
	peers := func(cert, key, ca string) []string {
		return append(slices.Clip(base), "--peer-tls-cert", cert, "--peer-tls-key", key, "--peer-tls-ca", ca)
	}
	got := clitest.Run(t, "", []string{"BELFRY_TYPO=1"}, peers(cert, key, cert)...)
	got.Expect(t, cli.ExitOK, "BELFRY_TYPO is not a setting")
	if got.Out != "the configuration is valid\n" {
		t.Errorf("printed %q", got.Out)
	}
	clitest.Run(t, "", nil, peers("soon", key, cert)...).Expect(t, cli.ExitOK, "belfry: warning: --peer-tls-cert: it ends soon")
	clitest.Run(t, "", nil, peers("wrong", key, cert)...).Expect(t, cli.ExitUsage, "--peer-tls-cert: it has ended")
	clitest.Run(t, "", nil, "config", "check", "--node-id", "n1", "--data-dir", "d", "--master-key-file", cert).Expect(t, cli.ExitUsage, "--master-key-file: ")
	clitest.Run(t, "", nil, "config", "check", "--node-id", "n1").Expect(t, cli.ExitUsage, "--data-dir is required")
	clitest.Run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", t.TempDir()).Expect(t, cli.ExitOK, "Use --bootstrap only for the first node")
	clitest.Run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", cert).Expect(t, cli.ExitUsage, "is a file, not a directory")
	clitest.Run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", filepath.Dir(ring)).Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", nil, "config", "check", "--node-id", "n1", "--dev", "--data-dir", filepath.Dir(clitest.WriteFile(t, "master.keys", ""))).Expect(t, cli.ExitUsage, "put a copy in its place")
}

func TestConfigPrint(t *testing.T) {
	t.Parallel()
	file := clitest.WriteFile(t, "belfry.yaml", "nodeId: from-file\n")
	got := clitest.Run(t, "", []string{"BELFRY_LEASE_TTL=3s", "BELFRY_ADMIN_KEY=CANARY-0123456789"}, "config", "print", "--sources", "--config", file, "--dev")
	got.Expect(t, cli.ExitOK, "")
	for _, want := range []string{"nodeId: \"from-file\"  # file", "leaseTtl: 3s  # environment", "dev: true  # flag", "apiAddr: \"127.0.0.1:8600\"  # default", "# adminKey: "} {
		if !strings.Contains(got.Out, want+"\n") && !strings.Contains(got.Out, want) {
			t.Errorf("%q is not printed:\n%s", want, got.Out)
		}
	}
	if strings.Contains(got.Out, "CANARY") {
		t.Error("the admin key is printed")
	}
	if docs := clitest.Run(t, "", nil, "config", "docs"); docs.Code != cli.ExitOK || !strings.Contains(docs.Out, "`BELFRY_NODE_ID`") {
		t.Errorf("docs: exit %d", docs.Code)
	}
	if help := clitest.Run(t, "", nil, "config"); help.Code != cli.ExitOK || !strings.Contains(help.Out, "Available Commands") {
		t.Errorf("config alone: exit %d", help.Code)
	}
}
