package model

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
)

// What openssl makes PEM of.
var (
	errPKCS12 = errors.New(`is in PKCS#12 form (.p12, .pfx): convert it to PEM with "openssl pkcs12 -in FILE -nodes -out FILE.pem"`)
	errPKCS7  = errors.New(`is in PKCS#7 form (.p7b), but contains no readable certificate: convert it to PEM with "openssl pkcs7 -print_certs -in FILE -out FILE.pem"; add -inform der if the file is binary`)
	errJKS    = errors.New(`is a Java key store: convert it to PKCS#12 with "keytool -importkeystore -srckeystore FILE -destkeystore FILE.p12 -deststoretype pkcs12", then to PEM with openssl`)
)

// PEMBlocks returns every block of a PEM file, and the certificates of PKCS#7 and
// certificates or a plain key in DER form as blocks. Package pem passes over a block
// that it cannot read in silence. That is an error here, as are forms that must be
// changed into PEM first; the errors go on after the name of the file or field.
func PEMBlocks(text []byte) ([]*pem.Block, error) {
	rest := PlainText(text)
	begun := bytes.Count(rest, []byte("-----BEGIN "))
	if begun == 0 {
		return derBlocks(text)
	}
	var blocks []*pem.Block
	read := 0
	for ; ; read++ {
		var b *pem.Block
		if b, rest = pem.Decode(rest); b == nil {
			break
		}
		// Microsoft's authority calls a PKCS#7 block CERTIFICATE.
		if b.Type == "PKCS7" || b.Type == "CMS" || sequenceBegins(b.Bytes, startOfPKCS7) {
			certs, err := pkcs7Blocks(b.Bytes)
			if err != nil {
				return nil, err
			}
			blocks = append(blocks, certs...)
			continue
		}
		switch b.Type {
		case "X509 CERTIFICATE":
			b.Type = pemCertificate
		case "TRUSTED CERTIFICATE": // OpenSSL's, with its own notes behind the certificate
			var c asn1.RawValue
			if _, err := asn1.Unmarshal(b.Bytes, &c); err == nil {
				b.Type, b.Bytes = pemCertificate, c.FullBytes
			}
		}
		blocks = append(blocks, b)
	}
	if read != begun {
		return nil, fmt.Errorf("has %d PEM blocks, but only %d can be read: put each BEGIN and END on a line of its own, "+
			"with no indentation or byte order mark before it, and check for missing or damaged lines", begun, read)
	}
	return blocks, nil
}

const pemCertificate = "CERTIFICATE"

// What the outermost sequence of a file begins with: version 3, and the type signedData.
const (
	startOfPKCS12 = "\x02\x01\x03\x30"
	startOfPKCS7  = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"
)

// IsPKCS12 reports whether a file begins as PKCS#12 (.p12, .pfx) does.
func IsPKCS12(file []byte) bool { return sequenceBegins(file, startOfPKCS12) }

func sequenceBegins(der []byte, start string) bool {
	if len(der) < 2 || der[0] != 0x30 {
		return false
	}
	inner := der[2:]
	if n := int(der[1]) - 0x80; n > 0 { // the length has n bytes of its own
		inner = inner[min(n, len(inner)):]
	}
	return bytes.HasPrefix(inner, []byte(start))
}

// pkcs7Blocks are the certificates of a SignedData (RFC 2315, section 9.1).
func pkcs7Blocks(ber []byte) ([]*pem.Block, error) {
	var file struct {
		Type   asn1.ObjectIdentifier
		Signed struct {
			Version          int
			Digests, Content asn1.RawValue
			Certificates     []asn1.RawValue `asn1:"tag:0"`
		} `asn1:"tag:0,explicit"`
	}
	der, _ := DefiniteDER(ber)
	if _, err := asn1.Unmarshal(der, &file); err != nil || len(file.Signed.Certificates) == 0 {
		return nil, errPKCS7
	}
	var blocks []*pem.Block
	for _, c := range file.Signed.Certificates {
		blocks = append(blocks, &pem.Block{Type: pemCertificate, Bytes: c.FullBytes})
	}
	return blocks, nil
}

// derBlocks reads what is no PEM: nothing of it is no error.
func derBlocks(der []byte) ([]*pem.Block, error) {
	if bytes.HasPrefix(der, []byte{0xfe, 0xed, 0xfe, 0xed}) {
		return nil, errJKS
	}
	if len(der) < 2 || der[0] != 0x30 { // a sequence
		return nil, nil
	}
	switch {
	case IsPKCS12(der):
		return nil, errPKCS12
	case sequenceBegins(der, startOfPKCS7):
		return pkcs7Blocks(der)
	}
	if certs, err := x509.ParseCertificates(der); err == nil {
		var blocks []*pem.Block
		for _, c := range certs {
			blocks = append(blocks, &pem.Block{Type: pemCertificate, Bytes: c.Raw})
		}
		return blocks, nil
	}
	_, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		_, err = x509.ParsePKCS1PrivateKey(der)
	}
	if err != nil {
		_, err = x509.ParseECPrivateKey(der)
	}
	if err != nil {
		return nil, errors.New("is neither PEM nor a certificate or plain private key in DER form")
	}
	return []*pem.Block{{Type: "PRIVATE KEY", Bytes: der}}, nil
}

// OrderChain puts the certificate of key first and each issuer behind what it
// issued, whatever their order was. Repeated certificates count once. Others are
// those that do not belong to the chain; the chain is empty when none is of key.
func OrderChain(certs []*x509.Certificate, key crypto.PublicKey) (chain, others []*x509.Certificate) {
	for _, c := range certs {
		if !slices.ContainsFunc(others, c.Equal) {
			others = append(others, c)
		}
	}
	pub, ok := key.(interface {
		Equal(other crypto.PublicKey) bool
	})
	next := slices.IndexFunc(others, func(c *x509.Certificate) bool { return ok && pub.Equal(c.PublicKey) })
	for next >= 0 {
		last := others[next]
		chain, others = append(chain, last), slices.Delete(others, next, next+1)
		next = slices.IndexFunc(others, func(c *x509.Certificate) bool {
			return bytes.Equal(last.RawIssuer, c.RawSubject) && last.CheckSignatureFrom(c) == nil
		})
	}
	return chain, others
}
