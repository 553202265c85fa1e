// Package bucket keeps files in a bucket of Amazon S3 or of a compatible server, for the history
// archive and for backups. See DESIGN.md.
//
// It dials the bucket's endpoint and the services that issue AWS credentials. The operator
// chooses both, so neither the address guard nor the egress proxy of webhooks applies.
package bucket

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // the checksum that all S3 servers know
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"example.com/belfry/config"
)

const (
	// partSize is the most bytes that Create sends in one request, unless the file would then need
	// more than maxParts.
	partSize = 16 << 20
	// maxParts is S3's limit on the parts of an upload.
	maxParts = 10_000
	// abortTimeout bounds the removal of the parts of an upload that has failed.
	abortTimeout = 5 * time.Second
	// maxPages bounds a listing. A page has up to 1,000 names.
	maxPages = 1000
	// nonceKey is the metadata key of a random value by which Create recognizes the file that it has
	// uploaded.
	nonceKey = "belfry-upload"
)

// Bucket is a prefix in a bucket. Its methods take names below that prefix; the empty name is the
// prefix itself. They may be called at the same time, and their errors contain no secret.
type Bucket struct {
	place  config.BucketURL
	server *server
	// conditional is set once the bucket has refused a write for lack of If-None-Match.
	conditional atomic.Bool
}

// Open takes endpoint, region and credentials from the variables and files of AWS. It makes no
// request and starts no program.
func Open(place config.BucketURL) (*Bucket, error) {
	s, err := openServer(place.Bucket)
	if err != nil {
		return nil, err
	}
	return &Bucket{place: place, server: s}, nil
}

// Close closes idle connections and ends a search for credentials.
func (b *Bucket) Close() { b.server.close() }

// Put stores a gzip file in one request, so s3:PutObject is the only permission that it needs. The
// same name must always mean the same contents, because an existing file may be either replaced or
// kept. The error is [fs.ErrPermission] if the bucket refuses the write, which may also mean just that
// the name is taken.
func (b *Bucket) Put(ctx context.Context, name string, body []byte) error {
	put := func(condition *string) error {
		return b.put(ctx, name, "application/gzip", io.NewSectionReader(bytes.NewReader(body), 0, int64(len(body))), condition, nil)
	}
	var plain error
	if !b.conditional.Load() {
		// Not all servers know the condition, and a 412 without it proves nothing.
		if plain = put(nil); !errors.Is(plain, fs.ErrPermission) || status(plain) == http.StatusPreconditionFailed {
			return plain
		}
	}
	// A policy of Amazon S3 forbids replacing by requiring the condition.
	err := put(new("*"))
	stored := err == nil || status(err) == http.StatusPreconditionFailed
	b.conditional.Store(stored)
	switch {
	case stored:
		return nil
	case plain != nil:
		return plain
	}
	return err
}

// Create stores size bytes of file without holding them in memory. The caller must choose a name that
// has not been used, such as one with a timestamp, unless it is the empty name. The error is
// [fs.ErrExist] if the name is taken. A server that ignores If-None-Match and does not let Create see
// the existing file replaces it.
func (b *Bucket) Create(ctx context.Context, name string, file io.ReaderAt, size int64) error {
	if name == "" {
		if taken, err := b.Has(ctx, name); taken {
			return fs.ErrExist
		} else if err != nil && status(err) == 0 {
			return err
		}
	}
	nonce := rand.Text()
	err := b.upload(ctx, name, file, size, map[string]string{nonceKey: nonce})
	if r, ok := errors.AsType[*refusalError](err); !ok || !r.repeated || r.status >= http.StatusInternalServerError {
		return err
	}
	// The retry may have met the file of the first try, whose response was lost.
	stored, unknown := b.head(ctx, name)
	switch {
	case unknown == nil && stored.Metadata[nonceKey] == nonce:
		return nil
	case unknown == nil || !errors.Is(err, fs.ErrExist):
		return err
	case name != "":
		return nil
	}
	return fmt.Errorf("a response was lost, and %s may be this file or an older one: %s", b.place, unknown.Error())
}

