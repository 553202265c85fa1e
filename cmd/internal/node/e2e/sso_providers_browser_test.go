//go:build browser

package e2e

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// The secret of the client at the real providers, and the password of their people.
const staffSecret, staffPassword = "CANARY-secret_of.belfry", "the password of all"

// providerSite is where a real provider listens. Its host is another site than the console's.
type providerSite struct {
	port, cert, key, redirect string
	files                     nodetest.PEMFiles
	// client trusts it, and keeps its cookies.
	client *http.Client
}

func (s providerSite) origin() string { return "https://localhost:" + s.port }

func newProviderSite(t *testing.T, redirect string) (s providerSite, caFile string) {
	t.Helper()
	s.files, s.redirect = nodetest.PEMFiles{TB: t, Dir: t.TempDir()}, redirect
	_, s.port, _ = net.SplitHostPort(dispatchtest.ReserveAddress(t))
	ca, roots := dispatchtest.NewCA(t), x509.NewCertPool()
	s.cert, s.key = s.files.Pair("provider", ca.Server(t, "localhost"))
	roots.AddCert(ca.Certificate())
	jar, _ := cookiejar.New(nil) // fails for no options
	s.client = &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	return s, s.files.File("ca.pem", nodetest.CertPEM(ca.Certificate()))
}

// call returns the status and the body of a request, or 0 and the error.
func (s providerSite) call(t *testing.T, method, path string, body any) (int, string) {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	req, err := http.NewRequestWithContext(t.Context(), method, s.origin()+path, bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := s.client.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	text, _ = io.ReadAll(resp.Body) // only for the message
	return resp.StatusCode, string(text)
}

// realProvider knows ana of the group operations, and eve, whose address bo@example.com is not verified.
type realProvider struct {
	issuerPath string
	// scopes are those that release the groups.
	scopes []string
	// ana is her display name.
	ana   string
	start func(*testing.T, *nodetest.Cluster, providerSite)
	// logIn passes the provider's pages.
	logIn func(h *browsertest.Hands, name string)
}

var realProviders = map[string]realProvider{
	"oidc-provider": {scopes: []string{"groups"}, ana: "ana@example.com", start: startOIDCProvider, logIn: func(h *browsertest.Hands, name string) {
		h.Fill("#username", name)
		h.Press("#loginbut")
	}},
	"glewlwyd": {issuerPath: "/api/oidc", ana: "ana", start: startGlewlwyd, logIn: func(h *browsertest.Hands, name string) {
		h.Fill("#username", name)
		h.Fill("#password", staffPassword)
		h.Press("#loginbut")
		h.Press(`button[title="Continue to client application"]`)
	}},
}

func startOIDCProvider(t *testing.T, c *nodetest.Cluster, s providerSite) {
	t.Helper()
	runProxy(t, "node", "testdata/staff_provider.mjs", installed(t, "oidc"), s.port, s.cert, s.key, s.redirect, staffSecret)
	c.Eventually("oidc-provider answers", func() bool {
		status, _ := s.call(t, http.MethodGet, "/jwks", nil)
		return status != 0
	})
}

const glewlwydSettings = `port=PORT
bind_address="127.0.0.1"
external_url="https://localhost:PORT"
login_url="login.html"
api_prefix="api"
static_files_path="DIR/pages/"
log_mode="console"
log_level="WARNING"
cookie_secure=1
admin_scope="g_admin"
profile_scope="g_profile"
user_module_path="ROOT/usr/lib/glewlwyd/user"
client_module_path="ROOT/usr/lib/glewlwyd/client"
user_auth_scheme_module_path="ROOT/usr/lib/glewlwyd/scheme"
plugin_module_path="ROOT/usr/lib/glewlwyd/plugin"
use_secure_connection=true
secure_connection_key_file="KEY"
secure_connection_pem_file="CERT"
hash_algorithm="SHA512"
database={type="sqlite3"; path="DIR/glewlwyd.db"}
static_files_mime_types=({extension=".html"; mime_type="text/html"}, {extension=".css"; mime_type="text/css"},
  {extension=".js"; mime_type="application/javascript"}, {extension=".json"; mime_type="application/json"})
`

func startGlewlwyd(t *testing.T, c *nodetest.Cluster, s providerSite) {
	t.Helper()
	root := filepath.Dir(installed(t, "glewlwyd"))
	if out, err := exec.CommandContext(t.Context(), installed(t, "python3"), "testdata/glewlwyd_files.py", root, s.files.Dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	settings := strings.NewReplacer("PORT", s.port, "DIR", s.files.Dir, "ROOT", root, "KEY", s.key, "CERT", s.cert).Replace(glewlwydSettings)
	runProxy(t, "glewlwyd", "--config-file="+s.files.File("glewlwyd.conf", settings))
	type object = map[string]any
	c.Eventually("the packaged administrator signs in to glewlwyd", func() bool {
		status, _ := s.call(t, http.MethodPost, "/api/auth/", object{"username": "admin", "password": "password"})
		return status == http.StatusOK
	})
	must := func(method, path string, body any) {
		t.Helper()
		if status, said := s.call(t, method, "/api"+path, body); status != http.StatusOK {
			t.Fatalf("%s %s: %d %s", method, path, status, said)
		}
	}
	private, public := signingKeys(t)
	must(http.MethodPut, "/mod/user/database", object{"module": "database", "name": "database", "order_rank": 0, "parameters": object{
		"use-glewlwyd-connection": true, "data-format": object{"groups": object{"multiple": true, "read": true, "write": true, "profile-read": true}},
	}})
	must(http.MethodPut, "/mod/user/database/reset", nil)
	must(http.MethodPost, "/mod/plugin/", object{"module": "oidc", "name": "oidc", "parameters": object{
		"iss": s.origin() + "/api/oidc", "jwt-type": "rsa", "jwt-key-size": "256", "key": private, "cert": public, "jwks-show": true,
		"access-token-duration": 600, "refresh-token-duration": 600, "code-duration": 600, "refresh-token-rolling": false, "allow-non-oidc": false,
		"auth-type-code-enabled": true, "auth-type-token-enabled": false, "auth-type-id-token-enabled": true, "auth-type-none-enabled": false,
		"auth-type-password-enabled": false, "auth-type-client-enabled": false, "auth-type-refresh-enabled": false,
		"pkce-allowed": true, "pkce-required": true, "subject-type": "public", "name-claim": "no", "email-claim": "mandatory",
		"claims": []object{{"name": "groups", "user-property": "groups", "mandatory": true}, {"name": "preferred_username", "user-property": "username", "mandatory": true}},
	}})
	must(http.MethodPost, "/client/", object{
		"client_id": "belfry", "name": "belfry", "confidential": true, "password": staffSecret, "enabled": true, "scope": []string{},
		"redirect_uri": []string{s.redirect}, "authorization_type": []string{"code"}, "token_endpoint_auth_method": []string{"client_secret_basic"},
	})
	for name, more := range map[string][2]string{"ana": {"ana@example.com", "operations"}, "eve": {"bo@example.com", "everybody"}} {
		must(http.MethodPost, "/user/", object{"username": name, "password": staffPassword, "email": more[0], "groups": []string{more[1]}, "scope": []string{"openid", "g_profile"}, "enabled": true})
	}
	for _, name := range []string{"ana", "eve"} { // they have agreed before
		must(http.MethodPost, "/auth/", object{"username": name, "password": staffPassword})
		must(http.MethodPut, "/auth/grant/belfry", object{"scope": "openid"})
	}
}

// signingKeys returns a new RSA key and its public part as PEM.
func signingKeys(t *testing.T) (private, public string) {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})), string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}
