package bucket

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBucket_request(t *testing.T) {
	plain, secure := serve(t, nil), record(t, nil)
	secure.StartTLS()
	ca := file(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	for _, s := range []*recorder{plain, secure} {
		environment(t, s.URL, "AWS_CA_BUNDLE="+ca, "AWS_SESSION_TOKEN=session", "AWS_REQUEST_CHECKSUM_CALCULATION=when_supported")
		for options, want := range map[string]string{
			"":                        "!Encryption",
			"?sse=AES256":             "X-Amz-Server-Side-Encryption: AES256\n|!Kms",
			"?sse-kms-key-id=alias/a": "X-Amz-Server-Side-Encryption: aws:kms\n|Aws-Kms-Key-Id: alias/a\n",
		} {
			expectError(t, mustOpen(t, "s3://history/eu//prod"+options).Put(t.Context(), "date=1/a.gz", []byte("lines")), "")
			s.expect(t, "PUT | /history/eu/prod/date%3D1/a.gz lines\n|Content-Md5: mA2phAnQWMNlZk/36jPdaw==|Content-Type: application/gzip|Content-Length: 5\n|"+
				"=from-variables/|/eu-west-1/s3/|Security-Token: session|!Checksum|!Trailer|!chunked|!Accept-Encoding|!If-None-Match|"+want)
		}
		expectError(t, mustOpen(t, "s3://history").Put(t.Context(), "a", make([]byte, 3<<20)), "")
		s.expect(t, "!Expect")
	}
	environment(t, "", "AWS_ENDPOINT_URL_S3="+secure.URL, configFile(t, "[default]\nca_bundle = "+ca))
	expectError(t, put(t), "")
	environment(t, secure.URL)
	expectError(t, put(t), "certificate signed by unknown authority")
}

func TestBucket_settings(t *testing.T) {
	s := serve(t, nil)
	const wrong, unset = "http://127.0.0.1:1", "AWS_ENDPOINT_URL= AWS_REGION="
	const pair = "aws_access_key_id = from-file\naws_secret_access_key = s\n"
	prod := configFile(t, "[default]\nregion = us-west-2\ns3 =\n  max_queue_size = 1\n[profile prod]\nregion = ap-south-1\nendpoint_url = "+s.URL+"/profile\n") +
		" AWS_PROFILE=prod " + keysFile(t, "[prod]\naws_access_key_id = from-file\naws_secret_access_key = s\n")
	services := configFile(t, "[default]\nendpoint_url = "+wrong+"\nservices = own\n[services own]\ns3 =\n  endpoint_url = "+s.URL+"/services\n")
	profile := func(before, after string) string {
		return unset + " " + configFile(t, before+"[default]\nregion = ap-south-1\nendpoint_url = "+s.URL+"\n"+after)
	}
	for name, tt := range map[string]struct{ env, want string }{
		"variables go first":       {prod, " /history/|=from-variables/|/eu-west-1/s3/"},
		"a profile in both files":  {prod + " " + noKeys + " " + unset, " /profile/history/|=from-file/|/ap-south-1/s3/"},
		"a profile and keys":       {prod + " " + unset, " /profile/history/|=from-variables/|/ap-south-1/s3/"},
		"the endpoint for S3":      {"AWS_ENDPOINT_URL=wrong AWS_ENDPOINT_URL_S3=" + s.URL + "/", " /history/"},
		"an endpoint with a path":  {"AWS_ENDPOINT_URL=" + s.URL + "/storage/v1/s3/", " /storage/v1/s3/history/eu/prod/"},
		"services":                 {services + " AWS_ENDPOINT_URL=", " /services/history/"},
		"a variable over services": {services + " AWS_ENDPOINT_URL_S3=", " /history/"},
		"the default region":       {"AWS_REGION= AWS_DEFAULT_REGION=sa-east-1", "/sa-east-1/s3/"},
		"the region auto":          {"AWS_REGION=auto", "/auto/s3/"},
		"any region":               {"AWS_REGION=Rack_1", "/Rack_1/s3/"},
		"variants of Amazon's":     {"AWS_USE_FIPS_ENDPOINT=true AWS_USE_DUALSTACK_ENDPOINT=true", " /history/"},
		"no home":                  {"HOME=" + os.DevNull, " /history/"},
		"settings without effect":  {profile("", "retry_mode = adaptive\ndefaults_mode = auto\n"), "/ap-south-1/s3/"},
		"keys over a role":         {profile("", "role_arn = a\nsource_profile = default\n"+pair), "=from-variables/|/ap-south-1/s3/"},
		"comments":                 {profile("; a\r\n# b\r\n", "region: ca-west-1 ; near\r\n"), "/ca-west-1/s3/"},
		"no such services":         {profile("", "services = gone\n"), " /history/"},
		"another profile's half":   {noKeys + " " + profile("[profile b]\naws_access_key_id = half\n", pair), "=from-file/"},
		"comments on keys":         {noKeys + " " + profile("", pair+"aws_access_key_id = \"new\" ;note\naws_session_token = t #note\n"), "=new/|Security-Token: t\n"},
		"lines that do not count":  {profile("", "") + " " + keysFile(t, "region = a\n[profile default]\nregion = b\n"), "/ap-south-1/s3/"},
		"[profile default]":        {noKeys + " " + configFile(t, "[profile default]\n") + " " + keysFile(t, "[ default ]\n"+pair), "=from-file/"},
		"in the credentials file":  {profile("", "") + " " + keysFile(t, "[default]\nendpoint_url = "+s.URL+"/keys\n"), " /keys/history/"},
	} {
		t.Run(name, func(t *testing.T) {
			environment(t, s.URL, tt.env)
			expectError(t, put(t), "")
			s.expect(t, tt.want)
		})
	}
}

// These mistakes keep a node from starting.
func TestOpen_errors(t *testing.T) {
	for want, env := range map[string]string{
		"without credentials or a query": "AWS_ENDPOINT_URL=http://key:" + canary + "@127.0.0.1:1",
		"must be a URL such as":          "AWS_ENDPOINT_URL=127.0.0.1:1",
		"must be set together":           "AWS_ACCESS_KEY_ID=",
		"no AWS credentials":             noKeys,
		`no profile "prod"`:              "AWS_PROFILE=prod",
		"contains no PEM certificate":    "AWS_CA_BUNDLE=" + file(t, canary),
		"AWS_CONFIG_FILE: read":          "AWS_CONFIG_FILE=" + t.TempDir(),
		`source_profile "gone"`:          noKeys + " " + configFile(t, "[default]\nrole_arn = a\nsource_profile = gone\n"),
		"AWS_RETRY_MODE":                 "AWS_RETRY_MODE=legacy",
		"retry_mode in the AWS profile":  configFile(t, "[default]\nretry_mode = "+canary),
		"has a byte order mark":          configFile(t, "\ufeff[default]\n"),
		"is UTF-16":                      keysFile(t, "\xff\xfe[\x00"),
		"put a comment on a line":        "AWS_ENDPOINT_URL= " + configFile(t, "[default]\nservices = own\n[services own]\ns3 =\n  endpoint_url = http://127.0.0.1:1/a # ours\n"),
		"both keys must be in one file":  configFile(t, "[default]\naws_access_key_id = a") + " " + keysFile(t, "[default]\naws_secret_access_key = "+canary),
		"need role_arn":                  configFile(t, "[default]\nsource_profile = default\n"),
		"sso_session needs its section":  configFile(t, "[default]\nsso_session = gone\n"),
		"mfa_serial":                     noKeys + " " + configFile(t, "[default]\nrole_arn = a\ncredential_process = a\nmfa_serial = a\n"),
		`"aws configure list"`:           noKeys + " " + configFile(t, "[default]\nrole_arn = a\nsource_profile = default\naws_access_key_id = "+canary+"\n"),
	} {
		t.Run(want, func(t *testing.T) {
			environment(t, "http://127.0.0.1:1", env)
			_, err := open(t, "s3://history")
			expectError(t, err, want)
		})
	}
}

// capture sends the requests of b to a server on loopback, whatever host they name.
func capture(t *testing.T, b *Bucket, answer func(http.ResponseWriter, *http.Request, string)) *recorder {
	t.Helper()
	s := serve(t, answer)
	b.server.transport.DialTLSContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return dial(ctx, network, s.Listener.Addr().String())
	}
	return s
}