func (b *Bucket) upload(ctx context.Context, name string, file io.ReaderAt, size int64, metadata map[string]string) error {
	const contentType = "application/octet-stream"
	if size <= partSize {
		return ifAbsent(func(condition *string) error {
			return b.put(ctx, name, contentType, io.NewSectionReader(file, 0, size), condition, metadata)
		})
	}
	upload, err := call(ctx, b.server, b.writePermissions(true), (*s3.Client).CreateMultipartUpload, &s3.CreateMultipartUploadInput{
		Bucket: &b.place.Bucket, Key: b.key(name), ContentType: new(contentType), Metadata: metadata,
		ServerSideEncryption: types.ServerSideEncryption(b.place.Encryption), SSEKMSKeyId: optional(b.place.KMSKey),
	})
	if err != nil {
		return err
	}
	if aws.ToString(upload.UploadId) == "" {
		return errUnconfirmed
	}
	if err = b.putParts(ctx, name, upload.UploadId, file, size); err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	if _, left := call(ctx, b.server, "s3:AbortMultipartUpload on the prefix", (*s3.Client).AbortMultipartUpload, &s3.AbortMultipartUploadInput{
		Bucket: &b.place.Bucket, Key: b.key(name), UploadId: upload.UploadId,
	}); left != nil && status(left) != http.StatusNotFound {
		return fmt.Errorf("%w; the uploaded parts remain in the bucket: %s", err, left.Error())
	}
	return err
}

// ifAbsent calls write with the condition If-None-Match: *, and again without a condition if the
// server does not implement that header.
func ifAbsent(write func(condition *string) error) error {
	err := write(new("*"))
	if r, ok := errors.AsType[*refusalError](err); ok && (r.status == http.StatusNotImplemented || r.code == "NotImplemented") {
		return write(nil)
	}
	return err
}

func (b *Bucket) put(ctx context.Context, name, contentType string, body *io.SectionReader, condition *string, metadata map[string]string) error {
	sum, err := checksum(body)
	if err != nil {
		return err
	}
	return b.server.do(ctx, b.writePermissions(false), func(at func(*s3.Options)) error {
		stored, err := b.server.client.PutObject(ctx, &s3.PutObjectInput{
			Bucket: &b.place.Bucket, Key: b.key(name), Body: fromStart(body), ContentMD5: sum, ContentType: &contentType, IfNoneMatch: condition, Metadata: metadata,
			ServerSideEncryption: types.ServerSideEncryption(b.place.Encryption), SSEKMSKeyId: optional(b.place.KMSKey),
		}, at)
		if err != nil {
			return err
		}
		return checkETag(stored.ETag)
	})
}

// checkETag returns an error unless the response to an upload has a strong ETag. A weak ETag comes
// from a web page, not from S3.
//
// INV bucket-etag-confirms: a success without a strong ETag is a failure, since a proxy that has lost
// its route may send one.
func checkETag(etag *string) error {
	if tag := strings.Trim(aws.ToString(etag), `"`); tag == "" || strings.HasPrefix(tag, "W/") {
		return errUnconfirmed
	}
	return nil
}

func (b *Bucket) putParts(ctx context.Context, name string, id *string, file io.ReaderAt, size int64) error {
	var parts []types.CompletedPart
	step := max(partSize, (size+maxParts-1)/maxParts)
	for offset, number := int64(0), int32(1); offset < size; offset, number = offset+step, number+1 {
		body := io.NewSectionReader(file, offset, min(step, size-offset))
		sum, err := checksum(body)
		if err != nil {
			return err
		}
		if err := b.server.do(ctx, b.writePermissions(true), func(at func(*s3.Options)) error {
			part, err := b.server.client.UploadPart(ctx, &s3.UploadPartInput{
				Bucket: &b.place.Bucket, Key: b.key(name), UploadId: id, PartNumber: &number, Body: fromStart(body), ContentMD5: sum,
			}, at)
			if err != nil {
				return err
			}
			parts = append(parts, types.CompletedPart{ETag: part.ETag, PartNumber: new(number)})
			return checkETag(part.ETag)
		}); err != nil {
			return err
		}
	}
	return ifAbsent(func(condition *string) error {
		stored, err := call(ctx, b.server, b.writePermissions(true), (*s3.Client).CompleteMultipartUpload, &s3.CompleteMultipartUploadInput{
			Bucket: &b.place.Bucket, Key: b.key(name), UploadId: id, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts}, IfNoneMatch: condition,
		})
		if err != nil {
			return err
		}
		return checkETag(stored.ETag)
	})
}

