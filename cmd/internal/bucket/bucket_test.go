package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestBucket_Put_refused(t *testing.T) {
	const plain, conditional = "PUT |!If-None-Match", "PUT |If-None-Match: *"
	for _, tt := range []struct {
		status     int
		code, want string
		permission bool
		requests   []string
	}{
		{403, "AccessDenied", "403 AccessDenied: allow s3:PutObject on the prefix and kms:GenerateDataKey on the key", true, []string{plain, conditional}},
		{400, "InvalidRequest", "400 InvalidRequest", true, []string{plain, conditional}},
		{409, "ObjectLockedByBucketPolicy", "409 ObjectLocked", true, []string{plain, conditional}},
		{412, "PreconditionFailed", "412 PreconditionFailed", true, []string{plain}},
		{404, "NoSuchBucket", "create the bucket", false, []string{plain}},
		{403, "InvalidAccessKeyId", "check the AWS credentials", false, []string{plain}},
		{400, "KMS.NotFoundException", "set sse-kms-key-id", false, []string{plain}},
		{302, canary, "the server returned 302", false, []string{plain}},
		{503, "SlowDown", "503 SlowDown", false, slices.Repeat([]string{plain}, tries)},
	} {
		t.Run(tt.want, func(t *testing.T) {
			s := serve(t, func(w http.ResponseWriter, _ *http.Request, _ string) { refuse(w, tt.status, tt.code, "") })
			environment(t, s.URL)
			err := mustOpen(t, "s3://history?sse=aws:kms").Put(t.Context(), "a", nil)
			expectError(t, err, tt.want)
			if errors.Is(err, fs.ErrPermission) != tt.permission {
				t.Errorf("%v: want fs.ErrPermission to be %t", err, tt.permission)
			}
			s.expect(t, tt.requests...)
		})
	}
	t.Run("a policy requires the condition", func(t *testing.T) {
		s := serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
			if r.Header.Get("If-None-Match") == "" {
				refuse(w, http.StatusForbidden, "AccessDenied", "")
			} else if r.URL.Path == "/history/taken" {
				refuse(w, http.StatusPreconditionFailed, "PreconditionFailed", "")
			}
		})
		environment(t, s.URL)
		b := mustOpen(t, "s3://history")
		expectError(t, errors.Join(b.Put(t.Context(), "taken", nil), b.Put(t.Context(), "new", nil)), "")
		s.expect(t, plain, conditional, conditional)
	})
}

func TestClient_longRefusal(t *testing.T) {
	t.Parallel()
	s := serve(t, func(w http.ResponseWriter, _ *http.Request, _ string) {
		refuse(w, http.StatusForbidden, "AccessDenied", strings.Repeat(" ", maxErrorBody))
	})
	r, _ := http.NewRequest(http.MethodGet, s.URL, nil)
	answer, err := client{s.Client().Transport}.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if text, _ := io.ReadAll(answer.Body); len(text) != maxErrorBody {
		t.Errorf("got %d bytes", len(text))
	}
}

func TestBucket_Create(t *testing.T) {
	const begin, first, second = "POST |?uploads|Encryption: AES256", "PUT |partNumber=1|Content-Md5", "PUT |partNumber=2|Content-Length: 1\n"
	const complete, abort = "POST |uploadId=u|<PartNumber>2<|>etag-2<|If-None-Match: *", "DELETE |uploadId=u"
	body := append(bytes.Repeat([]byte("a"), partSize), 'b')
	for name, tt := range map[string]struct {
		size     int64
		answers  map[int]int // statuses by the number of the request; 0 cancels
		want     string
		requests []string
	}{
		"whole":        {partSize, nil, "", []string{"PUT | /history/eu/a a|If-None-Match: *|Encryption: AES256|octet-stream"}},
		"taken":        {1, map[int]int{1: 412}, "412", []string{"PUT "}},
		"no condition": {1, map[int]int{1: 501}, "", []string{"PUT |If-None-Match", "PUT |!If-None-Match"}},
		"in parts":     {partSize + 1, nil, "", []string{begin, first, second, complete}},
		"parts, taken": {partSize + 1, map[int]int{4: 412}, "412", []string{begin, first, second, complete, abort}},
		"cancelled":    {partSize + 1, map[int]int{2: 0}, "canceled", []string{begin, first, abort}},
		"parts remain": {partSize + 1, map[int]int{2: 403, 3: 403}, "allow s3:AbortMultipartUpload", []string{begin, first, abort}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var stored []byte
			number := 0
			s := serve(t, func(w http.ResponseWriter, r *http.Request, part string) {
				number++
				switch status, ok := tt.answers[number]; {
				case ok && status == 0:
					cancel()
					<-r.Context().Done()
				case ok:
					w.WriteHeader(status)
				case r.Method == http.MethodPut:
					stored = append(stored, part...)
					w.Header().Set("ETag", "etag-"+r.URL.Query().Get("partNumber"))
				default:
					fmt.Fprint(w, "<Result><UploadId>u</UploadId><ETag>whole</ETag></Result>")
				}
			})
			environment(t, s.URL)
			err := mustOpen(t, "s3://history/eu?sse=AES256").Create(ctx, "a", bytes.NewReader(body), tt.size)
			expectError(t, err, tt.want)
			s.expect(t, tt.requests...)
			if errors.Is(err, fs.ErrExist) != (tt.want == "412") || err == nil && !bytes.Equal(stored, body[:tt.size]) {
				t.Errorf("got %v and %d bytes", err, len(stored))
			}
		})
	}
}

