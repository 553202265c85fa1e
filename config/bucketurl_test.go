package config

import (
	"strings"
	"testing"
)

func TestParseBucketURL(t *testing.T) {
	t.Parallel()
	const key = "arn:aws:kms:eu-west-1:111122223333:key/1234abcd"
	for text, want := range map[string]BucketURL{
		"s3://history":                                               {Bucket: "history"},
		"s3://history/eu/?sse=AES256":                                {Bucket: "history", Prefix: "eu", Encryption: "AES256"},
		"s3://history?sse-kms-key-id=" + key:                         {Bucket: "history", Encryption: "aws:kms", KMSKey: key},
		"s3://history/a/b?sse=aws:kms:dsse&sse-kms-key-id=alias%2Fa": {Bucket: "history", Prefix: "a/b", Encryption: "aws:kms:dsse", KMSKey: "alias/a"},
	} {
		got, err := ParseBucketURL(text)
		if place, _, _ := strings.Cut(text, "?"); got != want || err != nil || got.String() != strings.TrimSuffix(place, "/") {
			t.Errorf("%s: got %#v, %v", text, got, err)
		}
	}
}