// PutText stores a short text file, and replaces an existing file of that name.
func (b *Bucket) PutText(ctx context.Context, name, text string) error {
	return b.put(ctx, name, "text/plain", io.NewSectionReader(strings.NewReader(text), 0, int64(len(text))), nil, nil)
}

// Has reports whether a file with this name exists and is not empty. Some servers show a prefix as an
// empty file.
func (b *Bucket) Has(ctx context.Context, name string) (bool, error) {
	file, err := b.head(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && aws.ToInt64(file.ContentLength) > 0, err
}

func (b *Bucket) head(ctx context.Context, name string) (*s3.HeadObjectOutput, error) {
	return call(ctx, b.server, "s3:GetObject on the prefix", (*s3.Client).HeadObject, &s3.HeadObjectInput{Bucket: &b.place.Bucket, Key: b.key(name)})
}

// File is a file that is being downloaded.
type File struct {
	io.ReadCloser
	// Modified is when the file was stored, or zero if the server does not say.
	Modified time.Time
}

// Get opens a file for download. Reading from the file fails once ctx ends. The error is
// [fs.ErrNotExist] if there is no such file.
func (b *Bucket) Get(ctx context.Context, name string) (*File, error) {
	file, err := call(ctx, b.server, "s3:GetObject on the prefix, and kms:Decrypt if a KMS key encrypts the file", (*s3.Client).GetObject, &s3.GetObjectInput{
		Bucket: &b.place.Bucket, Key: b.key(name),
	})
	if err != nil {
		return nil, err
	}
	return &File{file.Body, aws.ToTime(file.LastModified)}, nil
}

// Entry is a file in a listing.
type Entry struct {
	Name string
	// Modified is when the file was stored, or zero if that is not known.
	Modified time.Time
}

// List yields the files whose names begin with start and have no further slash, in the server's order.
// The sequence ends after an error.
func (b *Bucket) List(ctx context.Context, start string) iter.Seq2[Entry, error] {
	folder := strings.TrimPrefix(*b.key("")+"/", "/")
	return func(yield func(Entry, error) bool) {
		in := &s3.ListObjectsV2Input{Bucket: &b.place.Bucket, Prefix: new(folder + start), Delimiter: new("/")}
		for range maxPages {
			page, err := call(ctx, b.server, "s3:ListBucket on the bucket", (*s3.Client).ListObjectsV2, in)
			if err != nil {
				yield(Entry{}, err)
				return
			}
			for _, file := range page.Contents {
				if name := strings.TrimPrefix(aws.ToString(file.Key), folder); name != "" && !yield(Entry{name, aws.ToTime(file.LastModified)}, nil) {
					return
				}
			}
			if !aws.ToBool(page.IsTruncated) {
				return
			}
			in.ContinuationToken = page.NextContinuationToken
		}
		yield(Entry{}, fmt.Errorf("the list of %s has more than %d pages: name one file", b.place, maxPages))
	}
}

func (b *Bucket) key(name string) *string { return new(path.Join(b.place.Prefix, name)) }

// writePermissions lists the permissions that a write needs, for error messages.
func (b *Bucket) writePermissions(inParts bool) string {
	const put = "s3:PutObject on the prefix"
	kms := "kms:GenerateDataKey"
	if inParts {
		kms += " and kms:Decrypt"
	}
	switch b.place.Encryption {
	case "":
		return put + ", and " + kms + " if a KMS key encrypts the bucket"
	case string(types.ServerSideEncryptionAes256):
		return put
	}
	return put + " and " + kms + " on the key"
}

// checksum returns the Content-MD5 of body, which buckets with Object Lock require.
func checksum(body *io.SectionReader) (*string, error) {
	sum := md5.New() //nolint:gosec // see the import
	if _, err := io.CopyN(sum, fromStart(body), body.Size()); err != nil {
		return nil, fmt.Errorf("cannot read the file to upload: %w", err)
	}
	return new(base64.StdEncoding.EncodeToString(sum.Sum(nil))), nil
}

// fromStart returns a new reader for the whole of body, because an earlier request may still be using
// the previous reader.
func fromStart(body *io.SectionReader) *io.SectionReader {
	return io.NewSectionReader(body, 0, body.Size())
}

func optional(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}
