package importer

import (
	"path/filepath"
	"testing"
)

func TestSecretReader_binaryFile(t *testing.T) {
	t.Parallel()
	const pkcs12Like = "\x30\x80\x02\x01\x03\x30\n"
	files := map[string]string{filepath.Join("dir", "c.p12"): pkcs12Like}
	r := SecretReader{ReadFile: func(path string, _ int64) ([]byte, error) { return []byte(files[path]), nil }}
	if got, err := r.secret(secretSource{File: "c.p12"}, "dir", true); got != pkcs12Like {
		t.Errorf("%q, %v", got, err)
	}
}
