package certfile

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"software.sslmate.com/src/go-pkcs12"

	"example.com/belfry/fsm/model"
)

const (
	// maxFileIterations bounds all derivations of a file together. GnuTLS takes 600,000 for the MAC,
	// for the key and for each certificate.
	maxFileIterations = 5 * maxIterations
	// maxRequestIterations bounds those of all files of a configuration.
	maxRequestIterations = 5 * maxFileIterations
	// maxContents is one for the key and one for each certificate.
	maxContents = 1 + maxCertificates
)

// The names of RFC 7292 and RFC 9579.
var (
	oidData            = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidEncryptedData   = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 6}
	oidKeyBag          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 1}
	oidShroudedKeyBag  = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 2}
	oidCertBag         = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 3}
	oidX509Certificate = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 22, 1}
	oidPBMAC1          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 14}
	oidSHA1            = asn1.ObjectIdentifier{1, 3, 14, 3, 2, 26}
	oidSHA256          = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 1}
	oidSHA512          = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 3}
)

var errPassphrase = errors.New("the passphrase is wrong")

type (
	pfx struct {
		Version  int
		Contents typed
		MAC      macData `asn1:"optional"`
	}
	// typed is a ContentInfo, a SafeBag without its attributes, or a CertBag.
	typed struct {
		Type  asn1.ObjectIdentifier
		Value asn1.RawValue `asn1:"tag:0,explicit"`
	}
	macData struct {
		Digest     encryptedKeyInfo // a DigestInfo has the same form
		Salt       []byte
		Iterations int `asn1:"optional,default:1"`
	}
	encryptedData struct {
		Version int
		Content struct {
			Type      asn1.ObjectIdentifier
			Algorithm pkix.AlgorithmIdentifier
			Data      asn1.RawValue
		}
	}
)

// store is a PKCS#12 file taken apart. go-pkcs12 derives keys with whatever numbers it finds, also
// in what it has just decrypted, and reads only DER with two contents at most. So it is handed
// files that are made of parts which were checked.
type store struct {
	keys, certs []typed // bags
	encrypted   []sealed
	iterations  int
	reader      *Reader
}

// openPKCS12 gives the key and the certificates of a file, and those that came beside it.
func (r *Reader) openPKCS12(ber, passphrase []byte, beside []*x509.Certificate) (any, []*x509.Certificate, error) {
	var file pfx
	if !unmarshalBER(ber, &file) || file.Version != 3 {
		return nil, nil, errDamaged()
	}
	s := store{reader: r}
	if err := s.read(file); err != nil {
		return nil, nil, err
	}
	for _, c := range beside {
		s.certs = append(s.certs, certBag(c))
	}
	if strings.ContainsFunc(string(passphrase), func(r rune) bool { return utf16.RuneLen(r) > 1 }) {
		return nil, nil, model.Invalid(MemberPassphrase, "has a character that PKCS#12 does not support, such as an emoji: export the file with another passphrase")
	}
	var key any
	var certs []*x509.Certificate
	text, err := spelling(file, passphrase)
	if err == nil {
		key, certs, err = s.open(text)
	}
	switch {
	case !errors.Is(err, errPassphrase):
		return key, certs, err
	case len(passphrase) == 0:
		return nil, nil, model.Invalid(MemberPassphrase, "is required because the PKCS#12 file is encrypted")
	}
	return nil, nil, wrongPassphrase("the PKCS#12 file", passphrase)
}

