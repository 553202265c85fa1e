package config

import (
	"strings"
	"testing"
)

func TestConfig_archive(t *testing.T) {
	t.Parallel()
	for location, want := range map[string]string{
		"s3://history": "", "s3://history/eu/env=prod/": "", "/srv/data-archive": "", "archive@2": "",
		"s3://history/" + strings.Repeat("a", 512):                        "",
		"s3://history/" + strings.Repeat("a", 513):                        "must have a prefix",
		"s3://history/a/../b":                                             "must have a prefix",
		"s3://":                                                           "must have a bucket name",
		"s3://localhost:9000/history":                                     "must have a bucket name",
		"s3:/history":                                                     "must be s3://",
		"https://s3.example.com/history":                                  "AWS_ENDPOINT_URL",
		"s3://key:canary@history":                                         "must not contain credentials",
		"s3://history?secret=canary":                                      "must not contain credentials",
		"s3://history?sse=AES256&secret=canary":                           "must not contain credentials",
		"s3://history?sse=AES256;canary":                                  "must not contain credentials",
		"s3://history?sse=canary":                                         "must have sse=AES256",
		"s3://history?sse=":                                               "must have sse=AES256",
		"s3://history?sse=AES256&sse=aws:kms":                             "only once",
		"s3://history?sse=AES256&sse-kms-key-id=a":                        "use sse=aws:kms",
		"s3://history?sse-kms-key-id=":                                    "ARN of a key",
		"s3://history?sse-kms-key-id=a%0Ab":                               "ARN of a key",
		"s3://history?sse-kms-key-id=" + strings.Repeat("a", maxKMSKey):   "",
		"s3://history?sse-kms-key-id=" + strings.Repeat("a", maxKMSKey+1): "ARN of a key",
		"/srv/data/archive":                                               "must be outside --data-dir",
		"":                                                                "--history-archive-payloads needs",
	} {
		c := dev()
		c.DataDir, c.HistoryArchive, c.HistoryArchivePayloads = "/srv/data", location, true
		if err := c.Validate(); (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary")) {
			t.Errorf("%s: got %v, want %q", location, err, want)
		}
	}
}
