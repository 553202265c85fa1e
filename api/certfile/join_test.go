package certfile

import (
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

// Files of any form become one upload, and a refusal is at the file that is wrong, whether Join
// finds it or Read.
func TestJoin(t *testing.T) {
	t.Parallel()
	f, rk := fixtures(), rsaKey()
	leaf, key := certPEM(f.leaf), keyPEM(f.key)
	locked := string(must(pkcs8.MarshalPrivateKey(f.key, []byte("secret"), &pkcs8.Opts{Cipher: pkcs8.AES128CBC, KDFOpts: pkcs8.PBKDF2Opts{SaltSize: 8, IterationCount: 1, HMACHash: crypto.SHA256}})))
	p12 := string(must(pkcs12.Modern2023.Encode(f.key, parsed(f.leaf), nil, "secret")))
	windows := func(s string) string {
		return "\ufeffBag Attributes\r\n    friendlyName: shop\r\n" + strings.ReplaceAll(strings.TrimSpace(s), "\n", "\r\n")
	}
	for name, tt := range map[string]struct {
		files       []string // certificate, key, chain
		passphrase  string
		chain       int
		field, says string
	}{
		"PEM":                  {files: []string{leaf, key}, chain: 1},
		"as Windows saves":     {files: []string{windows(leaf), windows(key), windows(certPEM(f.inter))}, chain: 2},
		"DER, PKCS#8":          {files: []string{string(f.leaf), string(must(x509.MarshalPKCS8PrivateKey(f.key))), string(f.inter) + string(f.root)}, chain: 3},
		"DER, SEC1":            {files: []string{leaf, string(must(x509.MarshalECPrivateKey(f.key)))}, chain: 1},
		"DER, PKCS#1":          {files: []string{selfSigned(rk), string(x509.MarshalPKCS1PrivateKey(rk))}, chain: 1},
		"DER, encrypted":       {files: []string{string(f.leaf), locked}, passphrase: "secret", chain: 1},
		"the old form":         {files: []string{leaf, legacyPEM("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(f.key)))}, passphrase: "secret", chain: 1},
		"bare Base64":          {files: []string{base64.StdEncoding.EncodeToString(f.leaf), key}, chain: 1},
		"mixed up":             {files: []string{key, leaf}, chain: 1},
		"one file twice":       {files: []string{leaf + key, leaf + key}, chain: 1},
		"PKCS#12":              {files: []string{p12}, passphrase: "secret", chain: 1},
		"PKCS#12 with a chain": {files: []string{p12, certPEM(f.inter)}, passphrase: "secret", chain: 2},

		"alone, without a key":   {files: []string{leaf}, field: "cert", says: `no private key for the certificate "CN=leaf.`},
		"no key in either":       {files: []string{leaf, certPEM(f.inter)}, field: "key", says: `"CN=leaf.`},
		"no certificate":         {files: []string{key, key}, field: "cert", says: "no certificate"},
		"another key":            {files: []string{certPEM(f.inter) + leaf, keyPEM(rk)}, field: "key", says: `"CN=leaf.`},
		"two keys":               {files: []string{leaf + key, keyPEM(rk)}, field: "key", says: "exactly one"},
		"a key that is none":     {files: []string{leaf, "hello!"}, field: "key", says: "no private key"},
		"a damaged key":          {files: []string{leaf, pemBlock("PRIVATE KEY", []byte("x"))}, field: "key", says: "cannot be read"},
		"a damaged certificate":  {files: []string{leaf[:100], key}, field: "cert", says: "can be read"},
		"a damaged chain":        {files: []string{leaf, key, certPEM([]byte("x"))}, field: "chain", says: "invalid CERTIFICATE"},
		"a chain that is large":  {files: []string{leaf, key, strings.Repeat("#", maxContentBytes+1)}, field: "chain", says: "65536"},
		"a passphrase, not this": {files: []string{leaf, locked}, passphrase: "wrong", field: "secret", says: "does not decrypt"},
	} {
		var files []File
		for i, content := range tt.files {
			files = append(files, File{[]string{"cert", "key", "chain"}[i], []byte(content)})
		}
		u, err := Join(files[0], files[1:]...)
		var id Identity
		if err == nil {
			n := u.Request("c", tt.passphrase)
			id, err = read(string(must(base64.StdEncoding.DecodeString(n.Content))), string(must(base64.StdEncoding.DecodeString(n.Passphrase))))
			err = u.Refusal(err, "secret")
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			switch {
			case tt.says != "":
				checkFieldError(t, err, tt.field, tt.says)
			case err != nil || (u.Encrypted || u.PKCS12) != (tt.passphrase != ""):
				t.Errorf("%v; encrypted: %t, PKCS#12: %t", err, u.Encrypted, u.PKCS12)
			default:
				checkParsed(t, id, tt.chain)
			}
		})
	}
}