// read takes what can be seen without the passphrase.
//
// INV api-decrypt-bounded: every derivation is counted before the first one is made.
func (s *store) read(file pfx) error {
	var contents []typed
	if !file.Contents.Type.Equal(oidData) {
		return errEncryption()
	}
	if !unmarshalOctets(file.Contents.Value.Bytes, &contents) {
		return errDamaged()
	}
	if len(contents) > maxContents {
		return refuse("is a PKCS#12 file of more than %d parts: export only the key and its chain", maxContents)
	}
	if err := s.spend(checkMAC(file.MAC)); err != nil {
		return err
	}
	for _, c := range contents {
		var bags []typed
		var e encryptedData
		var err error
		switch {
		case c.Type.Equal(oidData) && unmarshalOctets(c.Value.Bytes, &bags):
			err = s.take(bags)
		case c.Type.Equal(oidEncryptedData) && unmarshalAll(c.Value.Bytes, &e):
			var x sealed
			x, err = checkEncryption(encryptedKeyInfo{e.Content.Algorithm, joined(e.Content.Data)})
			s.encrypted, err = append(s.encrypted, x), s.spend(x.iterations, err)
		default:
			err = errDamaged()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// take keeps the bags of certificates and that of the key.
func (s *store) take(bags []typed) error {
	for _, b := range bags {
		switch {
		case b.Type.Equal(oidCertBag):
			var cert typed
			var der []byte
			if !unmarshalAll(b.Value.Bytes, &cert) || !unmarshalAll(cert.Value.Bytes, &der) {
				return errDamaged()
			}
			if _, err := parseCertificate(der, len(s.certs)+1); err != nil {
				return err
			}
			s.certs = append(s.certs, b)
			continue
		case b.Type.Equal(oidShroudedKeyBag):
			x, err := sealedKey(b.Value.Bytes)
			if err := s.spend(x.iterations, err); err != nil {
				return err
			}
		case !b.Type.Equal(oidKeyBag):
			continue
		}
		if s.keys = append(s.keys, b); len(s.keys) > 1 {
			return errTwoKeys()
		}
		if len(b.Value.Bytes) > maxKeyBytes {
			return refuse("contains a private key of more than %d bytes", maxKeyBytes)
		}
	}
	return nil
}

// spend counts a derivation that was checked, unless the check has failed.
func (s *store) spend(iterations int, err error) error {
	if err != nil {
		return err
	}
	s.iterations += iterations
	s.reader.iterations += iterations
	switch {
	case s.iterations > maxFileIterations:
		return refuse("is encrypted with key derivations that are too expensive together: export it with at most %d iterations in all", maxFileIterations)
	case s.reader.iterations > maxRequestIterations:
		return refuse("is too expensive to decrypt with the other PKCS#12 files, which may take %d iterations in all: omit the content of existing certificates", maxRequestIterations)
	}
	return nil
}

// checkMAC gives the iterations of a MAC that go-pkcs12 can verify, or 0 if there is none.
func checkMAC(m macData) (int, error) {
	const minKey, maxKey = 20, 64 // of PBMAC1
	var params pbes2Params
	switch a := m.Digest.Algorithm; {
	case len(a.Algorithm) == 0:
		return 0, nil
	case slices.ContainsFunc([]asn1.ObjectIdentifier{oidSHA1, oidSHA256, oidSHA512}, a.Algorithm.Equal):
		return m.Iterations, checkWork(m.Salt, m.Iterations)
	case a.Algorithm.Equal(oidPBMAC1) && unmarshalAll(a.Parameters.FullBytes, &params) && params.KDF.Algorithm.Equal(oidPBKDF2):
		p, err := checkPBKDF2(params.KDF.Parameters.FullBytes)
		if err != nil || hmacs[params.Cipher.Algorithm.String()] != 0 && p.KeyLength >= minKey && p.KeyLength <= maxKey {
			return p.Iterations, err
		}
	}
	return 0, refuse("has an unsupported MAC: export it again with SHA-256, as OpenSSL 3 does by default")
}

// spelling is the passphrase in the form that the MAC was made with. OpenSSL 1.0 took each byte
// for a character.
func spelling(file pfx, passphrase []byte) (string, error) {
	var bytewise []rune
	for _, b := range passphrase {
		bytewise = append(bytewise, rune(b))
	}
	forms := slices.Compact([]string{string(passphrase), string(bytewise)})
	if !utf8.Valid(passphrase) {
		forms = forms[1:]
	}
	if len(file.MAC.Digest.Algorithm.Algorithm) == 0 {
		return forms[0], nil
	}
	for _, text := range forms {
		// It verifies the MAC first and opens no key. That this is no trust store comes after.
		if _, err := pkcs12.DecodeTrustStore(marshal(file), text); !errors.Is(err, pkcs12.ErrIncorrectPassword) {
			return text, nil
		}
	}
	return "", errPassphrase
}

// open decrypts. Contents with PBES2 are looked into first, as a key in them has a derivation of
// its own. Those with old ciphers go to go-pkcs12 behind the key: it refuses a second one unopened.
func (s *store) open(passphrase string) (key any, certs []*x509.Certificate, err error) {
	var old []typed
	for _, x := range s.encrypted {
		if x.derive == nil {
			old = append(old, x.content())
			continue
		}
		var bags []typed
		if der, err := x.decrypt(passphrase); err != nil || !unmarshalAll(der, &bags) {
			return nil, nil, errPassphrase
		}
		if err := s.take(bags); err != nil {
			return nil, nil, err
		}
	}
	switch {
	case len(s.keys) == 0 && len(old) > 0:
		return nil, nil, refuse("contains no private key, or has it among the certificates under an old cipher: export it again with the key, and with AES")
	case len(s.keys) == 0:
		return nil, nil, refuse("contains no private key: export it again with the key")
	case len(s.certs)+len(old) == 0:
		return nil, nil, errNoCertificate()
	}
	first := min(1, len(old))
	if key, certs, err = decode(slices.Concat(s.keys, s.certs), old[:first], passphrase); err != nil {
		return nil, nil, err
	}
	for _, content := range old[first:] {
		der, _ := x509.MarshalPKCS8PrivateKey(key) // it was read of that form
		_, more, err := decode([]typed{wrap(oidKeyBag, der), certBag(certs[0])}, []typed{content}, passphrase)
		if err != nil {
			return nil, nil, err
		}
		certs = append(certs, more[1:]...)
	}
	return key, certs, nil
}

// openOldKey decrypts a PKCS#8 key that was checked and has one of the old ciphers.
func openOldKey(der []byte, cert *x509.Certificate, passphrase string) (any, error) {
	key, _, err := decode([]typed{wrap(oidShroudedKeyBag, der), certBag(cert)}, nil, passphrase)
	return key, err
}

// decode has go-pkcs12 read a file of bags and, behind them, encrypted contents.
func decode(bags, contents []typed, passphrase string) (key any, certs []*x509.Certificate, err error) {
	body := marshal(append([]typed{wrap(oidData, marshal(marshal(bags)))}, contents...))
	var bmp []byte
	for _, u := range utf16.Encode([]rune(passphrase + "\x00")) {
		bmp = binary.BigEndian.AppendUint16(bmp, u)
	}
	key, first, others, err := pkcs12.DecodeChain(withMAC(body, bmp), passphrase)
	if err != nil && passphrase == "" && strings.Contains(err.Error(), "decrypt") {
		// Some programs leave out the zero at its end, which go-pkcs12 learns from the MAC.
		key, first, others, err = pkcs12.DecodeChain(withMAC(body, nil), "")
	}
	if err == nil {
		return key, append([]*x509.Certificate{first}, others...), nil
	}
	// Its errors about keys have no types.
	switch text := err.Error(); {
	case strings.Contains(text, "exactly one key"):
		return nil, nil, errTwoKeys()
	case strings.Contains(text, "is not supported"):
		return nil, nil, errEncryption()
	case strings.Contains(text, "x509: "):
		return nil, nil, refuse("contains a key or a certificate that cannot be read: %.200q", text[strings.Index(text, "x509: ")+len("x509: "):])
	case strings.Contains(text, "decrypt"):
		return nil, nil, errPassphrase
	}
	return nil, nil, errDamaged()
}

// withMAC makes a file of contents, as go-pkcs12 takes a passphrase only with a MAC. Without salt
// and with one iteration its key is one hash (RFC 7292, appendix B.2).
func withMAC(contents, bmp []byte) []byte {
	const block, macID = sha256.BlockSize, 3
	key := sha256.Sum256(append(bytes.Repeat([]byte{macID}, block), bytes.Repeat(bmp, block)[:(len(bmp)+block-1)/block*block]...))
	mac := hmac.New(sha256.New, key[:])
	mac.Write(contents)
	return marshal(pfx{3, wrap(oidData, marshal(contents)), macData{Digest: encryptedKeyInfo{pkix.AlgorithmIdentifier{Algorithm: oidSHA256}, mac.Sum(nil)}, Iterations: 1}})
}

// content is the data as an encrypted content of a file.
func (s sealed) content() typed {
	var e encryptedData
	e.Content.Type, e.Content.Algorithm, e.Content.Data = oidData, s.Algorithm, asn1.RawValue{Class: asn1.ClassContextSpecific, Bytes: s.Data}
	return wrap(oidEncryptedData, marshal(e))
}

func certBag(c *x509.Certificate) typed {
	return wrap(oidCertBag, marshal(wrap(oidX509Certificate, marshal(c.Raw))))
}

func wrap(oid asn1.ObjectIdentifier, der []byte) typed {
	return typed{oid, asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true, Bytes: der}}
}

// joined are the bytes of an OCTET STRING with another tag, which may be in pieces.
func joined(v asn1.RawValue) (data []byte) {
	if !v.IsCompound {
		return v.Bytes
	}
	der, _ := model.DefiniteDER(marshal(asn1.RawValue{Tag: asn1.TagOctetString, IsCompound: true, Bytes: v.Bytes}))
	if !unmarshalAll(der, &data) {
		return nil
	}
	return data
}

func marshal(v any) []byte {
	der, _ := asn1.Marshal(v) // what cannot be written is nothing, which its reader refuses
	return der
}

func unmarshalBER(ber []byte, v any) bool {
	der, ok := model.DefiniteDER(ber)
	return ok && unmarshalAll(der, v)
}

// unmarshalOctets reads the value inside an OCTET STRING.
func unmarshalOctets(der []byte, v any) bool {
	var inner []byte
	return unmarshalAll(der, &inner) && unmarshalBER(inner, v)
}

func errDamaged() error {
	return refuse(`is a PKCS#12 file that cannot be read: if "openssl pkcs12 -legacy -in FILE -nodes -out FILE.pem" can read it, use that file`)
}
