package certfile

import (
	"bytes"
	"crypto"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"strings"
	"sync"
	"testing"

	"github.com/youmark/pkcs8"

	"software.sslmate.com/src/go-pkcs12"

	"example.com/belfry/fsm/model"
)

var rsaKey = sync.OnceValue(func() *rsa.PrivateKey { return must(rsa.GenerateKey(rand.Reader, 2048)) })

// selfSigned is a certificate of key by itself.
func selfSigned(key crypto.Signer) string {
	return certPEM(certificate(certTemplate("self", 7, true), nil, key.Public(), key))
}

// encryptedPEM is a PKCS#8 key encrypted with the passphrase "secret".
func encryptedPEM(key any, kdf pkcs8.KDFOpts, cipher pkcs8.Cipher) string {
	return pemBlock("ENCRYPTED PRIVATE KEY", must(pkcs8.MarshalPrivateKey(key, []byte("secret"), &pkcs8.Opts{Cipher: cipher, KDFOpts: kdf})))
}

// legacyPEM is a key in the old form with a Proc-Type header.
func legacyPEM(typ string, der []byte) string {
	b := must(x509.EncryptPEMBlock(rand.Reader, typ, der, []byte("secret"), x509.PEMCipherAES256)) //nolint:staticcheck // what old files hold
	return string(pem.EncodeToMemory(b))
}

