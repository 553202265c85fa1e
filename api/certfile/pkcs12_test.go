package certfile

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"testing"

	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

// forever are iterations that no test would live to see the end of.
const forever = 1<<31 - 1

var oid3DES = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 1, 3}

func parsed(der []byte) *x509.Certificate { return must(x509.ParseCertificate(der)) }

// encode is a file of the fixture in which the leaf is not first.
func encode(enc *pkcs12.Encoder, passphrase string) []byte {
	f := fixtures()
	return must(enc.Encode(f.key, parsed(f.root), []*x509.Certificate{parsed(f.leaf), parsed(f.inter)}, passphrase))
}

// loosened is DER in BER: lengths are indefinite, and long strings of octets in pieces.
func loosened(der []byte) (ber []byte) {
	for len(der) > 0 {
		var v asn1.RawValue
		der = must(asn1.Unmarshal(der, &v))
		switch {
		case v.IsCompound:
			ber = slices.Concat(ber, []byte{v.FullBytes[0], 0x80}, loosened(v.Bytes), []byte{0, 0})
		case (v.Tag == asn1.TagOctetString || v.Class == asn1.ClassContextSpecific) && len(v.Bytes) > 100:
			ber = slices.Concat(ber, []byte{v.FullBytes[0] | 0x20, 0x80}, marshal(v.Bytes[:50]), marshal(v.Bytes[50:]), []byte{0, 0})
		default:
			ber = append(ber, v.FullBytes...)
		}
	}
	return ber
}

// contentsOf are the contents of a file of go-pkcs12: the certificates, then the key.
func contentsOf(der []byte) (contents []typed) {
	var file pfx
	if !unmarshalAll(der, &file) || !unmarshalOctets(file.Contents.Value.Bytes, &contents) {
		panic("no PKCS#12")
	}
	return contents
}

// fileOf is a file without a MAC.
func fileOf(contents ...typed) pfx {
	return pfx{Version: 3, Contents: wrap(oidData, marshal(marshal(contents)))}
}

func inClear(bags ...typed) typed { return wrap(oidData, marshal(marshal(bags))) }

// underAES are bags in a content that the passphrase "secret" opens.
func underAES(bags ...typed) typed {
	opts, iv := pkcs8.PBKDF2Opts{IterationCount: 1, HMACHash: crypto.SHA256}, make([]byte, 16)
	key, params, err := opts.DeriveKey([]byte("secret"), []byte("salt"), 32)
	b := bomb{scheme: oidPBES2, kdf: oidPBKDF2, cipher: oidAES256CBC, params: must(params, err), iv: iv, data: must(pkcs8.AES256CBC.Encrypt(key, iv, marshal(bags)))}
	return must(sealedKey(b.der())).content()
}

// costly is data of nothing, under AES or 3DES.
func costly(old bool, iterations int) encryptedKeyInfo {
	params := pbkdf2Params{Salt: make([]byte, 8), Iterations: iterations}
	info := encryptedKeyInfo{pkix.AlgorithmIdentifier{Algorithm: oid3DES, Parameters: asn1.RawValue{FullBytes: marshal(params)}}, make([]byte, 32)}
	if !old {
		unmarshalAll(bomb{scheme: oidPBES2, kdf: oidPBKDF2, cipher: oidAES256CBC, params: params, iv: make([]byte, 16), data: info.Data}.der(), &info)
	}
	return info
}

