package model

import (
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// PlainText gives the text of a file as UTF-8 without a byte order mark. Some
// editors and shells write UTF-16; what begins with no mark is returned as it is.
func PlainText(file []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), file) // what is not UTF-16 becomes U+FFFD, not an error
	return text
}