func TestRead(t *testing.T) {
	t.Parallel()
	f, rk := fixtures(), rsaKey()
	leaf, inter, root := certPEM(f.leaf), certPEM(f.inter), certPEM(f.root)
	pbkdf2 := pkcs8.PBKDF2Opts{SaltSize: 16, IterationCount: 2048, HMACHash: crypto.SHA256}
	scrypt := pkcs8.ScryptOpts{SaltSize: 16, CostParameter: 1 << 14, BlockSize: 8, ParallelizationParameter: 1}
	sec1 := pemBlock("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(f.key)))
	_, edKey, _ := ed25519.GenerateKey(rand.Reader)
	p224, p384 := ecKey(elliptic.P224()), ecKey(elliptic.P384())
	weak := must(rsa.GenerateKey(rand.Reader, 1024)) // made to be refused
	serial := func(bits uint) string {
		tpl := certTemplate("serial", 1, true)
		tpl.SerialNumber = new(big.Int).Sub(new(big.Int).Lsh(big.NewInt(1), bits), big.NewInt(1))
		return certPEM(certificate(tpl, nil, f.key.Public(), f.key))
	}
	strangers := func(n int) string {
		var text strings.Builder
		for i := range n {
			text.WriteString(certPEM(certificate(certTemplate("stranger", int64(i+1), true), nil, edKey.Public(), edKey)))
		}
		return text.String()
	}
	tests := map[string]struct {
		content, passphrase string
		field, says         string // of the refusal
		chain               int    // certificates that come back
	}{
		"pkcs8, in order":           {content: keyPEM(f.key) + leaf + inter + root, chain: 3},
		"out of order":              {content: root + leaf + keyPEM(f.key) + inter, chain: 3},
		"leaf alone":                {content: leaf + keyPEM(f.key), chain: 1},
		"comments and carriage":     {content: strings.ReplaceAll("# the key\n"+keyPEM(f.key)+"\n# leaf: CN=x\n"+leaf+"text\n", "\n", "\r\n"), chain: 1},
		"sec1":                      {content: sec1 + leaf, chain: 1},
		"sec1 with parameters":      {content: pemBlock("EC PARAMETERS", []byte{6, 8, 42, 134, 72, 206, 61, 3, 1, 7}) + sec1 + leaf, chain: 1},
		"pkcs1":                     {content: pemBlock("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rk)) + selfSigned(rk), chain: 1},
		"ed25519":                   {content: keyPEM(edKey) + selfSigned(edKey), chain: 1},
		"p-384":                     {content: keyPEM(p384) + selfSigned(p384), chain: 1},
		"encrypted, pbkdf2":         {content: encryptedPEM(f.key, pbkdf2, pkcs8.AES256CBC) + leaf, passphrase: "secret", chain: 1},
		"encrypted, scrypt":         {content: encryptedPEM(rk, scrypt, pkcs8.AES128CBC) + selfSigned(rk), passphrase: "secret", chain: 1},
		"encrypted, 3des":           {content: encryptedPEM(f.key, pkcs8.PBKDF2Opts{SaltSize: 8, IterationCount: 1, HMACHash: crypto.SHA1}, pkcs8.TripleDESCBC) + leaf, passphrase: "secret", chain: 1},
		"encrypted in the old form": {content: legacyPEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rk)) + selfSigned(rk), passphrase: "secret", chain: 1},
		"passphrase for nothing":    {content: keyPEM(f.key) + leaf, passphrase: "secret", chain: 1},
		"serial of 160 bits":        {content: keyPEM(f.key) + serial(160), chain: 1},
		"each twice":                {content: keyPEM(f.key) + root + leaf + inter + leaf + root + inter, chain: 3},

		"empty":                          {field: MemberContent, says: "no PEM block"},
		"no PEM":                         {content: "hello", field: MemberContent, says: "no PEM block"},
		"DER":                            {content: string(f.leaf), field: MemberContent, says: "no private key"},
		"no key":                         {content: leaf, field: MemberContent, says: "no private key"},
		"no certificate":                 {content: keyPEM(f.key), field: MemberContent, says: "no certificate"},
		"two keys":                       {content: keyPEM(f.key) + keyPEM(f.rootKey) + leaf, field: MemberContent, says: "exactly one private key"},
		"key that does not match any":    {content: keyPEM(f.rootKey) + leaf + inter, field: MemberContent, says: `any of the certificates: "CN=leaf.acme.example`},
		"key of the intermediate":        {content: keyPEM(f.interKey) + leaf + inter, field: MemberContent, says: `key of the certificate authority "CN=inter.acme.example`},
		"gap in the chain":               {content: keyPEM(f.key) + leaf + root, chain: 1},
		"stranger in the chain":          {content: keyPEM(f.key) + leaf + selfSigned(edKey), chain: 1},
		"certificate that is none":       {content: keyPEM(f.key) + leaf + pemBlock("CERTIFICATE", []byte("x")), field: MemberContent, says: "number 2"},
		"key that is none":               {content: pemBlock("PRIVATE KEY", []byte("x")) + leaf, field: MemberContent, says: "private key that cannot be read"},
		"other block":                    {content: keyPEM(f.key) + leaf + pemBlock("PUBLIC KEY", []byte("x")), field: MemberContent, says: "neither a certificate nor a private key"},
		"weak rsa":                       {content: keyPEM(weak) + selfSigned(weak), field: MemberContent, says: `1024 bits: use one of 2048 to 8192 bits, and have the certificate "CN=self.`},
		"p-224":                          {content: keyPEM(p224) + selfSigned(p224), field: MemberContent, says: "less than 256 bits"},
		"x25519":                         {content: keyPEM(must(ecdh.X25519().GenerateKey(rand.Reader))) + leaf, field: MemberContent, says: "not RSA"},
		"serial of 161 bits":             {content: keyPEM(f.key) + serial(161), field: MemberContent, says: "160 bits"},
		"encrypted, no passphrase":       {content: encryptedPEM(f.key, pbkdf2, pkcs8.AES256CBC) + leaf, field: MemberPassphrase, says: "is required"},
		"encrypted, wrong passphrase":    {content: encryptedPEM(f.key, pbkdf2, pkcs8.AES256CBC) + leaf, passphrase: "wrong", field: MemberPassphrase, says: "does not decrypt"},
		"old form, no passphrase":        {content: legacyPEM("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(f.key))) + leaf, field: MemberPassphrase, says: "is required"},
		"old form, wrong passphrase":     {content: legacyPEM("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(f.key))) + leaf, passphrase: "wrong", field: MemberPassphrase, says: "does not decrypt"},
		"passphrase that is too long":    {content: keyPEM(f.key) + leaf, passphrase: strings.Repeat("x", maxPassphrase+1), field: MemberPassphrase, says: "1024 bytes"},
		"encrypted with what we lack":    {content: pemBlock("ENCRYPTED PRIVATE KEY", f.leaf) + leaf, passphrase: "secret", field: MemberContent, says: "unsupported"},
		"key block that is too large":    {content: pemBlock("PRIVATE KEY", make([]byte, maxKeyBytes+1)) + leaf, field: MemberContent, says: "8192 bytes"},
		"one certificate too many":       {content: keyPEM(f.key) + leaf + strangers(maxCertificates), field: MemberContent, says: "at most 32 certificates"},
		"as many as there may be":        {content: keyPEM(f.key) + leaf + leaf + strangers(maxCertificates-1), chain: 1},
		"the key twice":                  {content: keyPEM(f.key) + leaf + keyPEM(f.key), chain: 1},
		"a request":                      {content: keyPEM(f.key) + pemBlock("CERTIFICATE REQUEST", []byte("x")), field: MemberContent, says: "that the authority issued"},
		"negative serial":                {content: keyPEM(f.key) + certPEM(bytes.Replace(f.leaf, []byte{2, 1, 2, 2, 1, 3}, []byte{2, 1, 2, 2, 1, 0x83}, 1)), field: MemberContent, says: `HR", which cannot be read: "negative serial`},
		"passphrase with a line end":     {content: encryptedPEM(f.key, pbkdf2, pkcs8.AES256CBC) + leaf, passphrase: "secret\n", field: MemberPassphrase, says: "line break"},
		"passphrase that was not Base64": {content: encryptedPEM(f.key, pbkdf2, pkcs8.AES256CBC) + leaf, passphrase: "\xb1\xe7", field: MemberPassphrase, says: "in Base64"},
		"one byte too many":              {content: keyPEM(f.key) + leaf + strings.Repeat("#", maxContentBytes), field: MemberContent, says: "65536 bytes"},
		"certificate of a large key":     {content: keyPEM(f.key) + leaf + certPEM(largeRSA(maxRSABits+1)), field: MemberContent, says: "more than 8192 bits"},
		"key cut short":                  {content: keyPEM(f.key)[:60] + "\n" + leaf, field: MemberContent, says: "2 PEM blocks, but only 1 can be read"},
		"byte order mark before":         {content: "\ufeff" + keyPEM(f.key) + leaf, chain: 1},
		"no line end between":            {content: strings.TrimSpace(leaf) + strings.TrimSpace(keyPEM(f.key)), field: MemberContent, says: "on a line of its own"},
		"null bytes and binary before":   {content: "\x00\xff\xfe\n" + keyPEM(f.key), field: MemberContent, says: "no certificate"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			id, err := read(tt.content, tt.passphrase)
			if tt.says != "" {
				checkFieldError(t, err, tt.field, tt.says)
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			checkParsed(t, id, tt.chain)
		})
	}
}

// largeRSA is a certificate whose subject has an RSA key of n bits that no one
// holds; it is signed by the root of the fixture.
func largeRSA(n uint) []byte {
	f := fixtures()
	pub := &rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), int(n-1), 1), E: 65537}
	return certificate(certTemplate("large", 9, true), f.root, pub, f.rootKey)
}

func TestName(t *testing.T) {
	t.Parallel()
	c := must(x509.ParseCertificate(fixtures().leaf))
	if want := `CN=leaf.acme.example,O=Acme\, Ltd.,C=HR`; Name(c.RawSubject) != want {
		t.Errorf("issuedTo %q, want %q", Name(c.RawSubject), want)
	}
	if want := `CN=inter.acme.example,O=Acme\, Ltd.,C=HR`; Name(c.RawIssuer) != want {
		t.Errorf("issuedBy %q, want %q", Name(c.RawIssuer), want)
	}
	for in, want := range map[string]string{
		"": "", "a": "a", " a ": `\ a\ `, "#a": `\#a`, `a"b\c`: `a\"b\\c`, "a+b;<c>": `a\+b\;\<c\>`, "a\xffb": "a?b", " ": `\ `, "  ": `\ \ `,
	} {
		if got := escapeDN(in); got != want {
			t.Errorf("escapeDN(%q) = %q, want %q", in, got, want)
		}
	}
	if got := Name([]byte{1, 2, 3}); got != "" {
		t.Errorf("dn of nonsense = %q", got)
	}
}

func FuzzRead(f *testing.F) {
	x := fixtures()
	leaf := certPEM(x.leaf)
	f.Add([]byte(keyPEM(x.key)+leaf+certPEM(x.inter)+certPEM(x.root)), []byte(""))
	f.Add([]byte(leaf+encryptedPEM(x.key, pkcs8.PBKDF2Opts{SaltSize: 8, IterationCount: 1, HMACHash: crypto.SHA256}, pkcs8.AES128CBC)), []byte("secret"))
	f.Add([]byte(leaf+encryptedPEM(x.key, pkcs8.ScryptOpts{SaltSize: 8, CostParameter: 2, BlockSize: 1, ParallelizationParameter: 1}, pkcs8.TripleDESCBC)), []byte("secret"))
	f.Add([]byte("-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAAA\n-----END EC PRIVATE KEY-----\n"+leaf), []byte("secret"))
	f.Add([]byte("-----BEGIN ENCRYPTED PRIVATE KEY-----\nMAAwAA==\n-----END ENCRYPTED PRIVATE KEY-----\n"+leaf), []byte("x"))
	for _, enc := range []*pkcs12.Encoder{pkcs12.Modern2023, pkcs12.Modern2026, pkcs12.LegacyRC2} {
		f.Add(encode(enc.WithIterations(1), "secret"), []byte("secret"))
	}
	f.Add(encode(pkcs12.Passwordless, ""), []byte(""))
	f.Add(loosened(encode(pkcs12.Passwordless, "")), []byte(""))
	f.Fuzz(func(t *testing.T, content, passphrase []byte) {
		id, err := read(string(content), string(passphrase))
		switch {
		case err != nil && model.CodeOf(err) != model.CodeInvalid:
			t.Errorf("not a refusal: %v", err)
		case err == nil && (len(id.Chain) == 0 || len(id.Chain) > maxChain || !ofKey(id.Chain[0], id.Key)):
			t.Errorf("taken, but not complete: %d certificates", len(id.Chain))
		}
		if _, err := Join(File{"a", content}, File{"b", passphrase}); err != nil && model.CodeOf(err) != model.CodeInvalid {
			t.Errorf("not a refusal of Join: %v", err)
		}
	})
}
