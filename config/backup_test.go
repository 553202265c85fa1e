package config

import (
	"strings"
	"testing"
)

func TestConfig_backup(t *testing.T) {
	t.Parallel()
	for location, want := range map[string]string{
		"s3://backups": "", "s3://backups/prod/?sse=AES256": "", "/var/backups/belfry": "",
		"gs://backups":            "--backup-to must be s3://",
		"s3://key:canary@backups": "--backup-to must not contain credentials",
		"/srv/data/backups":       "--backup-to must be outside --data-dir",
		"":                        "",
	} {
		c := dev()
		c.DataDir, c.BackupTo, c.BackupEvents = "/srv/data", location, true
		if err := c.Validate(); (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary")) {
			t.Errorf("%s: got %v, want %q", location, err, want)
		}
	}
}