func TestRead_pkcs12(t *testing.T) {
	t.Parallel()
	f := fixtures()
	modern, old := encode(pkcs12.Modern2023, "secret"), encode(pkcs12.LegacyRC2, "secret")
	key := wrap(oidShroudedKeyBag, must(pkcs8.MarshalPrivateKey(f.key, []byte("secret"), &pkcs8.Opts{Cipher: pkcs8.AES128CBC, KDFOpts: pkcs8.PBKDF2Opts{SaltSize: 8, IterationCount: 1, HMACHash: crypto.SHA256}})))
	leaf, inter, root := certBag(parsed(f.leaf)), certBag(parsed(f.inter)), certBag(parsed(f.root))
	oldCerts := func(ders ...[]byte) typed {
		var certs []*x509.Certificate
		for _, der := range ders {
			certs = append(certs, parsed(der))
		}
		return contentsOf(must(pkcs12.LegacyDES.EncodeTrustStore(certs, "secret")))[0]
	}
	file := func(contents ...typed) []byte { return marshal(fileOf(contents...)) }
	changed := bytes.Clone(modern)
	changed[len(changed)/2] ^= 1
	var sha384 pfx
	unmarshalAll(modern, &sha384)
	sha384.MAC.Digest.Algorithm.Algorithm = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 2}
	parts := func(n int) []byte {
		return file(append(slices.Repeat([]typed{inClear()}, n-1), inClear(key, leaf, inter, root))...)
	}
	for name, tt := range map[string]struct {
		file        []byte
		passphrase  string
		field, says string
	}{
		"AES":                         {file: modern, passphrase: "secret"},
		"PBMAC1":                      {file: encode(pkcs12.Modern2026, "secret"), passphrase: "secret"},
		"3DES":                        {file: encode(pkcs12.LegacyDES, "secret"), passphrase: "secret"},
		"RC2":                         {file: old, passphrase: "secret"},
		"empty passphrase":            {file: encode(pkcs12.Modern2023, "")},
		"empty passphrase, RC2":       {file: encode(pkcs12.LegacyRC2, "")},
		"not encrypted":               {file: encode(pkcs12.Passwordless, "")},
		"not encrypted, a passphrase": {file: encode(pkcs12.Passwordless, ""), passphrase: "secret"},
		"not ASCII":                   {file: encode(pkcs12.Modern2023, "Šifra 密码"), passphrase: "Šifra 密码"},
		"not ASCII, long, RC2":        {file: encode(pkcs12.LegacyRC2, "a passphrase of more than one block: Šifra"), passphrase: "a passphrase of more than one block: Šifra"},
		"not ASCII, of OpenSSL 1.0":   {file: encode(pkcs12.LegacyRC2, "grÃ¼n"), passphrase: "grün"},
		"Latin-1":                     {file: encode(pkcs12.Modern2023, "grün"), passphrase: "gr\xfcn"},
		"BER":                         {file: loosened(modern), passphrase: "secret"},
		"BER inside":                  {file: withMAC(loosened(marshal(contentsOf(encode(pkcs12.LegacyRC2, "")))), []byte{0, 0})},
		"a line end behind it":        {file: append(bytes.Clone(modern), '\n'), passphrase: "secret"},
		"in Base64":                   {file: []byte(base64.StdEncoding.EncodeToString(modern) + "\r\n"), passphrase: "secret"},
		"in PEM":                      {file: []byte(pemBlock(typePKCS12, modern)), passphrase: "secret"},
		"the issuers beside it":       {file: []byte(certPEM(f.root) + pemBlock(typePKCS12, file(inClear(key, leaf))) + certPEM(f.inter)), passphrase: "secret"},
		"a content for each":          {file: file(oldCerts(f.root), underAES(inter), oldCerts(f.leaf), inClear(key)), passphrase: "secret"},
		"the key among certificates":  {file: file(underAES(leaf, key, inter, root)), passphrase: "secret"},
		"other bags":                  {file: file(inClear(wrap(oidData, marshal(1)), key, leaf, inter, root)), passphrase: "secret"},
		"as many parts as may be":     {file: parts(maxContents), passphrase: "secret"},

		"one part too many":        {parts(maxContents + 1), "secret", MemberContent, "more than 33 parts"},
		"no passphrase":            {modern, "", MemberPassphrase, "is required"},
		"wrong passphrase":         {modern, "wrong", MemberPassphrase, "does not decrypt the PKCS#12 file"},
		"wrong passphrase, RC2":    {old, "wrong", MemberPassphrase, "does not decrypt"},
		"wrong passphrase, no MAC": {file(contentsOf(modern)...), "wrong", MemberPassphrase, "does not decrypt"},
		"an emoji":                 {modern, "🔔", MemberPassphrase, "another passphrase"},
		"a bit changed":            {changed, "secret", MemberPassphrase, "does not decrypt"},
		"cut short":                {modern[:len(modern)/2], "secret", MemberContent, "PKCS#12 file that cannot be read"},
		"another MAC":              {marshal(sha384), "secret", MemberContent, "unsupported MAC"},
		"a trust store":            {must(pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{parsed(f.root)}, "secret")), "secret", MemberContent, "no private key"},
		"a key alone":              {file(inClear(key)), "secret", MemberContent, "no certificate"},
		"two keys":                 {file(inClear(key, leaf), underAES(key)), "secret", MemberContent, "exactly one private key"},
		"the key of another":       {file(inClear(key, inter)), "secret", MemberContent, `"CN=inter.acme.example`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			id, err := read(string(tt.file), tt.passphrase)
			switch {
			case tt.says != "":
				checkFieldError(t, err, tt.field, tt.says)
			case err != nil:
				t.Error(err)
			default:
				checkParsed(t, id, 3)
			}
		})
	}
}

