package config

import (
	"slices"
	"strings"
	"testing"
)

func TestConfig_Shared(t *testing.T) {
	t.Parallel()
	shared := func(flags string) []SharedSetting {
		loaded, err := load(t, strings.Fields(flags), nil)
		if err != nil {
			t.Fatal(err)
		}
		return loaded.Config.Shared()
	}
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"--node-id n1 --memory-budget 1GiB --log-level debug", "--node-id n2", true},
		{"--egress-allow 10.0.0.0/8,FD00::/8", "--egress-allow fd00::/8 --egress-allow 10.1.2.3/8,10.0.0.0/8", true},
		{"--attempt-log-age 7d --attempt-log-bytes 1024MiB", "--attempt-log-bytes 1GiB", true},
		{"--backup-to s3://backups/belfry/", "--backup-to s3://backups/belfry", true},
		{"--history-archive /mnt/archive/", "--history-archive /mnt/archive", true},
		{"--egress-proxy http://n1:first@Proxy:3128/", "--egress-proxy http://n2:second@proxy:3128", true},
		{"--egress-allow 10.0.0.0/8", "", false},
		{"--egress-allow 10.0.0.0/8", "--egress-allow 10.0.0.0/9", false},
		{"--egress-proxy http://proxy:3128", "", false},
		{"--backup-to s3://backups/belfry?sse=AES256", "--backup-to s3://backups/belfry", false},
		{"--hmac-encoding base64", "", false},
		{"--backup-events=false", "", true},
		{"--backup-to /b --backup-events", "--backup-to /b", true},
		{"--backup-to /b --backup-events=false", "--backup-to /b", false},
		{"--require-https", "", true},
		{"--dev", "--dev --require-https=false", true},
		{"--dev", "--dev --require-https", false},
	} {
		if same := slices.Equal(shared(c.a), shared(c.b)); same != c.same {
			t.Errorf("%q and %q agree: %t", c.a, c.b, same)
		}
	}
	if want := (SharedSetting{Flag: "webhook-ca", Value: "ca.pem", File: true}); !slices.Contains(shared("--webhook-ca ca.pem"), want) {
		t.Errorf("%+v is missing", want)
	}
}

// INV config-no-secret-printed. A setting that a reload applies would be compared with its old value.
func TestTable_shared(t *testing.T) {
	t.Parallel()
	for _, f := range table {
		if f.shared && (f.secret || f.reload != "") {
			t.Errorf("%s cannot be shared", f.name())
		}
	}
}
