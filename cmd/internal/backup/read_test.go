package backup

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
)

// store is as much of S3 as small backups need.
type store struct {
	files     map[string]string
	stored    map[string]string // the times of some files
	key, list int               // the statuses of reading the key "prod" and of listing; 0: as usual
	hides     bool              // as MinIO, it lists nothing below a file
}

func (s store) start(t *testing.T) {
	t.Helper()
	var mu sync.Mutex
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		key := strings.Trim(strings.TrimPrefix(r.URL.Path, "/bucket"), "/")
		switch text, found := s.files[key]; {
		case r.Method == http.MethodPut:
			body, _ := io.ReadAll(r.Body)
			s.files[key] = string(body)
			w.Header().Set("ETag", `"stored"`)
		case key == "" && s.list != 0:
			w.WriteHeader(s.list)
		case key == "":
			fmt.Fprint(w, "<ListBucketResult>")
			for name := range s.files {
				if strings.HasPrefix(name, r.FormValue("prefix")) && (!s.hides || s.files["prod"] == "") {
					fmt.Fprintf(w, "<Contents><Key>%s</Key>", name)
					if at := s.stored[name]; at != "" {
						fmt.Fprintf(w, "<LastModified>%s</LastModified>", at)
					}
					fmt.Fprint(w, "</Contents>")
				}
			}
			fmt.Fprint(w, "</ListBucketResult>")
		case key == "prod" && s.key != 0:
			w.WriteHeader(s.key)
		case found:
			w.Header().Set("Last-Modified", "Sat, 01 Jan 2000 00:00:00 GMT")
			fmt.Fprint(w, text)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	useEndpoint(t, server.URL)
}

const testUser, testSecret = "tester", "test-secret"

// useEndpoint replaces the AWS settings of whoever runs the test.
func useEndpoint(t *testing.T, url string) {
	t.Helper()
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range map[string]string{
		"HOME": t.TempDir(), "AWS_ENDPOINT_URL": url, "AWS_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_ACCESS_KEY_ID": testUser, "AWS_SECRET_ACCESS_KEY": testSecret,
	} {
		t.Setenv(name, value)
	}
}

// expectRead reads a URL, and wants a part of the error or of "CONTENTS of YEAR".
func expectRead(t *testing.T, url, want string) {
	t.Helper()
	check := func(path string) error {
		if b, _ := os.ReadFile(path); !strings.HasSuffix(string(b), "backup") {
			return errors.New("it is damaged")
		}
		return nil
	}
	var used []byte
	found, err := open(t, url).Read(t.Context(), check, func(path string) error {
		err := check(path)
		if err == nil {
			used, err = os.ReadFile(path)
		}
		return err
	})
	if got := fmt.Sprintf("%s of %d, %v", used, found.Stored.Year(), err); !strings.Contains(got, want) || err != nil && used != nil {
		t.Errorf("%s: got %q, want %q", url, got, want)
	}
}

// INV backup-no-guess.
func TestPlace_keyOrPrefix(t *testing.T) {
	const url, below = "s3://bucket/prod", "prod/belfry-20260101T000000.000Z-a-scheduled.backup"
	const itself, newest = "old backup of 2000", "new backup of 2026"
	key, both := map[string]string{"prod": "old backup"}, map[string]string{"prod": "old backup", below: "new backup"}
	for name, tt := range map[string]struct {
		store     store
		url, want string
	}{
		"nothing":               {store{}, url, "there is no backup"},
		"a key":                 {store{files: key}, url, itself},
		"a damaged key":         {store{files: map[string]string{"prod": "x"}}, url, "it is damaged"},
		"both":                  {store{files: both}, url, below + " (cluster created 1970-01-01T00:00:00Z) is the last below the prefix; to use " + url + " itself"},
		"both, with a slash":    {store{files: both}, url + "/", newest},
		"hidden, no signpost":   {store{files: both, hides: true}, url + "/", "move that file"},
		"a dated key":           {store{files: both, list: 500}, "s3://bucket/" + below, newest},
		"no key":                {store{files: both, key: 404}, url, newest},
		"an empty key":          {store{files: both, key: 200}, url, newest},
		"a forbidden key":       {store{files: both, key: 403}, url, newest},
		"a key that fails":      {store{files: both, key: 501}, url, newest},
		"another file":          {store{files: map[string]string{"prod": "<html>", below: "new backup"}}, url, newest},
		"a list that fails":     {store{files: both, list: 501}, url, "cannot check whether"},
		"a key, list forbidden": {store{files: key, list: 403}, url, itself},
		"list forbidden":        {store{list: 403}, url, "allow s3:ListBucket"},
		"all forbidden":         {store{key: 403, list: 403}, url, "allow s3:GetObject"},
		"a foreign signpost":    {store{files: map[string]string{"prod": "old backup", "prod/" + pointerName: strings.Repeat("x", maxPointerSize+1)}}, url, itself},
	} {
		t.Run(name, func(t *testing.T) {
			tt.store.start(t)
			expectRead(t, tt.url, tt.want)
		})
	}
}

// A key hides the prefix, whether it is saved before the backups below it or, without
// permission to look, after them.
func TestPlace_hiddenPrefix(t *testing.T) {
	const url = "s3://bucket/prod"
	for name, tt := range map[string]struct {
		store store
		saves []string
	}{
		"before": {store{}, []string{url, url + "/"}},
		"after":  {store{key: 403, list: 403}, []string{url + "/", url}},
	} {
		t.Run(name, func(t *testing.T) {
			tt.store.files = map[string]string{}
			tt.store.start(t)
			for _, to := range tt.saves {
				if _, err := open(t, to).Save(t.Context(), source("backup", nil)); err != nil {
					t.Fatal(err)
				}
			}
			store{files: tt.store.files, hides: true}.start(t)
			expectRead(t, url, "name the one that you want: "+url+"/belfry-2")
			expectRead(t, url+"/", "was stored: "+url+"/belfry-2")
		})
	}
}

func TestPlace_Save_prefixAsKey(t *testing.T) {
	s := store{files: map[string]string{}}
	s.start(t)
	if _, err := open(t, "s3://bucket/prod/").Save(t.Context(), source("backup", nil)); err != nil {
		t.Fatal(err)
	}
	if _, err := open(t, "s3://bucket/prod").Save(t.Context(), source("backup", nil)); err == nil || !strings.Contains(err.Error(), "add a slash") || len(s.files) != 1 {
		t.Errorf("%v, and the bucket has %v", err, s.files)
	}
}

// A backup may have gigabytes.
func TestPlace_unlistedKeyIsReadOnce(t *testing.T) {
	store{files: map[string]string{"prod": "backup"}, list: 403}.start(t)
	reads := 0
	count := func(string) error { reads++; return nil }
	if _, err := open(t, "s3://bucket/prod").Read(t.Context(), count, count); err != nil || reads != 1 {
		t.Errorf("read %d times: %v", reads, err)
	}
}
