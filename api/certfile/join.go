package certfile

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// File is a file that somebody chose.
type File struct {
	// Field is what they know it by: the field of a form, or a flag.
	Field   string
	Content []byte
}

// Upload is the content that the API takes, made of one or more files.
type Upload struct {
	content []byte
	field   string // of the file with the key
	// Encrypted says that a passphrase is needed. PKCS12 says that one may be.
	Encrypted, PKCS12 bool
}

// Join makes one upload of the file with the certificate and any with its key and its issuers. A
// file alone is sent as it is. Of several, all that needs no passphrase is checked here, since the
// API cannot tell them apart: the error names the Field of the file that is wrong.
func Join(certificate File, more ...File) (Upload, error) {
	var p parts
	u := Upload{content: certificate.Content, field: certificate.Field}
	if len(more) == 0 {
		_, _ = p.add(u.content) // the node says what is wrong with it
		u.PKCS12 = p.key != nil && p.key.Type == typePKCS12
		u.Encrypted = p.key != nil && encrypted(p.key) || p.key == nil && bytes.Contains(u.content, []byte("ENCRYPTED"))
		return u, nil
	}
	for _, f := range append([]File{certificate}, more...) {
		had := p.key != nil
		n, err := p.add(f.Content)
		if err == nil && n == 0 {
			err = refuse("contains no certificate and no private key: use a file in PEM, DER, PKCS#7 or PKCS#12 format")
		}
		if err != nil {
			return u, Upload{field: f.Field}.Refusal(err, "")
		}
		if !had && p.key != nil {
			u.field = f.Field
		}
	}
	switch {
	case p.key == nil: // the first of the others is meant to have it
		return u, model.Invalid(more[0].Field, "contains no private key, and no other file has the key of the certificate %s: add the key from its signing request", named(likelyLeaf(p.certs)))
	case len(p.certs) == 0 && p.key.Type != typePKCS12:
		return u, Upload{field: certificate.Field}.Refusal(errNoCertificate(), "")
	}
	u.content, u.Encrypted, u.PKCS12 = pem.EncodeToMemory(p.key), encrypted(p.key), p.key.Type == typePKCS12
	for _, c := range p.certs {
		u.content = append(u.content, pem.EncodeToMemory(&pem.Block{Type: typeCertificate, Bytes: c.Raw})...)
	}
	if len(u.content) > maxContentBytes {
		return u, model.Invalid(certificate.Field, "must be at most %d bytes of PEM together with the other files", maxContentBytes)
	}
	return u, nil
}

// Request is the upload as the API takes it.
func (u Upload) Request(id, passphrase string) client.NewCertificate {
	encode := base64.StdEncoding.EncodeToString
	return client.NewCertificate{CertificateID: id, Content: encode(u.content), Passphrase: encode([]byte(passphrase))}
}

// Refusal is an error of the API with the fields that were used in the place of its members.
// What Join has let through can only be wrong in the key, or in how the key fits the rest.
func (u Upload) Refusal(err error, passphraseField string) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	fields := map[string]string{MemberContent: u.field, MemberPassphrase: passphraseField}
	out, moved := model.Error{Code: e.Code, Fields: slices.Clone(e.Violations())}, false
	for i, x := range out.Fields {
		if field := fields[x.Field]; field != "" {
			out.Fields[i].Field, moved = field, true
		}
	}
	if !moved {
		return err
	}
	out.Field, out.Message, out.Fields = out.Fields[0].Field, out.Fields[0].Message, out.Fields[1:]
	return &out
}
