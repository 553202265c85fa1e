package objects_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

const (
	comparePath = "PUT /accounts/1/configuration?dryRun=true"
	applyPath   = "PUT /accounts/1/configuration"
)

// diff ends like diff(1): 0, 1 when something differs, 2 when that cannot be told.
func TestDiff_exitCodes(t *testing.T) {
	t.Parallel()
	file := configurationFile(t, "shop.yaml", "profiles:\n- profileId: shop\n  webhook: {notifyUrl: 'ftp://x'}\n")
	for _, tt := range []struct {
		answer, out, err string
		code             int
	}{
		{`{"changes":[]}`, "no differences\n", "", cli.ExitOK},
		{
			`{"changes":[{"action":"update","kind":"profiles","id":"shop","members":[{"member":"rateLimit","after":7},{"member":"headers.X-Key","secret":true}]},{"action":"delete","kind":"subscriptions","channel":"SMS","id":"x"}]}`,
			"~ profile shop\n    rateLimit: (none) → 7\n    headers.X-Key: changed\n- subscription SMS/x\n0 to create, 1 to update, 1 to delete\n", "", cli.ExitFailed,
		},
		{
			`!{"title":"Invalid request","status":400,"code":"invalid","detail":"the request is not valid","errors":[{"pointer":"/profiles/0/webhook/notifyUrl","detail":"must begin with https:// or http://"}]}`,
			"", file + ":3: profile shop: webhook.notifyUrl must begin with https:// or http://", cli.ExitUsage,
		},
	} {
		_, env := clitest.Scripted(t, map[string]string{comparePath: tt.answer})
		got := clitest.Run(t, "", env, "diff", "--file", file)
		if got.Code != tt.code || got.Out != tt.out || !strings.Contains(got.Err, tt.err) || tt.err == "" && got.Err != "" {
			t.Errorf("%s: code %d, printed %q and %q", tt.answer, got.Code, got.Out, got.Err)
		}
	}
	clitest.Run(t, "", nil, "diff").Expect(t, cli.ExitUsage, "--file is required")
	clitest.Run(t, "profile: []", []string{"BELFRY_API_KEY=k"}, "diff", "-f", "-").Expect(t, cli.ExitUsage, `-:1: unknown section "profile"`)
}

// sent are the requests of a line, with If-Match and the body.
func sent(s *clitest.Script, line string) (out []string) {
	for got := range strings.Lines(s.Changes.String()) {
		if rest, ok := strings.CutPrefix(got, line+" "); ok {
			out = append(out, strings.TrimSpace(rest))
		}
	}
	return out
}

func configurationFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Nothing is deleted without being asked for, and what was not shown is not applied.
func TestApply_deletes(t *testing.T) {
	t.Parallel()
	const gone = `{"changes":[{"action":"delete","kind":"profiles","id":"old"}]}`
	file := configurationFile(t, "none.yaml", "profiles: []\n")
	s, env := clitest.Scripted(t, map[string]string{comparePath: gone, applyPath: gone})
	clitest.Run(t, "", env, "apply", "--file", file, "--prune").Expect(t, cli.ExitUsage, "this would delete 1 object: run the command again with --yes")
	if len(sent(s, applyPath)) > 0 {
		t.Error("it was deleted")
	}
	clitest.Run(t, "", env, "apply", "--file", file, "--prune", "--yes").Expect(t, cli.ExitOK, "")
	if got := sent(s, applyPath); len(got) != 1 || got[0] != `"v1" {"profiles":[],"prune":["profiles"]}` {
		t.Errorf("sent %q", got)
	}
}

// Folders are read with what is below them, but for hidden files and others than YAML.
func TestFiles_folders(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"b.yaml": "profiles: [{profileId: b}]", "sub/a.yml": "profiles: [{profileId: a}]", "c.json": `{"profiles": [{"profileId": "c"}]}`, "README.md": "{", ".git/x.yaml": "{", ".hidden.yaml": "{",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, env := clitest.Scripted(t, map[string]string{comparePath: `{"changes":[]}`})
	clitest.Run(t, "", env, "apply", "--file", dir).Expect(t, cli.ExitOK, "")
	if got := sent(s, comparePath); len(got) != 1 || !strings.Contains(got[0], `{"profiles":[{"profileId":"b"},{"profileId":"c"},{"profileId":"a"}]}`) {
		t.Errorf("sent %q", got)
	}
	clitest.Run(t, "", env, "apply", "--file", filepath.Join(dir, ".git")).Expect(t, cli.ExitUsage, "")
	clitest.Run(t, "", env, "apply", "--file", filepath.Join(dir, "none")).Expect(t, cli.ExitUsage, "no such file")
}
