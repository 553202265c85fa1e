package importer

import (
	"path/filepath"
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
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

// A key without security:reveal reads masks for secret headers, which are no values to copy or compare.
func TestReveal_maskedHeaders(t *testing.T) {
	t.Parallel()
	m := &importer{fromBelfry: true}
	for _, name := range []string{"headers.Authorization", "computedHeaders.X-Token"} {
		wanted := map[string]any{name: model.SecretMask, "headers.X-Stars": "***"}
		if missing := m.reveal(profiles, "p", wanted, nil); !slices.Equal(missing, []string{name}) || len(wanted) != 1 {
			t.Errorf("a new profile lacks %v, and gets %v", missing, wanted)
		}
		stored := map[string]any{name: "'real'"}
		wanted = map[string]any{name: model.SecretMask}
		if missing := m.reveal(profiles, "p", wanted, stored); missing != nil || wanted[name] != stored[name] {
			t.Errorf("a stored profile lacks %v, and gets %v", missing, wanted)
		}
		if got := profiles.differences(stored, map[string]any{name: model.SecretMask}); got != nil {
			t.Errorf("the target's mask differs in %v", got)
		}
	}
}
