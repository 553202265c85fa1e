package certfile

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"slices"

	"example.com/belfry/fsm/model"
)

// Draft returns the identity in the form in which it is stored.
func (id *Identity) Draft(account, certificateID string) (model.CertificateDraft, error) {
	key, err := x509.MarshalPKCS8PrivateKey(id.Key)
	if err != nil {
		return model.CertificateDraft{}, model.Invalid(MemberContent, "contains a private key of an unsupported type")
	}
	leaf := id.Chain[0]
	c := model.Certificate{
		Account: account, ID: certificateID, IssuedBy: Name(leaf.RawIssuer), IssuedTo: Name(leaf.RawSubject),
		ValidFrom: leaf.NotBefore.UTC(), ValidUntil: leaf.NotAfter.UTC(), SerialNumber: leaf.SerialNumber.String(),
	}
	for _, x := range id.Chain {
		c.ChainPEM = append(c.ChainPEM, pem.EncodeToMemory(&pem.Block{Type: typeCertificate, Bytes: x.Raw})...)
	}
	return model.CertificateDraft{Certificate: c, Key: model.NewSecret(string(key))}, nil
}

// SameChain reports whether two stored chains have the same leaf and the same issuers, whose order
// depends on the time of the upload.
func SameChain(a, b []byte) bool {
	sorted := func(chain []byte) [][]byte {
		blocks := bytes.SplitAfter(chain, []byte("-----END CERTIFICATE-----\n"))
		slices.SortFunc(blocks[1:], bytes.Compare)
		return blocks
	}
	return slices.EqualFunc(sorted(a), sorted(b), bytes.Equal)
}
