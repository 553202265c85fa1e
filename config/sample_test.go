package config

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/spf13/pflag"

	"example.com/belfry/fsm/model"
)

// loadText loads a configuration file with this content.
func loadText(t *testing.T, text []byte) Config {
	t.Helper()
	path := filepath.Join(t.TempDir(), "belfry.yaml")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	l := Bind(fs)
	if err := fs.Parse([]string{"--config", path}); err != nil {
		t.Fatal(err)
	}
	loaded, err := l.Load(nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return loaded.Config
}

func TestWriteSample(t *testing.T) {
	t.Parallel()
	var b bytes.Buffer
	if err := WriteSample(&b, "/var/lib/belfry"); err != nil {
		t.Fatal(err)
	}
	want := unset()
	want.DataDir = "/var/lib/belfry"
	secrets := cmp.Options{cmpopts.EquateEmpty(), cmp.Comparer(func(a, b model.Secret) bool { return a.Reveal() == b.Reveal() })}
	if diff := cmp.Diff(want, loadText(t, b.Bytes()), secrets); diff != "" {
		t.Errorf("the sample as it is (-want +got):\n%s", diff)
	}

	// Whoever removes a comment sign gets a setting that is understood, with its default.
	all := regexp.MustCompile(`(?m)^#([a-zA-Z]+: )`).ReplaceAll(b.Bytes(), []byte("$1"))
	all = regexp.MustCompile(`(?m)^adminKey: .*$`).ReplaceAll(all, nil)
	if diff := cmp.Diff(want, loadText(t, all), secrets); diff != "" {
		t.Errorf("with every setting in force (-want +got):\n%s", diff)
	}
}
