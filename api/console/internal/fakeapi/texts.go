package fakeapi

import "strings"

// Texts that break pages which do not escape, isolate or wrap.
const (
	TextUnicode = `日本語 <script>alert(1)</script> "'&ä𝔘👩‍👩‍👧 Zürich`
	TextRTL     = "مرحبا \u202Eevil\u202C שלום"
)

// LongText is a long text without any place for a line break.
var LongText = strings.Repeat("wide", 60)
