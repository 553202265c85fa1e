package model

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// Every block is found, or the file is refused: none is passed over.
func TestPEMBlocks(t *testing.T) {
	t.Parallel()
	block := func(text string, headers map[string]string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: bytes.Repeat([]byte(text), 40), Headers: headers}))
	}
	a, b := block("a", nil), block("b", map[string]string{"Proc-Type": "4,ENCRYPTED", "DEK-Info": "x"})
	wide := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(a + b)) {
		wide = binary.LittleEndian.AppendUint16(wide, u)
	}
	for name, c := range map[string]struct {
		text string
		want int
		ok   bool
	}{
		"plain":                     {a + b, 2, true},
		"with text around":          {"subject: x\n" + a + "subject: y\n" + b + "end", 2, true},
		"no last line end":          {strings.TrimSpace(a + b), 2, true},
		"no line end between":       {strings.TrimSpace(a) + strings.TrimSpace(b), 0, false},
		"a byte order mark":         {"\ufeff" + a + b, 2, true},
		"one in the middle":         {a + "\ufeff" + b, 0, false},
		"lines of Windows":          {strings.ReplaceAll(a+b, "\n", "\r\n"), 2, true},
		"lines of old Macs":         {strings.ReplaceAll(a+b, "\n", "\r"), 0, false},
		"indented":                  {"  " + strings.ReplaceAll(a+b, "\n", "\n  "), 0, false},
		"UTF-16":                    {string(wide), 2, true},
		"nothing":                   {"", 0, true},
		"no block":                  {"junk", 0, true},
		"the second is cut off":     {a + b[:len(b)/2], 0, false},
		"the first is damaged":      {strings.Replace(a, "YWFh", "YW?h", 1) + b, 0, false},
		"the end of one is missing": {strings.Replace(a, "-----END CERTIFICATE-----", "", 1) + b, 0, false},
	} {
		got, err := PEMBlocks([]byte(c.text))
		if (err == nil) != c.ok || len(got) != c.want {
			t.Errorf("%s: %d blocks, %v", name, len(got), err)
			continue
		}
		if c.want == 2 && (!bytes.HasPrefix(got[0].Bytes, []byte("aaa")) || !bytes.HasPrefix(got[1].Bytes, []byte("bbb")) || got[1].Headers["DEK-Info"] != "x") {
			t.Errorf("%s: the blocks are %v", name, got)
		}
	}
}

// What is no PEM is read where that needs no password, or named with what to do.
func TestPEMBlocks_otherForms(t *testing.T) {
	t.Parallel()
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	armoured := func(kind string, b []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}) }
	p7 := "\x30\x82\x01\x00\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"
	for name, c := range map[string]struct {
		file        []byte
		kind, wrong string
	}{
		"DER certificate":         {der, "CERTIFICATE", ""},
		"DER key":                 {keyDER, "PRIVATE KEY", ""},
		"OpenSSL's trusted form":  {armoured("TRUSTED CERTIFICATE", append(slices.Clip(der), 0x30, 0)), "CERTIFICATE", ""},
		"old name":                {armoured("X509 CERTIFICATE", der), "CERTIFICATE", ""},
		"PKCS#12":                 {[]byte("\x30\x82\x0a\x00\x02\x01\x03\x30\x82"), "", "openssl pkcs12"},
		"PKCS#12 of Windows":      {[]byte("\x30\x80\x02\x01\x03\x30\x80"), "", "openssl pkcs12"},
		"PKCS#7":                  {[]byte(p7), "", "openssl pkcs7"},
		"PKCS#7 in PEM":           {armoured("PKCS7", []byte(p7)), "", "openssl pkcs7"},
		"Java key store":          {[]byte("\xfe\xed\xfe\xed\x00"), "", "keytool"},
		"a sequence of something": {[]byte("\x30\x03\x02\x01\x01"), "", "neither PEM nor"},
		"a sequence that is cut":  {[]byte("\x30\xff"), "", "neither PEM nor"},
	} {
		got, err := PEMBlocks(c.file)
		if c.wrong != "" {
			if err == nil || !strings.Contains(err.Error(), c.wrong) {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		if err != nil || len(got) != 1 || got[0].Type != c.kind || !bytes.Equal(got[0].Bytes, der) && !bytes.Equal(got[0].Bytes, keyDER) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}
