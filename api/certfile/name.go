package certfile

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
	"strings"
	"unicode"
)

// maxNamed is how many bytes of a subject a message has.
const maxNamed = 160

// named is how a message calls a certificate.
func named(c *x509.Certificate) string {
	name := Name(c.RawSubject)
	switch {
	case name == "":
		return "without a subject"
	case len(name) > maxNamed:
		name = strings.ToValidUTF8(name[:maxNamed], "") + "..."
	}
	return `"` + strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return '?'
		}
		return r
	}, name) + `"`
}

// attributeNames are the short names that customers see in a DN.
var attributeNames = map[string]string{
	"2.5.4.3": "CN", "2.5.4.5": "SERIALNUMBER", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET",
	"2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.17": "POSTALCODE", "0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
	"1.2.840.113549.1.9.1": "EMAILADDRESS",
}

// Name writes a distinguished name in DER as CN=...,O=...,C=...: most specific first, comma without a
// space, values escaped as RFC 2253 says.
func Name(raw []byte) string {
	var seq pkix.RDNSequence
	if rest, err := asn1.Unmarshal(raw, &seq); err != nil || len(rest) > 0 {
		return ""
	}
	var parts []string
	for _, rdn := range slices.Backward(seq) {
		var set []string
		for _, a := range rdn {
			name, ok := attributeNames[a.Type.String()]
			if !ok {
				name = a.Type.String()
			}
			value, ok := a.Value.(string)
			if !ok {
				continue
			}
			set = append(set, name+"="+escapeDN(value))
		}
		if len(set) > 0 {
			parts = append(parts, strings.Join(set, "+"))
		}
	}
	return strings.Join(parts, ",")
}

var dnEscaper = strings.NewReplacer(`\`, `\\`, `,`, `\,`, `+`, `\+`, `"`, `\"`, `<`, `\<`, `>`, `\>`, `;`, `\;`)

func escapeDN(s string) string {
	s = dnEscaper.Replace(strings.ToValidUTF8(s, "?"))
	if len(s) > 1 && strings.HasSuffix(s, " ") {
		s = s[:len(s)-1] + `\ `
	}
	if strings.HasPrefix(s, " ") || strings.HasPrefix(s, "#") {
		s = `\` + s
	}
	return s
}
