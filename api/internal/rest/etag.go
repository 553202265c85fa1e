package rest

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"net/http"
	"regexp"
	"strings"

	"example.com/belfry/fsm/model"
)

const (
	headerETag    = "ETag"
	headerIfMatch = "If-Match"
	etagDomain    = "belfry etag v1\x00"
	etagBytes     = 12 // 16 characters, see codingMark
	// maxIfMatch is how many tags one request can name.
	maxIfMatch = 16
)

// etagOf is the tag of a version. Like the cursors of lists it does not tell the
// version, a log index, which would tell an account how much others change.
func etagOf(key []byte, version uint64) string {
	m := hmac.New(sha256.New, key)
	m.Write(binary.BigEndian.AppendUint64([]byte(etagDomain), version))
	return `"` + base64.RawURLEncoding.EncodeToString(m.Sum(nil)[:etagBytes]) + `"`
}

// Versioned is an object that knows its version.
type Versioned interface{ Version() uint64 }

// SetETag gives the response the tag of a version.
func (r *Request) SetETag(version uint64) {
	r.Header().Set(headerETag, etagOf(r.router.Tokens.Keys()[0], version))
}

// Object answers with one object and the tag of its version.
func (r *Request) Object(of Versioned, wire any) error {
	r.SetETag(of.Version())
	return r.JSON(http.StatusOK, wire)
}

// EditContext is WriteContext for a change of an object that exists: with If-Match, the change
// is made only while the object has the version of one of the tags. read reads it.
func EditContext[T Versioned](r *Request, read func() (T, error)) (context.Context, context.CancelFunc, error) {
	ctx, cancel := r.WriteContext()
	if len(r.HTTP.Header.Values(headerIfMatch)) == 0 {
		return ctx, cancel, nil
	}
	version, err := r.matched(func() (uint64, error) {
		v, err := read()
		if err != nil {
			return 0, err
		}
		return v.Version(), nil
	})
	if err != nil {
		cancel()
		return nil, nil, err
	}
	return model.WithSeen(ctx, version), cancel, nil
}

// matched is the version of the object if one of the tags is of it. A tag that does not
// fit may be newer than what this node has, which is brought up to date then.
func (r *Request) matched(read func() (uint64, error)) (uint64, error) {
	tags, err := r.IfMatch()
	if err != nil {
		return 0, err
	}
	for again := false; ; again = true {
		version, err := read()
		switch {
		case err == nil && r.MatchesETag(tags, version):
			return version, nil
		case again && model.CodeOf(err) == model.CodeNotFound:
			return 0, err
		case again && err == nil:
			return 0, model.Errorf(model.CodeChanged, "the object was changed since you read it: read it again, then reapply your change if you still need it")
		case err != nil && model.CodeOf(err) != model.CodeNotFound:
			return 0, err
		}
		if err := r.CatchUp(); err != nil {
			return 0, err
		}
	}
}

// IfMatch lists the tags of all lines of If-Match; none without a value.
func (r *Request) IfMatch() ([]string, error) {
	list := strings.Join(r.HTTP.Header.Values(headerIfMatch), ",")
	if list == "" {
		return nil, nil
	}
	tags := strings.SplitN(list, ",", maxIfMatch+1)
	if len(tags) > maxIfMatch {
		return nil, model.Invalid(headerIfMatch, "must not contain more than %d ETags", maxIfMatch)
	}
	return tags, nil
}

// codingMark is the name of a content coding at the end of a tag, inside its quotes or after them.
var codingMark = regexp.MustCompile(`^("[\w-]{16})(?:--?(?:gzip|br|zstd|deflate))*"(?:[-;]gzip)?$`)

// asIssued takes off a tag what proxies add when they compress an answer: nginx marks it
// as weak, Apache and Caddy append the coding. RFC 9110 has If-Match compare strongly, but
// a tag here stands for the version of an object, which is the same in every coding.
func asIssued(tag string) string {
	return codingMark.ReplaceAllString(strings.TrimPrefix(strings.TrimSpace(tag), "W/"), `$1"`)
}

// MatchesETag reports whether one of the tags is that of the version.
func (r *Request) MatchesETag(tags []string, version uint64) bool {
	for _, tag := range tags {
		tag = asIssued(tag)
		if tag == "*" {
			return true
		}
		for _, key := range r.router.Tokens.Keys() {
			if hmac.Equal([]byte(tag), []byte(etagOf(key, version))) {
				return true
			}
		}
	}
	return false
}