func TestBucket_hosts(t *testing.T) {
	const vpce = "bucket.vpce-1a2b3c4d-5e6f.s3.eu-central-2.vpce.amazonaws.com"
	for _, tt := range []struct{ bucket, host, env, want string }{
		{"history", "", "", " history.s3.eu-west-1.amazonaws.com /a "},
		{"history", "s3.example.com", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true", " history.s3.eu-west-1.amazonaws.com /a "},
		{"history", "", configFile(t, "[default]\nservices = gone\n"), " history.s3.eu-west-1.amazonaws.com /a "},
		{"history", "", "AWS_REGION=xx-new-9", " history.s3.xx-new-9.amazonaws.com /a |/xx-new-9/s3/"},
		{"history", "", "AWS_REGION=cn-north-1", " history.s3.cn-north-1.amazonaws.com.cn /a "},
		{"history", "", "AWS_USE_DUALSTACK_ENDPOINT=true", " history.s3.dualstack.eu-west-1.amazonaws.com /a "},
		{"with.dots", "", "", " s3.eu-west-1.amazonaws.com /with.dots/a "},
		{"with.dots", "s3.amazonaws.com", "", " s3.eu-west-1.amazonaws.com /with.dots/a "},
		{"history", "s3.us-east-2.amazonaws.com", "AWS_REGION=", " history.s3.us-east-2.amazonaws.com /a |/us-east-2/s3/"},
		{"history", "s3-fips.us-gov-west-1.amazonaws.com", "AWS_REGION=", " history.s3-fips.us-gov-west-1.amazonaws.com /a |/us-gov-west-1/s3/"},
		{"history", vpce, "AWS_REGION=", " history." + vpce + " /a |/eu-central-2/s3/"},
		{"with.dots", vpce, "AWS_REGION=", " " + vpce + " /with.dots/a "},
		{"history", "op-01.s3-outposts.us-west-2.amazonaws.com", "AWS_REGION=", " /history/a |/us-west-2/s3-outposts/"},
		{"history", "s3-1.elb.us-east-2.amazonaws.com", "", " s3-1.elb.us-east-2.amazonaws.com /history/a "},
		{"history", "storage.googleapis.com", "", " history.storage.googleapis.com /a "},
		{"history", "oss-cn-hangzhou.aliyuncs.com", "", " history.oss-cn-hangzhou.aliyuncs.com /a "},
		{"history", "s3.example.com", "", " s3.example.com /history/a "},
	} {
		t.Run(tt.want, func(t *testing.T) {
			environment(t, strings.TrimSuffix("https://"+tt.host, "https://"), tt.env)
			b := mustOpen(t, "s3://"+tt.bucket)
			s := capture(t, b, nil)
			expectError(t, b.Put(t.Context(), "a", nil), "")
			s.expect(t, tt.want)
		})
	}
}

func TestBucket_region(t *testing.T) {
	const location, right = "GET |?location|/us-east-1/s3/", "PUT |/eu-west-1/s3/"
	inBody := func(w http.ResponseWriter) {
		refuse(w, http.StatusBadRequest, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>")
	}
	inHeader := func(status int, code string) func(http.ResponseWriter) {
		return func(w http.ResponseWriter) {
			w.Header().Set(regionHeader, "eu-west-1")
			w.Header().Set("Location", "https://elsewhere.example.com/")
			refuse(w, status, code, "")
		}
	}
	for name, tt := range map[string]struct {
		env    string
		answer func(http.ResponseWriter) // to requests for other regions
		want   []string
	}{
		"asked":          {"AWS_REGION=", func(w http.ResponseWriter) { fmt.Fprint(w, "<LocationConstraint>EU</LocationConstraint>") }, []string{location, right}},
		"may not ask":    {"AWS_REGION=", inHeader(http.StatusForbidden, "AccessDenied"), []string{location, right}},
		"wrong":          {"AWS_REGION=us-west-2", inBody, []string{"PUT |/us-west-2/s3/", right}},
		"wrong endpoint": {"AWS_ENDPOINT_URL=https://s3.us-west-2.amazonaws.com AWS_REGION=", inHeader(http.StatusTemporaryRedirect, "TemporaryRedirect"), []string{"PUT |.s3.us-west-2.", right + "|.s3.eu-west-1."}},
		"at Amazon":      {"AWS_ENDPOINT_URL= AWS_REGION=us-west-2", inHeader(http.StatusMovedPermanently, "PermanentRedirect"), []string{"PUT |.s3.us-west-2.", right + "|.s3.eu-west-1."}},
	} {
		t.Run(name, func(t *testing.T) {
			environment(t, "https://s3.example.com", tt.env)
			b := mustOpen(t, "s3://history")
			s := capture(t, b, func(w http.ResponseWriter, r *http.Request, _ string) {
				if !strings.Contains(r.Header.Get("Authorization"), "/eu-west-1/") {
					tt.answer(w)
				}
			})
			expectError(t, errors.Join(b.Put(t.Context(), "a", nil), b.Put(t.Context(), "b", nil)), "")
			s.expect(t, append(tt.want, right)...)
		})
	}
	t.Run("a server without regions", func(t *testing.T) {
		s := serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
			if r.Method != http.MethodPut {
				w.WriteHeader(http.StatusNotImplemented)
			}
		})
		environment(t, s.URL, "AWS_REGION=")
		expectError(t, put(t), "")
		s.expect(t, location, "PUT |/us-east-1/s3/")
	})
}

func TestBucket_hangs(t *testing.T) {
	s := serve(t, func(_ http.ResponseWriter, r *http.Request, _ string) { <-r.Context().Done() })
	environment(t, s.URL)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	err := mustOpen(t, "s3://history").Put(ctx, "a", nil)
	expectError(t, err, s.URL+" does not respond")
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

func TestWatched(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer near.Close()
		c, begin := idleTimeoutConn{near}, time.Now()
		go func() { _, _ = io.Copy(io.Discard, far) }()
		time.AfterFunc(stallTimeout-1, func() { _, _ = c.Write([]byte{0}) })
		if _, err := c.Read([]byte{0}); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(begin) != 2*stallTimeout-1 {
			t.Errorf("got %v after %s", err, time.Since(begin))
		}
	})
}

func TestProxy(t *testing.T) {
	t.Setenv("NO_PROXY", "localhost")
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1") // net/http reads it once, and no other test makes it do so
	for url, want := range map[string]bool{"http://s3.example.com": true, "http://169.254.170.2": false, "http://[fd00:ec2::23]": false} {
		if got, err := proxy(httptest.NewRequest(http.MethodGet, url, nil)); (got != nil) != want || err != nil {
			t.Errorf("%s: got %v, %v", url, got, err)
		}
	}
}
