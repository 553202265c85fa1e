package model

import "encoding/asn1"

// maxBERDepth is how deep values may be nested; a PKCS#7 file with certificates has about 10 levels.
const maxBERDepth = 32

// DefiniteDER rewrites the first value of ber so that package asn1 reads it: every length is
// definite and as short as it can be, and an OCTET STRING in pieces is one. Firefox and Bouncy
// Castle write PKCS#12 and PKCS#7 in that looser form. DER stays as it is.
func DefiniteDER(ber []byte) (der []byte, ok bool) {
	v, _, ok := berValue(ber, 1)
	if !ok {
		return nil, false
	}
	der, err := asn1.Marshal(v)
	return der, err == nil
}

// berValue reads one value, whose Bytes are in DER.
func berValue(b []byte, depth int) (v asn1.RawValue, rest []byte, ok bool) {
	const longTag, compound, indefinite = 0x1f, 0x20, 0x80
	if len(b) < 2 || b[0]&longTag == longTag || depth > maxBERDepth {
		return v, nil, false
	}
	v = asn1.RawValue{Class: int(b[0] >> 6), Tag: int(b[0] & longTag), IsCompound: b[0]&compound != 0}
	n, body, open := int(b[1]), b[2:], b[1] == indefinite
	if n > indefinite { // the length has bytes of its own
		digits := n - indefinite
		for n = 0; digits > 0 && n < len(body); digits-- {
			n, body = n<<8|int(body[0]), body[1:]
		}
		if digits > 0 {
			return v, nil, false
		}
	}
	switch {
	case open && v.IsCompound:
	case open, n > len(body):
		return v, nil, false
	default:
		body, rest = body[:n], body[n:]
	}
	if !v.IsCompound {
		v.Bytes = body
		return v, rest, true
	}
	pieces := v.Class == asn1.ClassUniversal && v.Tag == asn1.TagOctetString
	v.IsCompound = !pieces
	for open || len(body) > 0 {
		if open && len(body) >= 2 && body[0] == 0 && body[1] == 0 {
			return v, body[2:], true
		}
		var part asn1.RawValue
		if part, body, ok = berValue(body, depth+1); !ok {
			return v, nil, false
		}
		der := part.Bytes
		if !pieces {
			der, _ = asn1.Marshal(part) // a raw value never fails
		}
		v.Bytes = append(v.Bytes, der...)
	}
	return v, rest, true
}