// INV bucket-etag-confirms.
func TestBucket_unconfirmed(t *testing.T) {
	body := bytes.NewReader(make([]byte, partSize+1))
	for _, tag := range []string{"", `""`, `W/"2-page"`} {
		s := serve(t, func(w http.ResponseWriter, _ *http.Request, _ string) { w.Header().Set("ETag", tag) })
		environment(t, s.URL)
		expectError(t, put(t), "no ETag")
		expectError(t, mustOpen(t, "s3://history").Create(t.Context(), "a", body, 1), "no ETag")
	}
	// One of the four requests of an upload in parts gets an empty 200.
	for lost := range 4 {
		number := 0
		s := serve(t, func(w http.ResponseWriter, _ *http.Request, _ string) {
			if number++; number == lost+1 {
				w.Header().Del("ETag")
				return
			}
			fmt.Fprint(w, "<Result><UploadId>u</UploadId><ETag>whole</ETag></Result>")
		})
		environment(t, s.URL)
		expectError(t, mustOpen(t, "s3://history").Create(t.Context(), "a", body, body.Size()), "no ETag")
	}
}

func TestBucket_Create_conditionIgnored(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
		if r.URL.Path == "/history/taken" {
			fmt.Fprint(w, "an older file")
		} else if r.Method == http.MethodHead {
			w.WriteHeader(http.StatusForbidden)
		}
	})
	environment(t, s.URL)
	if err := mustOpen(t, "s3://history/taken").Create(t.Context(), "", strings.NewReader("a"), 1); !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v", err)
	}
	expectError(t, mustOpen(t, "s3://history/hidden").Create(t.Context(), "", strings.NewReader("a"), 1), "")
	s.expect(t, "HEAD |/taken", "HEAD |/hidden", "PUT |/hidden")
}

// The last request of Create gets no response, and its retry is refused.
func TestBucket_Create_responseLost(t *testing.T) {
	const own, other, hidden = "own", "other", "hidden"
	for name, tt := range map[string]struct {
		name       string
		size       int64
		retry      int
		file, want string
	}{
		"its own":             {"", 1, 412, own, ""},
		"create only":         {"", 1, 403, own, ""},
		"in parts":            {"", partSize + 1, 404, own, ""},
		"another file":        {"dated", 1, 412, other, "412"},
		"a new name":          {"dated", 1, 412, hidden, ""},
		"a chosen name":       {"", 1, 412, hidden, "may be this file or an older one: the server returned 403"},
		"no sign of the file": {"dated", 1, 403, hidden, "403"},
	} {
		t.Run(name, func(t *testing.T) {
			nonce, lost := "", false
			s := serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
				nonce = cmp.Or(nonce, r.Header.Get("X-Amz-Meta-"+nonceKey))
				switch last := r.Header.Get("If-None-Match") != ""; {
				case last && !lost:
					lost = true
					panic(http.ErrAbortHandler)
				case last:
					w.WriteHeader(tt.retry)
				case r.Method == http.MethodPost:
					fmt.Fprint(w, "<Result><UploadId>u</UploadId></Result>")
				case tt.file == hidden:
					w.WriteHeader(http.StatusForbidden)
				case tt.file == own:
					w.Header().Set("X-Amz-Meta-"+nonceKey, nonce)
				}
			})
			environment(t, s.URL)
			err := mustOpen(t, "s3://history/a").Create(t.Context(), tt.name, bytes.NewReader(make([]byte, tt.size)), tt.size)
			expectError(t, err, tt.want)
			if errors.Is(err, fs.ErrExist) != (tt.file == other) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestBucket_Get(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
		switch r.URL.Path {
		case "/history/a":
			fmt.Fprint(w, "lines")
		case "/history/secret":
			refuse(w, http.StatusForbidden, "AccessDenied", "")
		default:
			refuse(w, http.StatusNotFound, "NoSuchKey", "")
		}
	})
	environment(t, s.URL)
	b := mustOpen(t, "s3://history")
	r, err := b.Get(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if got, err := io.ReadAll(r); string(got) != "lines" {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := b.Get(t.Context(), "b"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v", err)
	}
	_, err = b.Get(t.Context(), "secret")
	expectError(t, err, "allow s3:GetObject")
}

func TestBucket_List(t *testing.T) {
	for _, tt := range []struct {
		url, prefix, want string
		pages             int
	}{{"s3://history", "b-", "", maxPages}, {"s3://history/eu/", "eu/b-", "more than 1000 pages", maxPages + 1}} {
		s := serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
			page, _ := strconv.Atoi(r.URL.Query().Get("continuation-token"))
			if got := r.URL.Query().Get("prefix"); got != tt.prefix {
				t.Errorf("got the prefix %q", got)
			}
			fmt.Fprintf(w, "<ListBucketResult><Contents><Key>%s%d</Key></Contents><IsTruncated>%t</IsTruncated><NextContinuationToken>%d</NextContinuationToken></ListBucketResult>",
				tt.prefix, page, page+1 < tt.pages, page+1)
		})
		environment(t, s.URL)
		var names []string
		var last error
		for file, err := range mustOpen(t, tt.url).List(t.Context(), "b-") {
			last = err
			if err == nil {
				names = append(names, file.Name)
			}
		}
		expectError(t, last, tt.want)
		if len(names) != maxPages || names[maxPages-1] != "b-999" {
			t.Errorf("got %d names", len(names))
		}
	}
}