// INV api-decrypt-bounded: wherever a derivation stands in a file, it is refused before it is made.
func TestRead_pkcs12Work(t *testing.T) {
	t.Parallel()
	withDigest := func(a pkix.AlgorithmIdentifier, n int) pfx {
		file := fileOf()
		file.MAC = macData{Digest: encryptedKeyInfo{a, make([]byte, 32)}, Salt: make([]byte, 8), Iterations: n}
		return file
	}
	content := func(old bool, n int) typed { return sealed{encryptedKeyInfo: costly(old, n)}.content() }
	key := func(old bool, n int) typed { return wrap(oidShroudedKeyBag, marshal(costly(old, n))) }
	for name, file := range map[string]func(n int) pfx{
		"MAC": func(n int) pfx { return withDigest(pkix.AlgorithmIdentifier{Algorithm: oidSHA256}, n) },
		"PBMAC1": func(n int) pfx {
			kdf := pkix.AlgorithmIdentifier{Algorithm: oidPBKDF2, Parameters: asn1.RawValue{FullBytes: marshal(pbkdf2Params{Iterations: n, KeyLength: 32})}}
			params := marshal(pbes2Params{kdf, pkix.AlgorithmIdentifier{Algorithm: oidHMACSHA256}})
			return withDigest(pkix.AlgorithmIdentifier{Algorithm: oidPBMAC1, Parameters: asn1.RawValue{FullBytes: params}}, 1)
		},
		"content, AES":  func(n int) pfx { return fileOf(content(false, n)) },
		"content, 3DES": func(n int) pfx { return fileOf(content(true, n)) },
		"key, AES":      func(n int) pfx { return fileOf(inClear(key(false, n))) },
		"key, 3DES":     func(n int) pfx { return fileOf(inClear(key(true, n))) },
	} {
		if s := (store{reader: new(Reader)}); s.read(file(maxIterations)) != nil || s.iterations != maxIterations {
			t.Errorf("%s at the limit is refused, or counts as %d", name, s.iterations)
		}
		for _, n := range []int{maxIterations + 1, forever, -1} {
			_, err := read(string(marshal(file(n))), "secret")
			checkFieldError(t, err, MemberContent, "at most 1000000 iterations")
		}
	}

	// A key inside a content is seen only after that is decrypted. Without a certificate it is not opened.
	_, err := read(string(marshal(fileOf(underAES(key(false, maxIterations))))), "secret")
	checkFieldError(t, err, MemberContent, "no certificate")
	leaf := certBag(parsed(fixtures().leaf))
	for _, n := range []int{maxIterations + 1, forever} {
		_, err = read(string(marshal(fileOf(underAES(leaf, key(true, n))))), "secret")
		checkFieldError(t, err, MemberContent, "at most 1000000 iterations")
	}

	full := slices.Repeat([]typed{content(false, maxIterations)}, maxFileIterations/maxIterations)
	_, err = read(string(marshal(fileOf(append(full, inClear(key(false, 1)))...))), "secret")
	checkFieldError(t, err, MemberContent, "at most 5000000 iterations in all")
	var r Reader
	for range maxRequestIterations / maxFileIterations {
		if s := (store{reader: &r}); s.read(fileOf(full...)) != nil {
			t.Fatal("a file at the limit is refused")
		}
	}
	_, err = r.Read(marshal(fileOf(content(false, 1))), []byte("secret"), today)
	checkFieldError(t, err, MemberContent, "with the other PKCS#12 files")
}

// INV api-decrypt-bounded: a key under an old cipher, where it cannot be seen, is never opened.
func TestRead_pkcs12KeyUnderOldCipher(t *testing.T) {
	t.Parallel()
	// 3DES with the passphrase "secret", the salt of costly and one iteration, whose key and IV are of
	// "openssl kdf ... PKCS12KDF".
	key, iv := must(hex.DecodeString("0FBE64350D4AE4EBBF623D5909ECE59FEB29163C259D07C9")), must(hex.DecodeString("DF25D3C322E8F2D8"))
	hide := func(bags ...typed) typed {
		info := costly(true, 1)
		info.Data = must(pkcs8.TripleDESCBC.Encrypt(key, iv, marshal(bags)))
		return sealed{encryptedKeyInfo: info}.content()
	}
	f := fixtures()
	leaf, good, slow := certBag(parsed(f.leaf)), wrap(oidKeyBag, must(x509.MarshalPKCS8PrivateKey(f.key))), wrap(oidShroudedKeyBag, marshal(costly(true, forever)))
	if _, err := read(string(marshal(fileOf(hide(leaf), inClear(good)))), "secret"); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		file pfx
		says string
	}{
		{fileOf(hide(leaf, slow)), "under an old cipher"},
		{fileOf(hide(leaf, slow), inClear(good)), "exactly one private key"},
		{fileOf(hide(leaf), hide(slow), inClear(good)), "exactly one private key"},
	} {
		_, err := read(string(marshal(tt.file)), "secret")
		checkFieldError(t, err, MemberContent, tt.says)
	}
}

// A PKCS#8 key may have a cipher of PKCS#12, as Java and old GnuTLS write it.
func TestRead_keyWithOldCipher(t *testing.T) {
	t.Parallel()
	var bags []typed
	unmarshalOctets(contentsOf(encode(pkcs12.LegacyDES, "secret"))[1].Value.Bytes, &bags)
	content := pemBlock(typeEncryptedKey, bags[0].Value.Bytes) + certPEM(fixtures().leaf)
	if _, err := read(content, "secret"); err != nil {
		t.Error(err)
	}
	_, err := read(content, "wrong")
	checkFieldError(t, err, MemberPassphrase, "does not decrypt the private key")
}
