package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"regexp"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

var (
	errorCode   = regexp.MustCompile(`^(KMS\.|kms:)?[A-Za-z]{1,40}$`)
	retryHeader = regexp.MustCompile(`\battempt=[2-9]`)
)

var errUnconfirmed = errors.New("the response has no ETag of S3, so the file may not be stored: check the endpoint, and any proxy in front of it")

// remedies maps S3 error codes to advice. It has the errors that neither another file name nor a
// permission would avoid.
var remedies = map[string]string{ //nolint:gosec // names of errors, not credentials
	"NoSuchBucket":                 "create the bucket",
	"InvalidAccessKeyId":           "check the AWS credentials",
	"SignatureDoesNotMatch":        "check the AWS credentials; in their file, a comment needs a space before it",
	"ExpiredToken":                 "check the AWS credentials",
	"InvalidToken":                 "check the AWS credentials",
	"PermanentRedirect":            "set AWS_REGION to the bucket's region",
	"AuthorizationHeaderMalformed": "set AWS_REGION to the bucket's region",
	"InvalidRegion":                "set AWS_REGION to the bucket's region",
	"RequestTimeTooSkewed":         "correct this machine's clock",
	"KMS.NotFoundException":        "set sse-kms-key-id to a key in the bucket's region",
	"kms:KeyNotFound":              "set sse-kms-key-id to a key that the server has",
	"KMS.DisabledException":        "enable the KMS key",
}

// refusalError is an error response of the server. It leaves out the server's message, which may
// repeat the request with its session token.
type refusalError struct {
	status       int
	code, remedy string
	// repeated reports whether this is the response to the SDK's retry, so that the first try may have
	// succeeded.
	repeated bool
}

// refusalOf extracts the status and the S3 error code from an error of the SDK.
func refusalOf(err error) *refusalError {
	r := &refusalError{status: status(err)}
	if api, ok := errors.AsType[smithy.APIError](err); ok && errorCode.MatchString(api.ErrorCode()) && api.ErrorCode() != "UnknownError" {
		r.code = api.ErrorCode()
	}
	if answer, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && r.status != 0 && answer.Response.Request != nil {
		r.repeated = retryHeader.MatchString(answer.Response.Request.Header.Get("Amz-Sdk-Request"))
	}
	return r
}

func (r *refusalError) Error() string {
	text := fmt.Sprintf("the server returned %d", r.status)
	if r.code != "" {
		text += " " + r.code
	}
	if r.remedy != "" {
		text += ": " + r.remedy
	}
	return text
}

// Is maps the response to the errors of package fs. Servers that keep a file from being replaced agree
// on no status or code, so fs.ErrPermission is every 4xx that has no other known cause.
func (r *refusalError) Is(target error) bool {
	known := remedies[r.code] != ""
	switch {
	case errors.Is(target, fs.ErrExist):
		return r.status == http.StatusPreconditionFailed
	case errors.Is(target, fs.ErrNotExist):
		return r.status == http.StatusNotFound && !known
	case errors.Is(target, fs.ErrPermission):
		return r.status/100 == 4 && !known && r.status != http.StatusNotFound && r.status != http.StatusRequestTimeout && r.status != http.StatusTooManyRequests
	}
	return false
}

// status returns the HTTP status of the response that caused err, or 0 if there was no response.
func status(err error) int {
	if r, ok := errors.AsType[*refusalError](err); ok {
		return r.status
	}
	if answer, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && answer.Response != nil && answer.Response.Response != nil {
		return answer.Response.StatusCode
	}
	return 0
}

// credentialsError is a failure to get credentials, before any request to the bucket. It wraps no
// error, so that neither the SDK nor server.do mistakes another service's response for the bucket's.
type credentialsError struct{ text string }

func (e *credentialsError) Error() string { return e.text }

// RetryableError keeps the SDK from asking for credentials again at once.
func (*credentialsError) RetryableError() bool { return false }

// explain turns the SDK's error for a request to server into one that has advice and no secrets. needs
// lists the permissions that the request requires.
func explain(err error, server, needs string) error {
	if cause, ok := errors.AsType[*credentialsError](err); ok {
		return cause
	}
	switch {
	case errors.Is(err, context.Canceled):
		return context.Canceled
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%s does not respond: %w", server, context.DeadlineExceeded)
	case status(err) != 0:
		r := refusalOf(err)
		if r.remedy = remedies[r.code]; r.remedy == "" && r.status == http.StatusForbidden {
			r.remedy = "allow " + needs
		} else if r.status < http.StatusMultipleChoices && r.code == "" {
			r.remedy = "its answer is not one of S3, check the endpoint"
		}
		return r
	}
	if cause, ok := errors.AsType[*url.Error](err); ok {
		return fmt.Errorf("cannot reach %s: %w", server, cause.Err)
	}
	return err // no request was made, so it quotes no answer
}
