package nodetls

import (
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/config"
)

// founder returns the files of a first node whose cluster has stored the CA.
func founder(t *testing.T) autoFiles {
	t.Helper()
	c, err := Prepare(t.Context(), config.Config{NodeID: "n1", DataDir: t.TempDir(), AutoTLS: true, Bootstrap: true}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	f := autoFiles{c}
	if err := os.Remove(f.path(caKeyFile)); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestPrepare_remindsOfBootstrap(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*config.Config)
		want   string
	}{
		"first start": {func(c *config.Config) { c.DataDir = t.TempDir() }, "[INFO]"},
		"later start": {func(*config.Config) {}, "[WARN]"},
		"removed":     {func(c *config.Config) { c.Bootstrap = false }, ""},
		"with --join": {func(c *config.Config) { c.Join = []string{"n2:1"} }, ""},
	} {
		cfg := founder(t).cfg
		c.change(&cfg)
		var log strings.Builder
		_, err := Prepare(t.Context(), cfg, hclog.New(&hclog.LoggerOptions{Output: &log, DisableTime: true}))
		if level, _, _ := strings.Cut(log.String(), "  remove --bootstrap"); err != nil || level != c.want {
			t.Errorf("%s: error %v, log %q", name, err, &log)
		}
	}
}
