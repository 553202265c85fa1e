package event

import (
	"bytes"
	"encoding/json"
)

// Marshal is json.Marshal for values that hold payloads. It leaves their bytes as they
// are, which signatures cover: json.Marshal would write & as \u0026.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), err
}
