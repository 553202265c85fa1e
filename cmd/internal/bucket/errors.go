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
	errorCode = regexp.MustCompile(`^(KMS\.|kms:)?[A-Za-z]{1,40}$`)
	laterTry  = regexp.MustCompile(`\battempt=[2-9]`)
)

var errUnconfirmed = errors.New("the response has no ETag of S3, so the file may not be stored: check the endpoint, and any proxy in front of it")

// remedies has the refusals that no other name and no permission would avoid.
var remedies = map[string]string{ //nolint:gosec // names of errors, not credentials
	"NoSuchBucket":                 "create the bucket",
	"InvalidAccessKeyId":           "check the AWS credentials",
	"SignatureDoesNotMatch":        "check the AWS credentials",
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

// refusalError is an answer other than a success. It leaves out the server's text, which may repeat
// the request with its session token.
type refusalError struct {
	status       int
	code, remedy string
	// repeated says that it answers the SDK's retry, so the first try may have succeeded.
	repeated bool
}

func refusalOf(err error) *refusalError {
	r := &refusalError{status: status(err)}
	if api, ok := errors.AsType[smithy.APIError](err); ok && errorCode.MatchString(api.ErrorCode()) && api.ErrorCode() != "UnknownError" {
		r.code = api.ErrorCode()
	}
	if answer, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && r.status != 0 && answer.Response.Request != nil {
		r.repeated = laterTry.MatchString(answer.Response.Request.Header.Get("Amz-Sdk-Request"))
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

// Is sorts refusals into the errors of package fs. Servers that keep a file from being replaced
// agree on no status or code, so fs.ErrPermission is every 4xx that has no other known cause.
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

// status returns the status of the answer that caused err, or 0.
func status(err error) int {
	if r, ok := errors.AsType[*refusalError](err); ok {
		return r.status
	}
	if answer, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && answer.Response != nil && answer.Response.Response != nil {
		return answer.Response.StatusCode
	}
	return 0
}

// credentialsError is a failure before any request to the bucket. It wraps nothing, so that neither
// the SDK nor do takes the answer of another service for the bucket's.
type credentialsError struct{ text string }

func (e *credentialsError) Error() string { return e.text }

// RetryableError keeps the SDK from asking for credentials again at once.
func (*credentialsError) RetryableError() bool { return false }

// explain replaces an error of the SDK, of a request to server that needs these permissions.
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
