package config

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// The options of a BucketURL have the names that "aws s3 cp" gives them.
const optionSSE, optionKMSKey = "sse", "sse-kms-key-id"

// maxKMSKey is the length up to which KMS accepts the name of a key.
const maxKMSKey = 2048

var (
	kmsKeyPattern = regexp.MustCompile(`^[A-Za-z0-9:/_.-]+$`)
	bucketPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	prefixPattern = regexp.MustCompile(`^[A-Za-z0-9!_.=/-]{0,512}$`)
	// schemePattern also finds a URL that lacks a slash.
	schemePattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+]+:`)
)

// BucketURL is a place in an S3 bucket: s3://BUCKET/PREFIX?sse=ALGORITHM&sse-kms-key-id=KEY.
type BucketURL struct {
	// Bucket is the name of the bucket.
	Bucket string
	// Prefix is the path in the bucket, without slashes at its ends.
	Prefix string
	// Encryption is the server-side encryption of new objects: AES256, aws:kms or aws:kms:dsse.
	// If it is empty, the bucket's default applies.
	Encryption string
	// KMSKey is the id, alias or ARN of the KMS key. If it is empty, the server chooses one.
	KMSKey string
}

// String returns the URL without its options.
func (u BucketURL) String() string {
	return strings.TrimSuffix("s3://"+u.Bucket+"/"+u.Prefix, "/")
}

// ParseBucketURL reads a URL that begins with s3://. Its errors repeat no credentials, and
// continue a sentence that begins with the name of the setting.
func ParseBucketURL(text string) (BucketURL, error) {
	if err := bucketSecrets(text); err != nil {
		return BucketURL{}, err
	}
	place, query, _ := strings.Cut(text, "?")
	rest, s3 := strings.CutPrefix(place, "s3://")
	bucket, prefix, _ := strings.Cut(rest, "/")
	options, _ := url.ParseQuery(query) // bucketSecrets has checked it
	u := BucketURL{Bucket: bucket, Prefix: strings.Trim(prefix, "/"), Encryption: options.Get(optionSSE), KMSKey: options.Get(optionKMSKey)}
	if options.Has(optionKMSKey) && !options.Has(optionSSE) {
		u.Encryption = "aws:kms"
	}
	var err error
	switch {
	case !s3:
		err = fmt.Errorf("must be s3://BUCKET/PREFIX or a directory, is %q; the address of an S3 server goes in AWS_ENDPOINT_URL", model.Shorten(place, maxQuoted))
	case !bucketPattern.MatchString(bucket):
		err = fmt.Errorf("must have a bucket name of 3 to 63 characters of a-z 0-9 . -, is %q", model.Shorten(place, maxQuoted))
	case !prefixPattern.MatchString(u.Prefix) || slices.Contains(strings.Split(prefix, "/"), ".."):
		err = fmt.Errorf("must have a prefix of at most 512 characters of A-Z a-z 0-9 ! _ . = / - without /../, is %q", model.Shorten(place, maxQuoted))
	case len(options[optionSSE]) > 1 || len(options[optionKMSKey]) > 1:
		err = errors.New("must have each option only once")
	case options.Has(optionSSE) && !slices.Contains([]string{"AES256", "aws:kms", "aws:kms:dsse"}, u.Encryption):
		err = errors.New("must have sse=AES256, sse=aws:kms or sse=aws:kms:dsse")
	case options.Has(optionKMSKey) && u.Encryption == "AES256":
		err = errors.New("must not have sse-kms-key-id with sse=AES256: use sse=aws:kms")
	case options.Has(optionKMSKey) && (!kmsKeyPattern.MatchString(u.KMSKey) || len(u.KMSKey) > maxKMSKey):
		err = fmt.Errorf("must have the id, alias or ARN of a key in sse-kms-key-id, with at most %d characters", maxKMSKey)
	}
	return u, err
}

// bucketSecrets rejects a bucket URL that may hold credentials, before anything prints it.
func bucketSecrets(text string) error {
	_, query, _ := strings.Cut(text, "?")
	options, err := url.ParseQuery(query)
	options.Del(optionSSE)
	options.Del(optionKMSKey)
	if schemePattern.MatchString(text) && (strings.Contains(text, "@") || err != nil || len(options) > 0) {
		return errors.New("must not contain credentials, or options other than sse and sse-kms-key-id: set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_ENDPOINT_URL")
	}
	return nil
}
