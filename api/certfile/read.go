// Package certfile reads client certificates, their keys and CA certificates from the files that
// certificate authorities issue: PEM, DER, PKCS#7 and PKCS#12. [Join] combines several files into
// one upload, [Reader.Read] parses an upload, and [ParseCAs] parses CA certificates. See DESIGN.md.
package certfile

import (
	"bytes"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	maxContentBytes = 64 << 10
	maxCertificates = 32 // different ones in an upload
	maxChain        = 10 // of those that are sent
	minRSABits      = 2048
	maxRSABits      = 8192
	maxKeyBytes     = 8 << 10 // one key block; 8192 bits take less than 5 KiB
	maxSerialBits   = 160     // RFC 5280, section 4.1.2.2
	maxPassphrase   = 1024
)

// The members of an upload, which the errors of Read name.
const (
	MemberContent    = "certificateContent"
	MemberPassphrase = "passphrase"
)

// Types of PEM blocks. The last is how GnuTLS writes PKCS#12.
const (
	typeCertificate  = "CERTIFICATE"
	typeEncryptedKey = "ENCRYPTED PRIVATE KEY"
	typePKCS12       = "PKCS12"
)

// Identity is a private key with what is sent for it in a handshake.
type Identity struct {
	Key crypto.Signer
	// Chain is the certificate of Key and then its issuers.
	Chain []*x509.Certificate
	// Others are the certificates of the file that are not sent.
	Others []*x509.Certificate
}

// Reader reads the uploads of one request, and bounds the work of all their PKCS#12 files
// together. The zero value is ready.
type Reader struct{ iterations int }

// Read reads one private key, its certificate and any other certificates, in any order. Issuers
// that are valid at now come before their other versions. Errors name MemberContent or
// MemberPassphrase, and hold nothing of the file but the subjects of certificates.
func (r *Reader) Read(content, passphrase []byte, now time.Time) (Identity, error) {
	if len(passphrase) > maxPassphrase {
		return Identity{}, model.Invalid(MemberPassphrase, "must be at most %d bytes", maxPassphrase)
	}
	var p parts
	if _, err := p.add(content); err != nil {
		return Identity{}, err
	}
	key, err := r.open(&p, passphrase)
	if err != nil {
		return Identity{}, err
	}
	return identify(p.certs, key, now)
}

// open finds the key, and adds the certificates that are encrypted with it.
func (r *Reader) open(p *parts, passphrase []byte) (any, error) {
	switch {
	case p.key == nil && len(p.certs) == 0:
		return nil, refuse("contains no PEM block and is neither DER nor PKCS#12: send a certificate and its private key")
	case p.key == nil:
		return nil, refuse("contains no private key for the certificate %s: add the key from its signing request", named(likelyLeaf(p.certs)))
	case p.key.Type != typePKCS12 && len(p.certs) == 0:
		return nil, errNoCertificate()
	case p.key.Type != typePKCS12:
		return parseKey(p.key, passphrase, p.certs[0])
	}
	key, certs, err := r.openPKCS12(p.key.Bytes, passphrase, p.certs)
	if err != nil {
		return nil, err
	}
	for _, c := range certs {
		if err := p.addCertificate(c.Raw); err != nil {
			return nil, err
		}
	}
	return key, nil
}

func refuse(format string, args ...any) error { return model.Invalid(MemberContent, format, args...) }

func errNoCertificate() error {
	return refuse("contains no certificate: add the one that was issued for the key")
}

func errTwoKeys() error {
	return refuse("must contain exactly one private key: keep only the key of the client certificate")
}

// parts are what files hold, each thing once.
type parts struct {
	certs []*x509.Certificate
	key   *pem.Block // also a whole PKCS#12 file
}

// add takes the blocks of a file, and says how many keys and certificates it has.
func (p *parts) add(file []byte) (int, error) {
	if len(file) > maxContentBytes {
		return 0, refuse("must be at most %d bytes", maxContentBytes)
	}
	blocks, err := blocksOf(file)
	if err != nil {
		return 0, refuse("%s", err.Error())
	}
	blocks = slices.DeleteFunc(blocks, func(b *pem.Block) bool { return b.Type == "EC PARAMETERS" })
	for _, b := range blocks {
		switch {
		case b.Type == typeCertificate:
			err = p.addCertificate(b.Bytes)
		case strings.HasSuffix(b.Type, "PRIVATE KEY"), b.Type == typePKCS12:
			if p.key != nil && !bytes.Equal(p.key.Bytes, b.Bytes) {
				err = errTwoKeys()
			}
			p.key = b
		case strings.HasSuffix(b.Type, "CERTIFICATE REQUEST"):
			err = refuse("contains a certificate request, which is neither a certificate nor a private key: use the certificate that the authority issued for it")
		default:
			err = refuse("contains a PEM block that is neither a certificate nor a private key")
		}
		if err != nil {
			return 0, err
		}
	}
	return len(blocks), nil
}

// addCertificate bounds what a certificate costs: signatures are checked with its key, and its
// number is shown in decimal.
func (p *parts) addCertificate(der []byte) error {
	if slices.ContainsFunc(p.certs, func(c *x509.Certificate) bool { return bytes.Equal(c.Raw, der) }) {
		return nil
	}
	c, err := parseCertificate(der, len(p.certs)+1)
	if err != nil {
		return err
	}
	if k, ok := c.PublicKey.(*rsa.PublicKey); ok && k.N.BitLen() > maxRSABits {
		return refuse("contains the certificate %s, whose RSA key has more than %d bits", named(c), maxRSABits)
	}
	if c.SerialNumber.BitLen() > maxSerialBits {
		return refuse("contains the certificate %s, whose serial number has more than %d bits", named(c), maxSerialBits)
	}
	if p.certs = append(p.certs, c); len(p.certs) > maxCertificates {
		return refuse("must contain at most %d certificates: remove those that are not issuers of the client certificate", maxCertificates)
	}
	return nil
}

// parseCertificate names a certificate that cannot be read by its subject, or by its place.
func parseCertificate(der []byte, number int) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(der)
	if err == nil {
		return c, nil
	}
	var head struct {
		Signed struct {
			Version                                      int `asn1:"optional,explicit,tag:0"`
			Serial, Algorithm, Issuer, Validity, Subject asn1.RawValue
		}
	}
	if !unmarshalAll(der, &head) {
		return nil, refuse("contains an invalid CERTIFICATE block, number %d", number)
	}
	return nil, refuse("contains the certificate %s, which cannot be read: %.200q", named(&x509.Certificate{RawSubject: head.Signed.Subject.FullBytes}), strings.TrimPrefix(err.Error(), "x509: "))
}

// blocksOf is model.PEMBlocks, and blocks for the binary forms that need a passphrase. A file
// may be Base64 without the lines of PEM around it, as vaults hand PKCS#12 out.
func blocksOf(file []byte) ([]*pem.Block, error) {
	text := strings.Join(strings.Fields(string(model.PlainText(file))), "")
	if der, err := base64.StdEncoding.DecodeString(text); err == nil {
		file = der
	}
	switch {
	case model.IsPKCS12(file):
		return []*pem.Block{{Type: typePKCS12, Bytes: file}}, nil
	case unmarshalAll(file, &encryptedKeyInfo{}):
		return []*pem.Block{{Type: typeEncryptedKey, Bytes: file}}, nil
	}
	return model.PEMBlocks(file)
}
