package bucket

import (
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

const processKeys = `{"Version":1,"AccessKeyId":"from-process","SecretAccessKey":"` + canary + `"}`

// issuer answers as STS, SSO and the credentials service of a container do, and as a bucket.
func issuer(w http.ResponseWriter, r *http.Request, body string) {
	const expiry = "2100-01-01T00:00:00Z"
	action, _, _ := strings.Cut(strings.TrimPrefix(body, "Action="), "&")
	switch {
	case strings.Contains(body, "forbidden"):
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>%s</Message></Error></ErrorResponse>", canary)
	case r.Method == http.MethodPost:
		fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>from-%[1]s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"+
			"<SessionToken>session</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>", action, expiry)
	case r.URL.Path == "/container":
		fmt.Fprintf(w, `{"AccessKeyId":"from-container","SecretAccessKey":"s","Token":"session","Expiration":%q}`, expiry)
	case r.URL.Path == "/federation/credentials":
		fmt.Fprint(w, `{"roleCredentials":{"accessKeyId":"from-sso","secretAccessKey":"s","sessionToken":"session","expiration":4102444800000}}`)
	case r.URL.Path == "/garbled":
		fmt.Fprint(w, `{"Expiration":"`+canary+`"}`)
	}
}

func TestBucket_credentials(t *testing.T) {
	s, home := serve(t, issuer), t.TempDir()
	write(t, filepath.Join(home, ".aws/sso/cache", fmt.Sprintf("%x.json", sha1.Sum([]byte("work")))), `{"accessToken":"signed-in","expiresAt":"2100-01-01T00:00:00Z"}`)
	const role, keys = "[default]\nrole_arn = arn:aws:iam::1:role/archive\n", "aws_access_key_id = from-file\naws_secret_access_key = s\n"
	const assumed = "PUT |=from-AssumeRole/|Security-Token: session"
	pod := "AWS_ROLE_ARN=arn:aws:iam::1:role/pod AWS_WEB_IDENTITY_TOKEN_FILE=" + file(t, "pod-token")
	program := file(t, "#!/bin/sh\necho '"+processKeys+"'")
	for name, tt := range map[string]struct {
		env  string
		want []string
	}{
		"web identity":           {pod, []string{"POST |WebIdentityToken=pod-token", "PUT |=from-AssumeRoleWithWebIdentity/"}},
		"a profile before a pod": {pod + " " + keysFile(t, "[default]\n"+keys), []string{"PUT |=from-file/"}},
		"a container": {
			"AWS_CONTAINER_CREDENTIALS_FULL_URI=" + s.URL + "/container AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=" + file(t, "task"),
			[]string{"GET |Authorization: task", "PUT |=from-container/"},
		},
		"SSO": {
			"HOME=" + home + " " + configFile(t, "[default]\nsso_session = work\nsso_account_id = 1\nsso_role_name = r\n[sso-session work]\nsso_region = eu-west-1\nsso_start_url = "+s.URL),
			[]string{"GET |signed-in", "PUT |=from-sso/"},
		},
		"a role": {
			configFile(t, role+"source_profile = base\nexternal_id = shop\n[profile base]\n"+keys),
			[]string{"POST |ExternalId=shop|=from-file/|/eu-west-1/sts/", assumed},
		},
		"a role and its own keys": {configFile(t, role+"source_profile = default\n"+keys), []string{"POST |=from-file/", assumed}},
		"a role without a region": {
			"AWS_REGION= " + configFile(t, role+"source_profile = default\n"+keys),
			[]string{"POST |/us-east-1/sts/", "GET |?location", assumed},
		},
		"a role at the endpoint for all": {"AWS_ENDPOINT_URL_STS= " + configFile(t, role+"source_profile = default\n"+keys), []string{"POST ", assumed}},
		"web identity in a profile": {
			"AWS_ENDPOINT_URL_STS= " + configFile(t, role+"web_identity_token_file = "+file(t, "own-token")),
			[]string{"POST |WebIdentityToken=own-token", "PUT |=from-AssumeRoleWithWebIdentity/"},
		},
		"two roles and a program": {
			"PATH= " + configFile(t, role+"source_profile = a\n[profile a]\nrole_arn = arn:aws:iam::1:role/first\nsource_profile = b\n[profile b]\ncredential_process = \""+program+"\" \"a b\"\n"),
			[]string{"POST |first|=from-process/", "POST |archive|=from-AssumeRole/", assumed},
		},
	} {
		t.Run(name, func(t *testing.T) {
			environment(t, s.URL, noKeys, tt.env)
			b := mustOpen(t, "s3://history")
			s.expect(t)
			for _, want := range [][]string{tt.want, tt.want[len(tt.want)-1:]} { // the second time they are cached
				expectError(t, b.Put(t.Context(), "a", nil), "")
				s.expect(t, want...)
			}
		})
	}
}

