package certfile

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// link is a certificate with its key; its serial number tells it from its other versions.
type link struct {
	der []byte
	key *ecdsa.PrivateKey
}

// issue makes a certificate for key, or for a new one. Without an issuer it signs itself.
func issue(name string, serial int64, key *ecdsa.PrivateKey, by *link, changes ...func(*x509.Certificate)) *link {
	if key == nil {
		key = ecKey(elliptic.P256())
	}
	if by == nil {
		by = &link{key: key}
	}
	t := certTemplate(name, serial, name != "leaf")
	for _, change := range changes {
		change(t)
	}
	return &link{certificate(t, by.der, key.Public(), by.key), key}
}

func fileWith(key *link, links ...*link) string {
	var b strings.Builder
	for _, l := range links {
		b.WriteString(certPEM(l.der))
	}
	return b.String() + keyPEM(key.key)
}

func expired(c *x509.Certificate) { c.NotAfter = today.AddDate(0, 0, -1) }

func TestRead_chains(t *testing.T) {
	t.Parallel()
	oldRoot, root := issue("old", 9, nil, nil), issue("root", 3, nil, nil)
	cross, lapsed := issue("root", 4, root.key, oldRoot), issue("root", 5, root.key, oldRoot, expired)
	inter := issue("inter", 2, nil, root)
	interOfOld, interBefore := issue("inter", 6, inter.key, oldRoot), issue("inter", 7, inter.key, root, expired)
	namesake := issue("inter", 8, nil, root)
	leaf := issue("leaf", 1, nil, inter)
	lastYear, own := issue("leaf", 10, leaf.key, inter, expired), issue("leaf", 11, leaf.key, nil)
	sha1 := issue("leaf", 12, leaf.key, inter, func(c *x509.Certificate) { c.SignatureAlgorithm = x509.ECDSAWithSHA1 })
	for name, tt := range map[string]struct {
		file        []*link
		sent, warns string
	}{
		"backwards":                         {[]*link{root, inter, leaf}, "[1 2 3]", ""},
		"a cross-signed root":               {[]*link{leaf, inter, root, cross}, "[1 2 4 3]", ""},
		"with the root that signed it":      {[]*link{oldRoot, root, cross, inter, leaf}, "[1 2 4 9 3]", ""},
		"one that has expired":              {[]*link{leaf, inter, lapsed, root, oldRoot}, "[1 2 3 5 9]", ""},
		"an issuer with two roots":          {[]*link{leaf, inter, interOfOld, root, oldRoot}, "[1 2 3 6 9]", ""},
		"an issuer that was renewed":        {[]*link{leaf, interBefore, inter}, "[1 2 7]", ""},
		"an issuer that has expired":        {[]*link{leaf, interBefore}, "[1 7]", `its issuer "CN=inter.acme.example,O=Acme\, Ltd.,C=HR" expired on 2026-05-31`},
		"another key with the same name":    {[]*link{leaf, namesake, inter}, "[1 2]", `"CN=inter.acme.example,O=Acme\, Ltd.,C=HR" is not sent`},
		"a gap":                             {[]*link{leaf, root, oldRoot}, "[1]", "and 1 more are not sent"},
		"earlier certificates of the key":   {[]*link{own, lastYear, leaf, inter}, "[1 2]", "not sent"},
		"a signature that Go would not use": {[]*link{sha1, inter}, "[12 2]", ""},
	} {
		id, err := read(fileWith(leaf, tt.file...), "")
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var sent []int64
		for _, c := range id.Chain {
			sent = append(sent, c.SerialNumber.Int64())
		}
		if warnings := strings.Join(id.Warnings(today), "\n"); fmt.Sprint(sent) != tt.sent || !strings.Contains(warnings, tt.warns) || (warnings == "") != (tt.warns == "") {
			t.Errorf("%s: %v is sent, want %s; warnings: %s", name, sent, tt.sent, warnings)
		}
	}
}

func TestRead_longChain(t *testing.T) {
	t.Parallel()
	links := []*link{issue("root", 1, nil, nil)}
	for i := range maxChain {
		links = append(links, issue(fmt.Sprint("ca", i), 1, nil, links[i]))
	}
	id, err := read(fileWith(links[maxChain], links[1:]...), "")
	if err != nil {
		t.Fatal(err)
	}
	checkParsed(t, id, maxChain)
	_, err = read(fileWith(links[maxChain], links...), "")
	checkFieldError(t, err, MemberContent, `more than 9 issuers of the certificate "CN=ca9.`)
}

// What cannot work is taken, with a warning.
func TestIdentity_Warnings(t *testing.T) {
	t.Parallel()
	usage := func(u ...x509.ExtKeyUsage) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.ExtKeyUsage = u }
	}
	for says, change := range map[string]func(*x509.Certificate){
		"":                               usage(x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth),
		"lacks clientAuth":               usage(x509.ExtKeyUsageServerAuth),
		"lacks digitalSignature":         func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyEncipherment },
		"expired on 2026-05-31":          expired,
		"is not valid before 2026-06-02": func(c *x509.Certificate) { c.NotBefore = today.AddDate(0, 0, 1) },
		`"CN=a?b` + strings.Repeat("é", 77) + `..." expired`: func(c *x509.Certificate) {
			expired(c)
			c.Subject.CommonName = "a\nb" + strings.Repeat("é", 200)
		},
	} {
		leaf := issue("leaf", 1, nil, nil, change)
		got := new(must(read(fileWith(leaf, leaf), ""))).Warnings(today)
		if len(got) != min(1, len(says)) || slices.ContainsFunc(got, func(w string) bool { return !strings.Contains(w, says) }) {
			t.Errorf("%q, want %q", got, says)
		}
	}
}
