package model

import (
	"bytes"
	"encoding/pem"
	"strings"
	"testing"
)

func nestedBER(depth int) string {
	return strings.Repeat("\x30\x80", depth) + strings.Repeat("\x00\x00", depth)
}

// berCases are values with their DER; "" is a refusal.
var berCases = map[string]string{
	"\x30\x03\x02\x01\x01":                             "\x30\x03\x02\x01\x01",
	"\x30\x80\x02\x01\x01\x00\x00 and more":            "\x30\x03\x02\x01\x01",
	"\x30\x84\x00\x00\x00\x03\x02\x01\x01":             "\x30\x03\x02\x01\x01",
	"\x24\x80\x04\x01a\x24\x03\x04\x01b\x00\x00":       "\x04\x02ab",
	"\xa0\x80\x04\x01a\x04\x01b\x00\x00":               "\xa0\x06\x04\x01a\x04\x01b",
	"\x30\x80\x02\x01\x01":                             "",
	"\x04\x80a\x00\x00":                                "",
	"\x30\x04\x02\x01\x01":                             "",
	"\x30\x89\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00": "",
	"\x30\x82\x01":                                     "",
	"\x1f\x01\x00":                                     "",
	"":                                                 "",
	nestedBER(maxBERDepth + 1):                         "",
}

func TestDefiniteDER(t *testing.T) {
	t.Parallel()
	for ber, want := range berCases {
		if got, ok := DefiniteDER([]byte(ber)); string(got) != want || ok != (want != "") {
			t.Errorf("% x: % x, %t; want % x", ber, got, ok, want)
		}
	}
	if got, _ := DefiniteDER([]byte(nestedBER(maxBERDepth))); len(got) != 2*maxBERDepth {
		t.Errorf("at the limit of depth: % x", got)
	}
}

// signedData is PKCS#7 in BER with two values in the place of certificates.
const signedData = "\x30\x80" + startOfPKCS7 + "\xa0\x80\x30\x80\x02\x01\x01\x31\x00\x30\x00\xa0\x80\x30\x00\x30\x02\x05\x00\x00\x00\x31\x00\x00\x00\x00\x00\x00\x00"

func TestPEMBlocks_pkcs7(t *testing.T) {
	t.Parallel()
	armoured := func(kind string) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte(signedData)}) }
	for _, file := range [][]byte{[]byte(signedData), armoured("PKCS7"), armoured("CERTIFICATE")} {
		got, err := PEMBlocks(file)
		if err != nil || len(got) != 2 || got[1].Type != pemCertificate || string(got[1].Bytes) != "\x30\x02\x05\x00" {
			t.Errorf("%q: %v, %v", file, got, err)
		}
	}
}

func FuzzDefiniteDER(f *testing.F) {
	for ber := range berCases {
		f.Add([]byte(ber))
	}
	f.Add([]byte(signedData))
	f.Fuzz(func(t *testing.T, ber []byte) {
		der, ok := DefiniteDER(ber)
		if again, _ := DefiniteDER(der); ok && !bytes.Equal(again, der) {
			t.Errorf("% x becomes % x and then % x", ber, der, again)
		}
		if blocks, err := PEMBlocks(ber); err != nil && len(blocks) > 0 {
			t.Errorf("% x has blocks and an error: %v", ber, err)
		}
	})
}