// These failures may pass, so they do not keep a node from starting.
func TestBucket_credentialsFail(t *testing.T) {
	s := serve(t, issuer)
	program := func(text string) string {
		return configFile(t, "[default]\ncredential_process = "+file(t, "#!/bin/sh\n"+text)+" "+canary)
	}
	for want, env := range map[string]string{
		`get-caller-identity": the server returned 403 AccessDenied`: configFile(t, "[default]\nrole_arn = forbidden\nsource_profile = default\naws_access_key_id = a\naws_secret_access_key = s\n"),
		"a token without a line end":                                 "AWS_CONTAINER_CREDENTIALS_FULL_URI=" + s.URL + "/container AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=" + file(t, canary+"\n"),
		"no such file":                                               "AWS_ROLE_ARN=a AWS_WEB_IDENTITY_TOKEN_FILE=" + t.TempDir() + "/gone",
		"connection refused":                                         "AWS_CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:1/?" + canary,
		"cannot get credentials from AWS_CONTAINER":                  "AWS_CONTAINER_CREDENTIALS_FULL_URI=" + s.URL + "/garbled",
		"ended with exit status 3":                                   program("echo $1; echo $1 >&2; exit 3"),
		"must print JSON":                                            program("echo $1"),
		"printed more than 1048576":                                  program(fmt.Sprintf("printf '%%%ds' '%s'", maxOutput+1, processKeys)),
		"":                                                           program(fmt.Sprintf("printf '%%%ds' '%s'", maxOutput, processKeys)),
		"names no program that this ":                                configFile(t, "[default]\ncredential_process = "+t.TempDir()+"/gone "+canary),
	} {
		t.Run(want, func(t *testing.T) {
			environment(t, s.URL, noKeys, env)
			expectError(t, mustOpen(t, "s3://history").Put(t.Context(), "a", nil), want)
		})
	}
}

func TestProcess_forms(t *testing.T) {
	s, dir := serve(t, nil), t.TempDir()
	script := "#!/bin/sh\nIFS=,\nprintf '" + `{"AccessKeyId":"a","SecretAccessKey":"s","SessionToken":"[%s]"}` + "' \"$*\"\n"
	plain, spaced := write(t, dir+"/keys", script), write(t, dir+"/my keys", script)
	for line, want := range map[string]string{
		plain:                          "",
		"keys a":                       "a",
		plain + "  a\tb # comment":     "a,b",
		`"` + spaced + `"`:             "",
		`"` + spaced + `" a`:           "a",
		`"` + spaced + `" a "b c"`:     "a,b c",
		`'` + spaced + `' '' 'b c'`:    ",b c",
		plain + ` --name="b c"`:        "--name=b c",
		dir + `/my\ keys b\ c`:         "b c",
		`"` + plain + ` a b"`:          "a,b",
		plain + " $HOME * a&b":         "$HOME,*,a&b",
		plain + " it's":                "it's",
		plain + " a#b 'c;d'":           "a#b,c;d",
		plain + " $HOME/a ~/b":         dir + "/a," + dir + "/b",
		`"` + spaced + `" "${HOME}/a"`: dir + "/a",
		plain + " a | " + plain + " b": "b",
		"~/keys a":                     "a",
	} {
		environment(t, s.URL, noKeys, "HOME="+dir, "PATH="+dir, configFile(t, "[default]\ncredential_process = "+line+"\n"))
		expectError(t, put(t), "")
		s.expect(t, "Security-Token: ["+want+"]\n")
	}
	if got := split(`a DOMAIN\user "b\"c" 'd\'`); !slices.Equal(got, []string{"a", `DOMAIN\user`, `b"c`, `d\`}) {
		t.Errorf("got %q", got)
	}
}

func TestProcess_hangs(t *testing.T) {
	t.Parallel()
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	left := make(chan error, 1)
	go func() { // the FIFO is open for as long as the program's child lives
		child, err := os.Open(fifo)
		cancel()
		if err == nil {
			defer child.Close()
			var text []byte
			if text, err = io.ReadAll(child); len(text) > 0 {
				err = errors.New("the child has outlived the program")
			}
		}
		left <- err
	}()
	_, err := process("sh -c '(sleep 5; echo alive) >" + fifo + " & wait'").Retrieve(ctx)
	expectError(t, err, "did not end within")
	expectError(t, <-left, "")
}

// signedWith reports whether that secret key has signed r.
func signedWith(r *http.Request, secret string) bool {
	at, _ := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	again := r.Clone(r.Context())
	again.Header.Del("Content-Length") // the signer adds it
	err := v4.NewSigner().SignHTTP(r.Context(), aws.Credentials{AccessKeyID: "a", SecretAccessKey: secret}, again, r.Header.Get("X-Amz-Content-Sha256"), "s3", "eu-west-1", at)
	return err == nil && again.Header.Get("Authorization") == r.Header.Get("Authorization")
}

func TestBucket_secretWithComment(t *testing.T) {
	for _, tt := range []struct{ line, secret, want string }{
		{"a#b;c", "a#b;c", ""},
		{"a ; note", "a", ""},
		{"a;note", "a", "a comment needs a space before it"},
	} {
		s := serve(t, func(w http.ResponseWriter, r *http.Request, _ string) {
			if !signedWith(r, tt.secret) {
				refuse(w, http.StatusForbidden, "SignatureDoesNotMatch", "")
			}
		})
		environment(t, s.URL, noKeys, keysFile(t, "[default]\naws_access_key_id = a\naws_secret_access_key = "+tt.line))
		expectError(t, mustOpen(t, "s3://history").Put(t.Context(), "a", []byte("a")), tt.want)
		s.expect(t, "PUT ")
	}
}

func TestBucket_keysRotate(t *testing.T) {
	keys := func(id string) string { return "[default]\naws_secret_access_key = s\naws_access_key_id = " + id }
	environment(t, "http://127.0.0.1:1", noKeys, keysFile(t, keys("old")))
	synctest.Test(t, func(t *testing.T) {
		source := mustOpen(t, "s3://history").server.client.Options().Credentials
		for _, step := range []struct {
			wait time.Duration
			want string
		}{{0, "old"}, {staticKeysTTL - 1, "old"}, {1, "new"}} {
			time.Sleep(step.wait)
			if got, err := source.Retrieve(t.Context()); got.AccessKeyID != step.want || err != nil {
				t.Errorf("after %s: got %q, %v", step.wait, got.AccessKeyID, err)
			}
			write(t, os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), keys("new"))
		}
	})
}
