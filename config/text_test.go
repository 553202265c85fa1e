package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLoad_packaging(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, value, want string }{
		{"double quotes", `"/var/lib/b"`, "/var/lib/b"},
		{"single quotes", `'/var/lib/b'`, "/var/lib/b"},
		{"line end", "/var/lib/b\r\n", "/var/lib/b"},
		{"spaces within", ` "/var/lib/my b" `, "/var/lib/my b"},
		{"a tilde within", "/var/lib/b~1", "/var/lib/b~1"},
		{"an accent", "/srv/entrepôt", "/srv/entrepôt"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for _, source := range []struct{ environ, args []string }{{environ: []string{"BELFRY_DATA_DIR=" + c.value}}, {args: []string{"--data-dir=" + strings.TrimSpace(c.value)}}} {
				l, err := load(t, source.args, source.environ)
				if err != nil || l.Config.DataDir != c.want {
					t.Errorf("%q: %q, %v", source, l.Config.DataDir, err)
				}
			}
		})
	}
	l, err := load(t, nil, []string{`BELFRY_BOOTSTRAP="True"`, `BELFRY_JOIN="10.0.0.1:1, 10.0.0.2:1"`, `BELFRY_ADMIN_KEY="choose-a-long-key-0123"`, `BELFRY_PEER_TLS_CERT=""`})
	if err != nil || !l.Config.Bootstrap || len(l.Config.Join) != 2 || l.Config.Join[0] != "10.0.0.1:1" || l.Config.AdminKey.Reveal() != "choose-a-long-key-0123" || l.Config.PeerTLSCert != "" {
		t.Errorf("%+v, %v", l.Config, err)
	}
}

func TestLoad_misread(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ variable, value, want string }{
		{"DATA_DIR", "~/belfry", "BELFRY_DATA_DIR begins with ~"},
		{"DATA_DIR", "~", "begins with ~"},
		{"DATA_DIR", "~belfry/data", "begins with ~"},
		{"DATA_DIR", "${HOME}/belfry", "variable such as ${NAME}"},
		{"DATA_DIR", "$HOME/belfry", "variable such as $NAME"},
		{"DATA_DIR", `%APPDATA%/belfry`, "variable such as $NAME"},
		{"DATA_DIR", "{{ data_dir }}", "variable such as ${NAME}"},
		{"DATA_DIR", "“/var/lib/belfry”", "quotation mark"},
		{"DATA_DIR", `"/var/lib/belfry`, "quotation mark"},
		{"DATA_DIR", "/var/lib/\u200bbelfry", `invisible character: type the value again; it is "/var/lib/\u200bbelfry"`},
		{"DATA_DIR", "/var/lib/my\u00a0belfry", `my\u00a0belfry`},
		{"API_ADDR", "$(POD_IP):8600", "BELFRY_API_ADDR contains an unexpanded variable"},
		{"JOIN", "$HOST:8700", "BELFRY_JOIN contains an unexpanded variable"},
		{"MASTER_KEY_FILE", "~/master.keys", "BELFRY_MASTER_KEY_FILE begins with ~"},
		{"ADMIN_KEY", "${ADMIN_KEY_OF_BELFRY}", "BELFRY_ADMIN_KEY: is an unexpanded variable"},
		{"ADMIN_KEY", "“choose-a-long-key-0123”", "BELFRY_ADMIN_KEY: must be printable ASCII"},
	} {
		if _, err := load(t, nil, []string{"BELFRY_" + c.variable + "=" + c.value}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s=%s: %v, want %q", c.variable, c.value, err, c.want)
		}
	}
}

// Nodes of release 0.1 made directories of such names, and keep their data there.
func TestLoad_existingDirectory(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "“data”")
	if _, err := load(t, nil, []string{"BELFRY_DATA_DIR=" + dir}); err == nil {
		t.Errorf("%s was taken", dir)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	l, err := load(t, nil, []string{"BELFRY_DATA_DIR=" + dir})
	if err != nil || l.Config.DataDir != dir || len(l.Warnings) != 1 || !strings.Contains(l.Warnings[0], "exists and is used: rename it") {
		t.Errorf("%q, %q, %v", l.Config.DataDir, l.Warnings, err)
	}
}

// What a page or a chat has added to a file is never read as a setting.
func TestParseFile_copied(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"nodeId: n1\ndataDir:\u00a0data\nlogLevel: info\n": "no-break spaces",
		"```yaml\nnodeId: n1\n```\n":                       "remove code fences",
	} {
		if _, err := parseFile(new(Config), []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestKey(t *testing.T) {
	t.Parallel()
	const key = "choose-a-long-key-0123"
	for _, c := range []struct{ name, text, want, wrong string }{
		{"alone", key, key, ""},
		{"line end", key + " \r\n", key, ""},
		{"byte order mark", "\ufeff" + key, key, ""},
		{"UTF-16", "\xff\xfek\x00e\x00y\x00\r\x00\n\x00", "key", ""},
		{"quotes", `"` + key + `"`, key, ""},
		{"Base64", "QUJD_REVG=", "QUJD_REVG=", ""},
		{"Base64 with two", "QUJD_REVGRw==", "QUJD_REVGRw==", ""},
		{"nothing", "\n", "", ""},
		{"line of an env file", "BELFRY_ADMIN_KEY=" + key, "", "NAME=VALUE"},
		{"line of a shell", "export KEY='" + key + "'", "", "NAME=VALUE"},
		{"two lines", "# my key\n" + key, "", "more than one line"},
		{"space within", "two words", "", "printable ASCII"},
		{"dash of a word processor", "choose–a–long–key", "", "printable ASCII"},
	} {
		got, err := Key([]byte(c.text))
		if got != c.want || (err == nil) != (c.wrong == "") || err != nil && (!strings.Contains(err.Error(), c.wrong) || strings.Contains(err.Error(), key)) {
			t.Errorf("%s: %q, %v", c.name, got, err)
		}
	}
}
